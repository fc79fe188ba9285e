/** One reader's way through one partition, in either direction. It visits only records that may match its accounts. */
import { type LogRecordView, type RecordPage } from '../../group/node-port';
import { type Ledger } from '../../partitions/ledger';
import { type Budget } from '../deadline';
import { type AccountSelection } from '../follow/account-selection';
import type { PageBuffer } from '../limits/page-buffer';
import { type IndexedRange } from './account-index';
import { EventPages } from './event-pages';
import { type PageEvents, type PlacedEvent } from './page-events';

/** So few records are built without a search, because other readers have often built them already. */
const MAX_UNSEARCHED_RECORDS = 256;
/** The number of records that one step selects from. It grows while a search finds little. */
const WINDOW_RECORDS = { min: 8_192, max: 32_768 };
/** Building blocks the event loop, so only this many records are converted at a time. */
const MAX_SLICE_RECORDS = 128;
/** Slices double from this size, so that a slow node has its first events before the caller's deadline. */
const MIN_SLICE_RECORDS = 8;
/** Records that are at most this far apart are read together. */
const MAX_GAP_RECORDS = 32;
const TYPICAL_RECORD_BYTES = 256;
/** The other transfers of an order follow its first record. */
const TRAILING_RECORDS = 8;

export interface ScanOptions {
  readonly accounts: AccountSelection;
  readonly newestFirst?: boolean | undefined;
  /** Also visits the last record of each search, so that a consumer can store its position. */
  readonly reportsProgress?: boolean;
  readonly index?: IndexedRange | undefined;
  readonly pageBytes: number;
  readonly budget: Budget;
  readonly buffer?: PageBuffer | undefined;
  /** Returns the error for a record that retention has deleted. */
  readonly notRetained: (offset: number) => Error | Promise<Error>;
}

export class PartitionScan {
  /** The selected offsets that are still to be visited, with the next one last. */
  private selected: number[] = [];
  private page: PageEvents | undefined;
  private windowRecords = WINDOW_RECORDS.min;
  private sliceRecords = MIN_SLICE_RECORDS;

  /** The scan covers the offsets from `from` up to, but not including, `to`. The two shrink as it selects records. */
  constructor(
    private readonly ledger: Ledger,
    private readonly partition: number,
    private from: number,
    private to: number,
    private readonly options: ScanOptions,
  ) {}

  get isDone(): boolean {
    return this.selected.length === 0 && this.from >= this.to;
  }

  /** The next offset that may have a wanted event. At the end, it is the first offset outside the range. */
  get offset(): number {
    return this.selected.at(-1) ?? (this.options.newestFirst ? this.to - 1 : this.from);
  }

  /** The record at `offset`. While it is undefined, call `load`. */
  get record(): LogRecordView | undefined {
    return this.selected.length > 0 ? this.page?.recordAt(this.offset) : undefined;
  }

  /** Does a bounded amount of work towards the next record. */
  load(): Promise<void> {
    return this.selected.length > 0 ? this.readPage() : this.select();
  }

  /** Returns the events of `record`. They are a promise only if they have yet to be built. */
  events(): readonly PlacedEvent[] | Promise<readonly PlacedEvent[]> {
    const { offset, page } = this;
    const built = page!.builtAt(offset);
    if (built) return built;
    const slice = this.selected.slice(-this.sliceRecords);
    this.sliceRecords = Math.min(MAX_SLICE_RECORDS, 2 * this.sliceRecords);
    return page!.eventsAt(offset, slice, this.options.budget);
  }

  advance(): void {
    this.selected.pop();
  }

  private async select(): Promise<void> {
    const { index, newestFirst } = this.options;
    const { offset, windowRecords } = this;
    const isIndexed = index !== undefined && offset >= index.from && offset < index.to;
    let [from, to] = isIndexed ? [index.from, index.to] : [offset + 1 - windowRecords, offset + windowRecords];
    if (index && offset < index.from) to = Math.min(to, index.from);
    if (index && offset >= index.to) from = Math.max(from, index.to);
    [from, to] = [Math.max(from, this.from), Math.min(to, this.to)];
    const offsets = isIndexed ? index.offsets.filter((one) => one >= from && one < to) : await this.search(from, to);
    this.selected = newestFirst ? offsets : offsets.reverse();
    if (newestFirst) this.to = from;
    else this.from = to;
  }

  private async search(from: number, to: number): Promise<number[]> {
    const { accounts } = this.options;
    const log = this.ledger.partition(this.partition);
    const found =
      accounts.isEmpty || to - from <= MAX_UNSEARCHED_RECORDS
        ? undefined
        : await EventPages.of(this.ledger).backlogShare.run(async () => log.findRecords?.(from, to, accounts.includes));
    if (!found) return Array.from({ length: to - from }, (_, i) => from + i);
    this.windowRecords =
      found.length < MAX_SLICE_RECORDS ? Math.min(WINDOW_RECORDS.max, 4 * this.windowRecords) : WINDOW_RECORDS.min;
    return !this.options.reportsProgress || found.at(-1) === to - 1 ? found : [...found, to - 1];
  }

  private async readPage(): Promise<void> {
    const { offset, selected } = this;
    const { newestFirst, pageBytes } = this.options;
    const maxRecords = newestFirst ? MAX_SLICE_RECORDS : pageBytes / TYPICAL_RECORD_BYTES;
    let far = offset;
    for (let i = selected.length - 2; i >= 0 && Math.abs(far - offset) < maxRecords; i--) {
      if (Math.abs(selected[i]! - far) > MAX_GAP_RECORDS) break;
      far = selected[i]!;
    }
    // The log can only be read forwards, so a page that begins earlier may end before the record.
    for (let first = Math.min(far, offset); !this.record;) {
      const count = Math.max(far, offset) - first + TRAILING_RECORDS;
      const { records } = await this.read(first, Math.min(pageBytes, count * TYPICAL_RECORD_BYTES));
      if (records.length === 0 && first === offset) throw await this.options.notRetained(offset);
      first = Math.max((records.at(-1)?.offset ?? first) + 1, Math.ceil((first + offset) / 2));
    }
  }

  private read(offset: number, pageBytes: number): Promise<Pick<RecordPage, 'records'>> {
    const { ledger, partition } = this;
    const { buffer, budget } = this.options;
    const read = async (bytes: number): Promise<PageEvents> => {
      const maxBytes = Math.min(bytes, pageBytes);
      return (this.page = await EventPages.of(ledger).read({ partition, offset, maxBytes, budget }));
    };
    return buffer?.next(pageBytes, read) ?? read(pageBytes);
  }
}
