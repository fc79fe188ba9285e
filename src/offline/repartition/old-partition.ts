import { type LedgerMachine } from '../../group/ledger-machine';
import { type Command, decodeCommand } from '../../ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../../ledger/commands/outcome-row';
import { PACKED_ROW_BYTES } from '../../ledger/commands/packed-rows';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type SplitCommand } from '../../ledger/commands/split-command';
import { decidedRecord } from '../../ledger/splits/leg-records';
import { type BatchHeader, BatchKind, payloadOf, readHeader } from '../../log/batch';
import { type Chunk, chunksIfValid, RecordType } from '../../log/chunk';
import { transferAt } from '../../partitions/packed-rows';

export interface OldRecord {
  readonly type: number;
  readonly bytes: Buffer;
  readonly subject: string;
  /** The decoded command. Undefined for a produced value, and for a record that the ledger refused as malformed. */
  readonly command: Command | undefined;
  readonly outcome: OutcomeRow;
  /** If the record is the first leg of a send: all records of that send. */
  readonly send: readonly SplitCommand[] | undefined;
}

/**
 * One partition of the ledger in the backup. It applies its log batch by batch, and hands out the records one by one.
 */
export class OldPartition {
  /** The header of the batch that `next` belongs to; undefined at the end of the log. */
  header: BatchHeader | undefined;
  private records: readonly OldRecord[] = [];
  private takenRecordCount = 0;

  constructor(
    readonly number: number,
    readonly machine: LedgerMachine,
    private readonly batches: AsyncIterator<Buffer> | Iterator<Buffer>,
  ) {}

  /** The next record of the current batch, or undefined if all have been taken. */
  get next(): OldRecord | undefined {
    return this.records[this.takenRecordCount];
  }

  /** The offset of the first record that has not been taken. */
  get nextOffset(): number {
    const { header } = this;
    if (!header) return this.machine.nextOffset;
    return header.baseOffset + (header.kind === BatchKind.Records ? this.takenRecordCount : 0);
  }

  take(): void {
    this.takenRecordCount++;
  }

  /** Moves on to the next batch that has records, if the current batch has no records left. */
  async refill(): Promise<void> {
    while (this.next === undefined) {
      const step = await this.batches.next();
      this.header = step.done === true ? undefined : readHeader(step.value);
      if (step.done === true || !this.header) return;
      await this.machine.prepare(step.value, this.header);
      const outcomes = this.machine.apply(step.value, this.header);
      const hasRecords = this.header.kind === BatchKind.Records || this.header.kind === BatchKind.System;
      this.records = hasRecords ? recordsOf(chunksIfValid(payloadOf(step.value)), outcomes) : [];
      this.takenRecordCount = 0;
    }
  }
}

function recordsOf(chunks: readonly Chunk[], outcomes: Buffer): OldRecord[] {
  const records: OldRecord[] = [];
  for (const chunk of chunks) {
    const { type, subject, width } = chunk;
    for (let i = 0; i < chunk.count; i++) {
      const at = records.length * OUTCOME_ROW_BYTES;
      const bytes = decidedRecord(chunk, i, outcomes, at);
      const outcome = decodeOutcomeRow(outcomes, at);
      const isCommand = type === RecordType.Ledger && outcome.result !== ResultCode.MALFORMED_RECORD;
      const command = !isCommand ? undefined : width === PACKED_ROW_BYTES ? transferAt(bytes, 0) : decodeCommand(bytes);
      records.push({ type, bytes, subject, command, outcome, send: outcome.leg && readSendCommands(chunk, i) });
    }
  }
  return records;
}

function readSendCommands(chunk: Chunk, at: number): readonly SplitCommand[] | undefined {
  const first = decodeCommand(chunk.record(at));
  if (first?.kind !== 'split' || first.request?.order.action !== 'send') return undefined;
  return Array.from({ length: first.size }, (_, i) => decodeCommand(chunk.record(at + i)) as SplitCommand);
}
