import { type Command } from '../../ledger/commands/command-codec';
import { type CommitPositionsCommand } from '../../ledger/commands/commands';
import { type OutcomeRow } from '../../ledger/commands/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { RecordType } from '../../log/chunk';
import { globalHandle } from '../../placement/account-placement';
import { PartitionedReader } from '../../partitions/ledger-reader';
import { StartupError } from '../../platform/startup-error';
import { AccountingReplay } from './accounting-replay';
import { add, type NewLedger } from './new-ledger';
import { isCrossTransferStep, OldCrossTransfers } from './old-cross-transfers';
import { type OldPartition, type OldRecord } from './old-partition';
import { assertNotReserved, type DecidedTransfer, TransferPlacer } from './transfer-placer';

const DEFAULT_SETTINGS = {
  min: { kind: 'default' },
  max: { kind: 'default' },
  userData: 0n,
  metadata: Buffer.alloc(0),
} as const;

/**
 * Replays the logs of the old partitions and writes equivalent records to the logs of the new ones, with the same times
 * and ids. Commands that had no effect are omitted. The old logs are merged by time. However, the clocks of the old
 * leaders may have differed, so a record also waits for the records that it depends on.
 */
export class LedgerReplay {
  readonly oldReader: PartitionedReader;
  readonly transfers: TransferPlacer;
  private readonly accounting: AccountingReplay;
  private readonly crossTransfers: OldCrossTransfers;
  /**
   * Maps old offsets of the default stream to new offsets. There is a mapping for the start and the end of each batch
   * that has produced records.
   */
  private readonly offsetMappings: { readonly from: number; readonly to: number }[] = [];
  private readonly ledgerCodes = new Set<string>();
  /** Transfers collected so far for a transaction that is not yet complete. */
  private currentTransactionMembers: DecidedTransfer[] = [];

  constructor(
    private readonly old: readonly OldPartition[],
    private readonly ledger: NewLedger,
  ) {
    const reader = (number: number): OldPartition['machine']['reader'] => (old[number] as OldPartition).machine.reader;
    this.oldReader = new PartitionedReader({ partitionCount: old.length, reader });
    this.transfers = new TransferPlacer(ledger, this.oldReader, old.length > 1);
    this.accounting = new AccountingReplay(ledger, old.length > 1);
    this.crossTransfers = new OldCrossTransfers(old, this.oldReader);
  }

  /**
   * Replays all logs to their ends.
   * @throws StartupError if the old ledger cannot be reproduced
   */
  async run(): Promise<void> {
    for (const partition of this.old) await partition.refill();
    for (let next = this.nextPartition(); next; next = this.nextPartition()) {
      this.replayReadyRecords(next);
      await next.refill();
      for (const partition of this.ledger.partitions) await partition.spool();
    }
    this.accounting.finish();
    const blockedPartition = this.old.find(({ next }) => next !== undefined);
    if (blockedPartition) {
      throw new StartupError(
        `offset ${blockedPartition.nextOffset} of partition ${blockedPartition.number} depends on a record that the backup does not have`,
        1,
      );
    }
    if (this.crossTransfers.undecidedCount === 0) return;
    const description = `${this.crossTransfers.undecidedCount} cross-partition transfers were in flight when the backup was made`;
    throw new StartupError(
      `${description}. Stop all writes, wait until "ledger saga list" is empty, and make a new backup`,
      1,
    );
  }

  private nextPartition(): OldPartition | undefined {
    const timeOf = ({ header }: OldPartition): number => header?.time ?? Infinity;
    return this.old.filter((partition) => this.readyRecord(partition)).sort((a, b) => timeOf(a) - timeOf(b))[0];
  }

  private readyRecord({ number, next }: OldPartition): OldRecord | undefined {
    const command = next?.command;
    if (!next || !command) return next;
    if (isCrossTransferStep(command))
      return this.crossTransfers.isReady(number, command, next.outcome) ? next : undefined;
    const isEarlyCopy = command.kind === 'create_ledger' && number > 0 && !this.ledgerCodes.has(command.code);
    return isEarlyCopy ? undefined : next;
  }

  /** Replays the rest of the partition's current batch, up to the first record that has to wait. */
  private replayReadyRecords(partition: OldPartition): void {
    const { ledger } = this;
    const start = { from: partition.nextOffset, to: ledger.at(0).nextOffset };
    let hasProducedRecords = false;
    if (partition.header) ledger.beginBatch(partition.header.kind, partition.header.time);
    for (let record = this.readyRecord(partition); record; record = this.readyRecord(partition)) {
      const { type, bytes, subject, command } = record;
      hasProducedRecords ||= type !== RecordType.Ledger;
      if (type !== RecordType.Ledger) ledger.at(0).add(type, Buffer.from(bytes), subject);
      else if (command) this.replayCommand(partition.number, command, record);
      partition.take();
      if (this.currentTransactionMembers.length === 0) ledger.flushIfFull();
    }
    ledger.flush();
    if (hasProducedRecords)
      this.offsetMappings.push(start, { from: partition.nextOffset, to: ledger.at(0).nextOffset });
  }

