import { encodeCommand } from '../../ledger/commands/command-codec';
import { type Command, type LabelTransferCommand } from '../../ledger/commands/commands';
import { formatId, normaliseId } from '../../ledger/commands/identifiers';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../../ledger/commands/outcome-row';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { invariant } from '../../ledger/invariant';
import { BatchKind } from '../../log/batch';
import { encodeValues, RecordType } from '../../log/chunk';
import { dryRunCommands } from '../../partitions/ledger-dry-run';
import { settlementOf } from '../../partitions/legacy/cross-transfer-steps';
import { type Outcome } from '../../partitions/ledger';
import { PartitionedReader } from '../../partitions/ledger-reader';
import { type NewPartition } from './new-partition';
import { NO_PARTS } from '../../ledger/transfer-parts';

/** Flush threshold per partition. It is far below the entry size limit, even if a transfer becomes several records. */
const MAX_BUFFERED_BYTES = 512 << 10;

/**
 * The partitions of the new ledger. Most records are buffered and written in large entries. If a command's records
 * depend on the current state, the command is executed at once instead, with one entry for each step.
 */
export class NewLedger {
  readonly reader: PartitionedReader;
  private kind: number = BatchKind.Records;
  /** The timestamp of the current batch of the old log. */
  time = 0;

  constructor(readonly partitions: readonly NewPartition[]) {
    this.reader = new PartitionedReader({
      partitionCount: partitions.length,
      reader: (number) => this.at(number).reader,
    });
  }

  at(number: number): NewPartition {
    return this.partitions[number] as NewPartition;
  }

  partitionOf(account: string): NewPartition {
    return this.at(this.reader.partitionOf(account));
  }

  /** Makes the new ledger place accounts by their keys. Call this before the first ledger is created. */
  usePlacementKeys(): void {
    if (this.reader.hasPlacementKeys()) return;
    add(this.at(0), { kind: 'use_placement_keys' }, '');
    this.at(0).write(BatchKind.System, this.time);
  }

  /**
   * Sets the batch kind and the timestamp for the next records. Both values come from the records' batch in the old
   * log.
   */
  beginBatch(kind: number, time: number): void {
    this.flush();
    this.kind = kind;
    this.time = Math.max(time, this.time);
  }

  flush(): void {
    for (const partition of this.partitions) partition.write(this.kind, this.time);
  }

  /**
   * Writes the buffered records if the buffer is full. Call this only between transactions, because a transaction's
   * records must be in one entry.
   */
  flushIfFull(): void {
    if (this.partitions.some(({ bufferedBytes }) => bufferedBytes > MAX_BUFFERED_BYTES)) this.flush();
  }

  /** Routes a transfer or a transaction and executes all of its steps, as a node would. */
  execute(commands: readonly Command[], subject: string): readonly Outcome[] {
    this.flush();
    const partitions = this.partitions.map((partition) => ({
      reader: partition.reader,
      apply: (chunk: Buffer): Buffer => partition.writeChunk(chunk, subject, this.time),
    }));
    return dryRunCommands(commands, partitions, this.reader, { time: this.time });
  }

  /** Returns the outcomes that commands would have in one partition, without writing them. */
  dryRunIn(partition: NewPartition, commands: readonly Command[]): OutcomeRow[] {
    this.flush();
    const rows = partition.dryRun(chunkOf(...commands), this.time);
    return commands.map((_, i) => decodeOutcomeRow(rows, i * OUTCOME_ROW_BYTES));
  }

  /**
   * Releases an expired hold. Holds can only be released in the order in which they expire, so any hold that expires
   * earlier is released too.
   */
  expire(payer: string, transferId: string): void {
    this.flush();
    const partition = this.partitionOf(payer);
    const id = normaliseId(transferId);
    invariant(id !== undefined, 'The id of a stored transfer is valid.');
    while (partition.reader.transferById(id, NO_PARTS)?.hold?.status === 'pending') {
      const start = partition.nextOffset;
      this.writeNow(partition, { kind: 'expire_hold' }, Math.max(this.time, partition.reader.nextExpiry() ?? 0));
      const crossTransfer = partition.reader.crossTransfer(start);
      const release =
        crossTransfer && settlementOf(crossTransfer, { from: partition.number, start, oldest: start }, true);
      if (!release) continue;
      this.writeNow(this.at(crossTransfer.to), release, this.time);
      this.writeNow(partition, { kind: 'finish_crossings', starts: [start] }, this.time);
    }
  }

  /** Changes the labels of a transfer. A cross-partition transfer is changed in both partitions. */
  label({ id, change }: LabelTransferCommand, subject: string): void {
    this.flush();
    const [number] = this.reader.partitionsWith(id);
    const transfer = number === undefined ? undefined : this.reader.transferIn(number, id);
    if (number === undefined || !transfer) throw new Error(`The new partitions do not have transfer ${formatId(id)}.`);
    this.writeNow(this.at(number), { kind: 'label_transfer', id, change, offset: transfer.offset }, this.time, subject);
    if (!transfer.crossTransfer) return;
    const { partition, start } = transfer.crossTransfer;
    const incomingView = this.at(partition).reader.incomingTransfer(number, start, transfer.id, NO_PARTS);
    if (!incomingView) return;
    const origin = { partition: number, start };
    this.writeNow(
      this.at(partition),
      { kind: 'label_transfer', id, change, offset: incomingView.offset, origin },
      this.time,
      subject,
    );
  }

  private writeNow(partition: NewPartition, command: Command, time: number, subject = ''): void {
    assertSucceeded(decodeOutcomeRow(partition.writeChunk(chunkOf(command), subject, time)));
  }
}

function chunkOf(...commands: readonly Command[]): Buffer {
  return encodeValues(RecordType.Ledger, commands.map(encodeCommand));
}

/** Buffers a command that must succeed. */
export function add(partition: NewPartition, command: Command, subject: string): void {
  partition.add(RecordType.Ledger, encodeCommand(command), subject, assertSucceeded);
}

function assertSucceeded({ result }: OutcomeRow): void {
  if (result === ResultCode.OK) return;
  throw new Error(
    `A command that succeeded in the old ledger is refused in the new partitions: ${resultName(result)}.`,
  );
}
