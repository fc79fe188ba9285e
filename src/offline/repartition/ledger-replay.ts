import { type LedgerMachine } from '../../group/ledger-machine';
import { type Command, decodeCommand, encodeCommand } from '../../ledger/commands/command-codec';
import { type CommitPositionsCommand } from '../../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../../ledger/commands/outcome-row';
import { PACKED_ROW_BYTES } from '../../ledger/commands/packed-rows';
import { ResultCode } from '../../ledger/commands/result-codes';
import { BatchKind, payloadOf, readHeader } from '../../log/batch';
import { type Chunk, ChunkFormatError, iterateChunks, RecordType } from '../../log/chunk';
import { partitionOfAccount } from '../../partitions/account-placement';
import { type NewPartition } from './new-partition';
import { assertNotReserved, type DecidedTransfer, TransferPlacer } from './transfer-placer';
import { transferAt } from '../../partitions/packed-rows';
import { decidedRecord } from '../../ledger/splits/leg-records';

/** Flush threshold per partition. It is far below the entry size limit, even if a transfer becomes several records. */
const MAX_BUFFERED_BYTES = 512 << 10;

/**
 * Replays the log of a single-partition ledger and writes equivalent records to the logs of the new partitions, in the
 * same order and with the same times and ids. Commands that had no effect are omitted.
 */
export class LedgerReplay {
  readonly transfers: TransferPlacer;
  /** Maps old offsets of the default stream to new ones, at the start and end of each batch with produced records. */
  private readonly offsetMappings: { readonly from: number; readonly to: number }[] = [];
  /** Transfers collected so far for a transaction that is not yet complete. */
  private openTransaction: DecidedTransfer[] = [];

  constructor(
    private readonly oldMachine: LedgerMachine,
    private readonly partitions: readonly NewPartition[],
  ) {
    this.transfers = new TransferPlacer(partitions, () => oldMachine.reader);
  }

  async replayBatch(batch: Buffer): Promise<void> {
    const header = readHeader(batch);
    await this.oldMachine.prepare(batch, header);
    const outcomes = this.oldMachine.apply(batch, header);
    const { kind, time, baseOffset } = header;
    if (kind !== BatchKind.Records && kind !== BatchKind.System) return;
    const chunks = parseChunks(payloadOf(batch));
    const hasProducedRecords = chunks.some(({ type }) => type !== RecordType.Ledger);
    if (hasProducedRecords) this.offsetMappings.push({ from: baseOffset, to: this.firstPartition.nextOffset });
    let at = 0;
    for (const chunk of chunks) {
      for (let i = 0; i < chunk.count; i++, at++) {
        const row = at * OUTCOME_ROW_BYTES;
        this.replayRecord(chunk, decidedRecord(chunk, i, outcomes, row), decodeOutcomeRow(outcomes, row));
        const isFull = this.partitions.some(({ bufferedBytes: waitingBytes }) => waitingBytes > MAX_BUFFERED_BYTES);
        if (isFull && this.openTransaction.length === 0) await this.write(kind, time);
      }
    }
    await this.write(kind, time);
    if (hasProducedRecords)
      this.offsetMappings.push({ from: baseOffset + header.count, to: this.firstPartition.nextOffset });
  }

  private get firstPartition(): NewPartition {
    return this.partitions[0] as NewPartition;
  }

  private async write(kind: number, time: number): Promise<void> {
    for (const partition of this.partitions) await partition.write(kind, time);
  }

  private replayRecord(chunk: Chunk, bytes: Buffer, outcome: OutcomeRow): void {
    const { type, subject, width } = chunk;
    if (type !== RecordType.Ledger) return void this.firstPartition.add(type, Buffer.from(bytes), subject);
    const command = width === PACKED_ROW_BYTES ? transferAt(bytes, 0) : decodeCommand(bytes);
    if (command === undefined || outcome.result === ResultCode.MALFORMED_RECORD) return;
    if (command.kind === 'transfer' || command.kind === 'refer') {
      this.openTransaction.push({ command, outcome, subject });
      if (this.openTransaction.length < (command.group?.size ?? 1)) return;
      this.transfers.place(this.openTransaction);
      this.openTransaction = [];
    } else if (outcome.result === ResultCode.OK && !outcome.replayed)
      this.replayOtherCommand(command, subject, outcome);
  }

  private replayOtherCommand(
    command: Exclude<Command, { kind: 'transfer' | 'refer' }>,
    subject: string,
    outcome: OutcomeRow,
  ): void {
    const add = (partition: NewPartition, changed: Command = command): void =>
      void partition.add(RecordType.Ledger, encodeCommand(changed), subject, assertSucceeded);
    switch (command.kind) {
      case 'create_ledger':
      case 'set_dedup_age':
        for (const partition of this.partitions) add(partition);
        break;
      case 'open_account':
        assertNotReserved(command.name);
        add(this.partitionOf(command.name));
        break;
      case 'update_account': {
        const name = this.nameOf(outcome.creditHandle || outcome.debitHandle);
        add(this.partitionOf(name), { ...command, account: { name } });
        break;
      }
      case 'expire_hold':
        add(this.partitionOf(this.nameOf(outcome.debitHandle)));
        break;
      case 'commit_positions':
        add(this.firstPartition, this.translatePositions(command));
        break;
      case 'create_webhook':
      case 'delete_webhook':
      case 'report_webhook':
      case 'rotate_webhook_secret':
        // Webhooks are dropped if there are several partitions, because they would only deliver the first one's
        // records.
        if (this.partitions.length === 1) add(this.firstPartition);
        break;
      default:
        add(this.firstPartition);
    }
  }

  private nameOf(handle: number): string {
    const account = this.oldMachine.reader.accountByHandle(handle);
    if (!account) throw new Error(`The old ledger has no account ${handle}.`);
    return account.name;
  }

  private partitionOf(account: string): NewPartition {
    return this.partitions[partitionOfAccount(account, this.partitions.length)] as NewPartition;
  }

  /** Translates consumer positions to the new offsets. A consumer may receive some records again, but misses none. */
  private translatePositions(command: CommitPositionsCommand): CommitPositionsCommand {
    if (command.stream !== '') return command;
    const positions = command.positions.map((position) => ({
      ...position,
      nextOffset: this.offsetMappings.findLast(({ from }) => from <= position.nextOffset)?.to ?? 0,
    }));
    return { ...command, positions };
  }
}

function assertSucceeded({ result }: OutcomeRow): void {
  if (result !== ResultCode.OK)
    throw new Error(
      `A command that succeeded in the old ledger is refused in the new partitions, with result ${result}.`,
    );
}

/** Returns no chunks if the payload is malformed, because the ledger refused the whole payload in that case. */
function parseChunks(payload: Buffer): readonly Chunk[] {
  try {
    return iterateChunks(payload);
  } catch (error) {
    if (error instanceof ChunkFormatError) return [];
    throw error;
  }
}
