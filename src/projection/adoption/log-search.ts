import { type BatchHeader, readHeader } from '../../log/batch';
import { type FetchedBatch, type FetchSource } from '../../log/fetched-batches';

/** Random access to the committed entries of a log. The oldest entries may have been dropped. */
export class LogSearch {
  constructor(private readonly source: FetchSource) {}

  /** Reads the batch at `index`, with its outcomes. Rejects if the entry is not committed or cannot be read. */
  async entry(index: number): Promise<FetchedBatch> {
    const [first] = (await this.source.fetch(index, 1)).batches;
    if (!first) throw new Error(`Entry ${index} of this node's log is not committed yet.`);
    return first;
  }

  async header(index: number): Promise<BatchHeader> {
    return readHeader((await this.entry(index)).batch);
  }

  /** Returns the index of the last committed entry. The call takes as long as the source's long poll. */
  async commitIndex(): Promise<number> {
    return (await this.source.fetch(Number.MAX_SAFE_INTEGER, 1)).commitIndex;
  }

  /**
   * Uses binary search to find the first entry, up to index `last`, for which `satisfies` returns true. The condition
   * must then also hold for all later entries. If an entry cannot be read, the search assumes that the entry was
   * dropped and therefore comes before the result. To confirm that assumption, the caller must read the entry just
   * before the result.
   * @returns `last + 1` if there is no such entry
   */
  async first(last: number, satisfies: (header: BatchHeader) => boolean | Promise<boolean>): Promise<number> {
    let [low, high] = [1, last + 1];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const [read] = await Promise.allSettled([this.header(middle)]);
      if (read.status === 'fulfilled' && (await satisfies(read.value))) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