  private replayCommand(partition: number, command: Command, record: OldRecord): void {
    const { subject } = record;
    const outcome = withGlobalHandles(partition, record.outcome);
    if (isCrossTransferStep(command)) {
      const { opened, transfer } = this.crossTransfers.take(partition, command, record);
      if (opened !== undefined) this.autoOpenAccount(opened);
      if (transfer) this.addTransfer(transfer);
    } else if (command.kind === 'transfer' || command.kind === 'refer') {
      this.addTransfer({ command, outcome, subject, send: record.send });
    } else if (command.kind === 'split') {
      this.transfers.placeWithoutLegs(command, outcome, subject);
    } else if (outcome.result === ResultCode.OK && !outcome.replayed) {
      // Commands that concern the whole ledger are replayed from partition 0 only, because the other partitions just
      // have copies.
      if (!this.replayPartitionCommand(partition, command, subject, outcome) && partition === 0)
        this.replayLedgerCommand(command, subject);
    }
  }

  private addTransfer(transfer: DecidedTransfer): void {
    if (this.currentTransactionMembers.push(transfer) < (transfer.command.group?.size ?? 1)) return;
    this.transfers.place(this.currentTransactionMembers);
    this.currentTransactionMembers = [];
  }

  private autoOpenAccount(name: string): void {
    const ledger = this.oldReader.account(name)?.ledger.code ?? '';
    add(this.ledger.partitionOf(name), { kind: 'open_account', name, ledger, ...DEFAULT_SETTINGS }, '');
  }

  /**
   * Replays a command that concerns an account or a transfer of the old partition. Returns false for any other command.
   */
  private replayPartitionCommand(partition: number, command: Command, subject: string, outcome: OutcomeRow): boolean {
    const { ledger } = this;
    switch (command.kind) {
      case 'open_account':
        assertNotReserved(command.name);
        add(ledger.partitionOf(command.name), command, subject);
        return true;
      case 'update_account': {
        const name = this.nameOf(outcome.creditHandle || outcome.debitHandle);
        add(ledger.partitionOf(name), { ...command, account: { name } }, subject);
        return true;
      }
      case 'expire_hold': {
        const hold = this.old[partition]?.machine.reader.hold(outcome.hold);
        if (hold) ledger.expire(this.nameOf(outcome.debitHandle), hold.transferId);
        return true;
      }
      case 'label_transfer':
        if (command.origin === undefined) ledger.label(command, subject);
        return true;
      default:
        return false;
    }
  }

  private replayLedgerCommand(command: Command, subject: string): void {
    const { partitions } = this.ledger;
    const first = this.ledger.at(0);
    switch (command.kind) {
      case 'create_ledger':
      case 'set_dedup_age':
        if (command.kind === 'create_ledger') this.ledgerCodes.add(command.code);
        for (const partition of partitions) add(partition, command, subject);
        break;
      case 'use_placement_keys':
        this.ledger.flush();
        if (this.oldReader.hasPlacementKeys()) this.ledger.usePlacementKeys();
        break;
      case 'set_chart':
      case 'close_period':
      case 'seal_period':
        this.accounting.replay(command, subject);
        break;
      case 'commit_positions': {
        const translatedCommand = this.translatePositions(command);
        if (translatedCommand.positions.length > 0) add(first, translatedCommand, subject);
        break;
      }
      case 'claim_id':
        // Claims are not replayed, because every node can look up the used ids in its own replicas of the new
        // partitions.
        break;
      case 'set_replication':
        // The setting is not replayed, because the new partitions start on all nodes and partition 0 has accounts.
        break;
      case 'place_group':
        // The new cluster places its own ledger partitions.
        if (command.group >= FIRST_STREAM_GROUP) add(first, command, subject);
        break;
      case 'create_webhook':
      case 'delete_webhook':
      case 'report_webhook':
      case 'rotate_webhook_secret':
        // A webhook's positions would be wrong after repartitioning, so a webhook is kept only if the old and the new
        // ledger each have a single partition.
        if (partitions.length === 1 && this.old.length === 1) add(first, command, subject);
        break;
      default:
        add(first, command, subject);
    }
  }

  private nameOf(handle: number): string {
    const account = this.oldReader.accountByHandle(handle);
    if (!account) throw new Error(`The old ledger has no account ${handle}.`);
    return account.name;
  }

  /**
   * Translates consumer positions to the new offsets. A consumer may receive some records again, but misses none. If
   * the old ledger had several partitions, their records are now interleaved, so the consumer has to start from the
   * beginning.
   */
  private translatePositions(command: CommitPositionsCommand): CommitPositionsCommand {
    if (command.stream !== '') return command;
    const translate = (nextOffset: number): number =>
      this.old.length > 1 ? 0 : (this.offsetMappings.findLast(({ from }) => from <= nextOffset)?.to ?? 0);
    const positions = command.positions
      .filter(({ partition }) => partition < this.ledger.partitions.length)
      .map((position) => ({ ...position, nextOffset: translate(position.nextOffset) }));
    return { ...command, positions };
  }
}

function withGlobalHandles(partition: number, outcome: OutcomeRow): OutcomeRow {
  if (partition === 0) return outcome;
  const { debitHandle, creditHandle } = outcome;
  return {
    ...outcome,
    debitHandle: globalHandle(partition, debitHandle),
    creditHandle: globalHandle(partition, creditHandle),
  };
}
