import { type SpilledRow, type SpillStore } from '../../ledger/tables/spill-store';
import { type SpillStoreRequest, type SpillStoreResponses, type PartitionSetup } from './dry-run-protocol';
import { unpackFoundRows } from './found-rows';

const ID_WORDS = 4;

/** Sends a request to the node, and blocks until the response has arrived. */
export type ReadSpillStore = <Request extends SpillStoreRequest>(
  request: Request,
) => SpillStoreResponses[Request['read']];

/**
 * The spilled transfers of a partition, as the dry-run thread sees them. The transfers are not copied to the thread.
 * The thread reads them from the node when it needs them.
 */
export class RemoteSpillStore implements SpillStore {
  readonly rows: number;
  readonly chain: Uint8Array;
  private readonly rowsById = new Map<string, SpilledRow[]>();

  constructor(
    { spilled, chain }: PartitionSetup,
    private readonly read: ReadSpillStore,
  ) {
    this.rows = spilled;
    this.chain = chain;
  }

  /**
   * Returns the rows that have these ids. All ids that are not cached are sent to the node in a single request.
   * @param ids four words per id
   */
  lookUp(ids: Uint32Array): readonly SpilledRow[] {
    const keys: string[] = [];
    const uncachedIdWords: number[] = [];
    for (let at = 0; at < ids.length; at += ID_WORDS) {
      const key = keyOf(ids, at);
      keys.push(key);
      if (this.rowsById.has(key)) continue;
      this.rowsById.set(key, []);
      uncachedIdWords.push(...ids.subarray(at, at + ID_WORDS));
    }
    if (uncachedIdWords.length > 0) {
      const fetchedRows = unpackFoundRows(this.read({ read: 'ids', ids: Uint32Array.from(uncachedIdWords) }));
      for (const row of fetchedRows) this.rowsById.get(keyOf(row.words, 0))?.push(row);
    }
    return keys.flatMap((key) => this.rowsById.get(key) ?? []);
  }

  /** Empties the cache. Call this between batches, so that the cache never holds more than the ids of one batch. */
  clearCache(): void {
    this.rowsById.clear();
  }

  findRows(words: Uint32Array, at: number): readonly number[] {
    return this.lookUp(words.subarray(at, at + ID_WORDS)).map(({ row }) => row);
  }

  readRow(row: number): Uint32Array {
    return this.read({ read: 'row', row });
  }

  readExtras(row: number): Uint8Array {
    return this.read({ read: 'extras', row });
  }
}

function keyOf(words: Uint32Array, at: number): string {
  return `${words[at]} ${words[at + 1]} ${words[at + 2]} ${words[at + 3]}`;
}
