import { NodeError } from '../../errors/node-error';
import { type GroupPort, type LogRecordView, type RecordPage } from '../../group/node-port';
import { type Command } from '../../ledger/commands/commands';
import { type RecordMeaning, meaningOf } from '../../ledger/records/record-roles';
import { type Outcome } from '../../ledger/records/record-value';
import { type Ledger } from '../../partitions/ledger';
import { type Budget, deadlineOf, remainingWorkMs } from '../deadline';
import { contentOf } from '../follow/record-content';
import { awaitCommittedRounds } from './committed-rounds';

export interface DecodedRecord {
  readonly offset: number;
  readonly subject: string;
  readonly command: Command;
  readonly outcome: Outcome;
  readonly meaning: RecordMeaning['tag'];
}

/** Most requests need only a few more records, but a large transaction needs thousands. */
const EXTRA_PAGE_BYTES = { min: 4 * 1024, max: 256 * 1024 };
/** Timers count whole milliseconds, so a wait can time out this long before its deadline. */
const TIMER_TOLERANCE_MS = 2;

/** Decodes the records of a page, and reads those just outside of it that belong to the same requests. */
export class NearbyRecords {
  /** The last additional page of each partition. */
  private readonly extra = new Map<number, readonly LogRecordView[]>();
  private readonly decoded = new Map<number, DecodedRecord>();
  private delivered: Promise<void> | undefined;
  private extraBytes = EXTRA_PAGE_BYTES.min;

  constructor(
    private readonly ledger: Ledger,
    readonly partition: number,
    private readonly page: readonly LogRecordView[],
    private readonly budget: Budget,
  ) {}

  /** Reads a committed record. Resolves to undefined if it has no command, or if retention has dropped it. */
  async at(offset: number, partition = this.partition): Promise<DecodedRecord | undefined> {
    if (partition === this.partition && find(this.page, offset)) return this.inPage(offset);
    return decode(find(this.extra.get(partition) ?? [], offset) ?? (await this.read(partition, offset)));
  }

  /** Like `at`, but returns undefined for a record outside the page. */
  inPage(offset: number): DecodedRecord | undefined {
    const record = this.decoded.get(offset) ?? decode(find(this.page, offset));
    if (record) this.decoded.set(offset, record);
    return record;
  }

  /** Resolves when all partitions have applied their parts of the page's requests. */
  untilDelivered(): Promise<void> {
    const partitions = Array.from({ length: this.ledger.partitionCount }, (_, partition) => partition);
    return (this.delivered ??= awaitCommittedRounds(this.ledger, partitions, deadlineOf(this.budget, performance)));
  }

  private async read(partition: number, offset: number): Promise<LogRecordView | undefined> {
    const { records } = await readCommitted(this.ledger.partition(partition), offset, this.extraBytes, this.budget);
    this.extraBytes = Math.min(EXTRA_PAGE_BYTES.max, 4 * this.extraBytes);
    this.extra.set(partition, records);
    return records[0];
  }
}

function decode(record: LogRecordView | undefined): DecodedRecord | undefined {
  if (!record) return undefined;
  const { command, outcome } = contentOf(record) ?? {};
  if (!command || !outcome) return undefined;
  const { offset, subject = '', timestamp } = record;
  return { offset, subject, command, outcome, meaning: meaningOf(command.kind, outcome, timestamp).tag };
}

function find(records: readonly LogRecordView[], offset: number): LogRecordView | undefined {
  return records[0] && records[offset - records[0].offset];
}

/** Reads from an offset that is known to be committed. The page is empty only if that offset is no longer retained. */
export async function readCommitted(
  log: GroupPort,
  offset: number,
  maxBytes: number,
  budget: Budget,
): Promise<RecordPage> {
  for (let attempt = 0; attempt < 2; attempt++) {
    if (attempt > 0) await log.leaderOffset(remainingWorkMs(budget));
    const page = await log.readRecords(offset, maxBytes, remainingWorkMs(budget), true);
    if (page.records.length > 0) return page;
    // A peer that had no time to answer may still have the record. Without it, events would be skipped or incomplete.
    if (remainingWorkMs(budget) <= TIMER_TOLERANCE_MS)
      throw new NodeError('NOT_READY', 'No replica of this partition has sent the records in time; try again.');
    if (offset < page.firstOffset) return page;
  }
  throw new NodeError('NOT_READY', 'A replica of this partition is catching up; try again.');
}
