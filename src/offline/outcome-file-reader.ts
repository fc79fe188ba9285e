import { type FileSystem, type RandomAccessFile, undefinedIfMissing } from '../platform/files';
import { readExpandedRows } from '../group/storage/derivable-outcomes';
import { readHeader } from '../log/batch';
import { OUTCOMES_SUFFIX } from '../log/segment-files';
import { OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';

/** Reads the outcome files of segments. */
export class OutcomeFileReader {
  private path = '';
  private firstOffset: number | undefined;
  private file: RandomAccessFile | undefined;

  constructor(private readonly files: FileSystem) {}

  /**
   * Opens the outcomes of a segment.
   * @param firstOffset first offset in the segment; undefined if it is unknown
   */
  async openSegment(path: string, firstOffset: number | undefined): Promise<void> {
    await this.close();
    this.path = path + OUTCOMES_SUFFIX;
    this.firstOffset = firstOffset;
    this.file = await this.files.open(this.path, 'read').catch(undefinedIfMissing);
  }

  locate(offset: number): { readonly file: string; readonly position: number } {
    return { file: this.path, position: (offset - (this.firstOffset ?? offset)) * OUTCOME_ROW_BYTES };
  }

  /**
   * Reads the outcomes of a batch.
   * @returns a row for each record, filled with zeros if the outcome is missing; undefined if the segment's first
   *   offset is unknown
   */
  async read(batch: Buffer): Promise<Buffer | undefined> {
    if (this.firstOffset === undefined) return undefined;
    const { baseOffset, count } = readHeader(batch);
    return readExpandedRows(baseOffset, count, [batch], (offset, records) => this.readStoredRows(offset, records));
  }

  private async readStoredRows(offset: number, count: number): Promise<Buffer> {
    const rows = Buffer.alloc(count * OUTCOME_ROW_BYTES);
    await this.file?.read(rows, this.locate(offset).position);
    return rows;
  }

  async close(): Promise<void> {
    const { file } = this;
    this.file = undefined;
    await file?.close();
  }
}
