import { NodeError } from '../../errors/node-error';
import { type GroupPort, type LogRecordView, type RecordPage } from '../../group/node-port';
import { type Command } from '../../ledger/commands/commands';
import { type Outcome, decodeLogRecord } from '../../ledger/commands/record-value';
import { RecordType } from '../../log/chunk';
import { type Ledger } from '../../partitions/ledger';

export interface DecodedRecord {
  readonly offset: number;
  readonly subject: string;
  readonly command: Command;
  readonly outcome: Outcome;
}

const EXTRA_PAGE_BYTES = 16 * 1024;

/** Decodes the records of a page, and reads those just outside of it that belong to the same requests. */
export class NearbyRecords {
  /** The last additional page of each partition. */
  private readonly extra = new Map<number, readonly LogRecordView[]>();

  constructor(
    private readonly ledger: Ledger,
    readonly partition: number,
    private readonly page: readonly LogRecordView[],
    private readonly workMs: number,
  ) {}

  /** Reads a committed record. Resolves to undefined if it has no command, or if retention has dropped it. */
  async at(offset: number, partition = this.partition): Promise<DecodedRecord | undefined> {
    const record =
      (partition === this.partition ? find(this.page, offset) : undefined) ??
      find(this.extra.get(partition) ?? [], offset) ??
      (await this.read(partition, offset));
    if (record?.type !== RecordType.Ledger) return undefined;
    const { command, outcome } = decodeLogRecord(record.value) ?? {};
    return command && outcome && { offset, subject: record.subject ?? '', command, outcome };
  }

  private async read(partition: number, offset: number): Promise<LogRecordView | undefined> {
    const { records } = await readCommitted(this.ledger.partition(partition), offset, EXTRA_PAGE_BYTES, this.workMs);
    this.extra.set(partition, records);
    return records[0];
  }
}

function find(records: readonly LogRecordView[], offset: number): LogRecordView | undefined {
  return records[0] && records[offset - records[0].offset];
}

/** Reads from an offset that is known to be committed. The page is empty only if that offset is no longer retained. */
export async function readCommitted(
  log: GroupPort,
  offset: number,
  maxBytes: number,
  workMs: number,
): Promise<RecordPage> {
  for (let attempt = 0; attempt < 2; attempt++) {
    if (attempt > 0) await log.leaderOffset(workMs);
    const page = await log.readRecords(offset, maxBytes, workMs);
    if (page.records.length > 0 || offset < page.firstOffset) return page;
  }
  throw new NodeError('NOT_READY', 'A replica of this partition is catching up; try again.');
}
