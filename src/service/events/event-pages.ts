/** Gives all readers on a node the same pages of the newest records, so that each live event is built once. */
import { type LogRecordView } from '../../group/node-port';
import { type Ledger } from '../../partitions/ledger';
import { type Budget } from '../deadline';
import { readCommitted } from './nearby-records';
import { PageEvents } from './page-events';
import { TimeShare } from './time-share';

/** A reader is live if it is at most this many records from the end of its partition. */
const LIVE_RECORDS = 16_384;
/** Limits of the shared pages of all partitions together. The bytes are an estimate for their records and events. */
const MAX_SHARED_PAGES = 1_024;
const MAX_SHARED_BYTES = 32 * 1024 * 1024;
const RECORD_OVERHEAD_BYTES = 256;
const DECODED_OVERHEAD_BYTES = 768;
/** For this long after a write, readers of older records leave time for further writes. */
const WRITE_PRIORITY_MS = 200;

export interface PageRequest {
  readonly partition: number;
  readonly offset: number;
  readonly maxBytes: number;
  readonly budget: Budget;
}

const INSTANCES = new WeakMap<Ledger, EventPages>();

function memoryOf(record: LogRecordView): number {
  return record.decoded
    ? record.decoded.estimatedBytes + DECODED_OVERHEAD_BYTES
    : record.value.length + RECORD_OVERHEAD_BYTES;
}

export class EventPages {
  readonly backlogShare = new TimeShare(() => this.isBeingWritten());
  private readonly liveShare = new TimeShare();
  /** In the order in which they were read. */
  private readonly shared: { readonly page: PageEvents; bytes: number }[] = [];
  private sharedBytes = 0;
  private readonly reads = new Map<string, Promise<unknown>>();
  private lastWrite = { offsets: 0, seenAt: -Infinity };

  private constructor(private readonly ledger: Ledger) {}

  static of(ledger: Ledger): EventPages {
    return INSTANCES.getOrInsertComputed(ledger, () => new EventPages(ledger));
  }

  /** Resolves to a page that has the committed record at `offset`, or to an empty page if it is no longer retained. */
  async read(request: PageRequest): Promise<PageEvents> {
    const { ledger } = this;
    const { partition, offset } = request;
    const key = `${partition} ${offset}`;
    if (this.reads.has(key)) await this.reads.get(key);
    const found = this.shared.findLast(({ page }) => page.partition === partition && page.recordAt(offset));
    if (found) return found.page;
    if (ledger.partition(partition).position().offset - offset > LIVE_RECORDS) {
      const records = await this.backlogShare.run(() => this.readRecords(request));
      return new PageEvents(ledger, partition, records, this.backlogShare);
    }
    const read = this.readRecords(request).then((records) => this.share(records, request));
    // If this read fails, the readers that have waited for it try again within their own time limits.
    this.reads.set(key, Promise.allSettled([read]));
    return read.finally(() => this.reads.delete(key));
  }

  private async readRecords({ partition, offset, maxBytes, budget }: PageRequest): Promise<readonly LogRecordView[]> {
    return (await readCommitted(this.ledger.partition(partition), offset, maxBytes, budget)).records;
  }

  private share(read: readonly LogRecordView[], { partition, offset }: PageRequest): PageEvents {
    let count = read.length;
    for (const { page } of this.shared) {
      const distance = page.firstOffset - offset;
      if (page.partition === partition && distance > 0) count = Math.min(count, distance);
    }
    const page = new PageEvents(this.ledger, partition, read.slice(0, count), this.liveShare);
    if (count === 0) return page;
    const entry = { page, bytes: 0 };
    const grow = (bytes: number): void => {
      entry.bytes += bytes;
      this.sharedBytes += bytes;
      this.evict();
    };
    this.shared.push(entry);
    page.keepEvents(grow);
    grow(page.records.reduce((sum, record) => sum + memoryOf(record), 0));
    return page;
  }

  private evict(): void {
    while (this.shared.length > MAX_SHARED_PAGES || this.sharedBytes > MAX_SHARED_BYTES) {
      const { page, bytes } = this.shared.shift()!;
      this.sharedBytes -= bytes;
      page.dropEvents();
    }
  }

  private isBeingWritten(): boolean {
    const { ledger } = this;
    let offsets = 0;
    for (let partition = 0; partition < ledger.partitionCount; partition++)
      offsets += ledger.partition(partition).position().offset;
    if (offsets !== this.lastWrite.offsets) this.lastWrite = { offsets, seenAt: performance.now() };
    return performance.now() - this.lastWrite.seenAt < WRITE_PRIORITY_MS;
  }
}
