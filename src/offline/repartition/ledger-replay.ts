import { type Command } from '../../ledger/codecs/command-codec';
import { type CommitPositionsCommand, type CrossTransferCommand } from '../../ledger/commands/commands';
import { recordsOfRound, type RoundRecord } from '../../ledger/records/committed-round';
import { accessOf } from '../../ledger/commands/definitions';
import { type TransferId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type RoundCommand } from '../../ledger/commands/round-commands';
import { COORDINATOR_VERSION } from '../../ledger/commands/versions';
import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { kindOf, movesMoney } from '../../ledger/tables/cross-transfer-table';
import { BatchKind } from '../../log/batch';
import { RecordType } from '../../log/chunk';
import { globalHandle, placementKeyOf } from '../../placement/account-placement';
import { PartitionedReader } from '../../partitions/ledger-reader';
import { StartupError } from '../../platform/startup-error';
import { AccountingReplay } from './accounting-replay';
import { add, type NewLedger } from './new-ledger';
import { isCrossTransferStep, OldCrossTransfers } from './old-cross-transfers';
import { type OldPartition, type OldRecord, type OldRound } from './old-partition';
import { assertNotReserved, type DecidedTransfer, type OldOutcome, TransferPlacer } from './transfer-placer';
import { WebhookReplay } from './webhook-replay';

type LedgerCommand = Exclude<Command, CrossTransferCommand | { kind: 'transfer' | 'refer' | 'split' | 'expire_hold' }>;

const DEFAULT_SETTINGS = {
  min: { kind: 'default' },
  max: { kind: 'default' },
  userData: 0n,
  metadata: Buffer.alloc(0),
} as const;

/**
 * Replays the logs of the old partitions and writes equivalent records to the logs of the new ones, with the same times
 * and ids. Commands that had no effect are omitted. The old logs are merged by time. However, the clocks of the old
 * leaders may have differed, so a record also waits for the records that it depends on. A round of the
 * coordinator is replayed from its `commit_round` record, which has all of its requests in order.
 */
export class LedgerReplay {
  readonly oldReader: PartitionedReader;
  readonly transfers: TransferPlacer;
  private readonly webhooks: WebhookReplay;
  private readonly accounting: AccountingReplay;
  private readonly crossTransfers: OldCrossTransfers;
  /**
   * Maps old offsets of the default stream to new offsets. There is a mapping for the start and the end of each batch
   * that has produced records.
   */
  private readonly offsetMappings: { readonly from: number; readonly to: number }[] = [];
  /** For each old partition, the number of its last delivery that has been replayed. */
  private readonly replayedDeliveries = new Map<number, number>();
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
    this.webhooks = new WebhookReplay(old, ledger);
    this.accounting = new AccountingReplay(ledger, old.length > 1);
    this.crossTransfers = new OldCrossTransfers(old, this.oldReader);
  }

  /**
   * Replays all logs to their ends.
   * @throws StartupError if the old ledger cannot be reproduced
   */
  async run(): Promise<void> {
    for (const partition of this.old) await partition.refill();
    for (;;) {
      const next = this.nextPartition();
      const round = this.takeRound(next?.header?.time ?? Infinity);
      this.ledger.followRules((round ?? next)?.rulesVersion ?? 0);
      if (round) this.replayRound(round);
      else if (next) this.replayReadyRecords(next);
      else break;
      await next?.refill();
      for (const partition of this.ledger.partitions) await partition.spool();
    }
    this.accounting.finish();
    this.transfers.burnTransactionIds();
    this.ledger.claims.write(this.ledger.time);
    const blockedPartition = this.old.find(({ next }) => next !== undefined);
    if (blockedPartition) {
      throw new StartupError(
        `offset ${blockedPartition.nextOffset} of partition ${blockedPartition.number} depends on a record that the backup does not have`,
        1,
      );
    }
    const lacksDelivery = this.old.some(
      ({ number, machine, rounds }) =>
        rounds.length > 0 || machine.reader.rounds.status().applied < (this.replayedDeliveries.get(number) ?? 0),
    );
    const { undecidedCount } = this.crossTransfers;
    if (undecidedCount === 0 && !lacksDelivery) return this.webhooks.finish();
    const description = `${undecidedCount || 'some'} cross-partition transfers were in flight when the backup was made`;
    throw new StartupError(
      `${description}. Stop all writes, wait until "ledger saga list" is empty, and make a new backup`,
      1,
    );
  }

  private nextPartition(): OldPartition | undefined {
    const timeOf = ({ header }: OldPartition): number => header?.time ?? Infinity;
    return this.old.filter((partition) => this.readyRecord(partition)).sort((a, b) => timeOf(a) - timeOf(b))[0];
  }

  /** Takes the next round, if it is due before a batch with this time and all that it depends on has been replayed. */
  private takeRound(before: number): OldRound | undefined {
    const { rounds } = this.old[0] as OldPartition;
    const [round] = rounds;
    const isReady = round?.seen.every(
      ({ partition, nextOffset }) => nextOffset <= (this.old[partition]?.nextOffset ?? 0),
    );
    return round && isReady && round.time <= before ? rounds.shift() : undefined;
  }

  private replayRound(round: OldRound): void {
    this.ledger.beginBatch(BatchKind.Records, round.time);
    for (const record of recordsOfRound(round)) {
      this.replayRoundRecord(record, round.time);
      if (this.currentTransactionMembers.length === 0) this.ledger.flushIfFull();
    }
    this.ledger.flush();
    for (const { partition, number } of round.deliveries) this.replayedDeliveries.set(partition, number);
  }

  /** The payee's side of a transfer is skipped, and so are a chart and a close, which partition 0 decides later. */
  private replayRoundRecord({ command: record, effect, subject }: RoundRecord, time: number): void {
    const command = record.kind === 'start_crossing' ? record.transfer : record;
    const moves = (command.kind === 'transfer' || command.kind === 'refer') && movesMoney(kindOf(command));
    const outcome: OldOutcome = {
      result: effect.result,
      replayed: false,
      amount: effect.moved,
      amountMoved: moves ? effect.moved : 0n,
      debitHandle: 0,
      creditHandle: 0,
      ledgerNumber: effect.ledger,
      condition: effect.result === ResultCode.CONDITION_FAILED ? effect.detail : undefined,
    };
    if (command.kind === 'transfer' || command.kind === 'refer') {
      const splitNote = effect.splitNote.length > 0 ? effect.splitNote : undefined;
      this.addTransfer({
        command: { ...command, inheritedLabels: undefined },
        outcome,
        subject,
        time,
        splitNote,
        isFromRound: true,
      });
    } else if (command.kind === 'split') this.transfers.placeWithoutLegs(command, outcome, subject);
    else if (!isCrossTransferStep(command)) this.replayAccountCommand(command, subject, outcome);
  }

  private readyRecord({ number, next }: OldPartition): OldRecord | undefined {
    const command = next?.command;
    if (!next || !command || next.effect) return next;
    if (command.kind === 'apply_round')
      return command.number <= (this.replayedDeliveries.get(number) ?? 0) ? next : undefined;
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
    const { effect, subject } = record;
    const outcome = withGlobalHandles(partition, record.outcome);
    if (effect && !accessOf([command]).isGlobal) {
      // The round has been replayed. Only an earlier run of this command writes the note of a split on its own.
      if (command.kind === 'split' && command.request && effect.result === ResultCode.RECORD_UNUSED)
        this.ledger.keepSplitNote(command.request.id, effect.splitNote);
    } else if (isCrossTransferStep(command)) {
      const { opened, transfer } = this.crossTransfers.take(partition, command, record);
      if (opened !== undefined) this.autoOpenAccount(opened);
      if (transfer) this.addTransfer(transfer);
    } else if (command.kind === 'transfer' || command.kind === 'refer') {
      const isFirstLeg = outcome.leg && command.group?.index === 0;
      const splitNote = isFirstLeg ? this.splitNoteOf(partition, command.group.id) : undefined;
      this.addTransfer({ command, outcome, subject, send: record.send, splitNote });
    } else if (command.kind === 'split') {
      const isFinal = this.old.length === 1 || (this.old[partition]?.rulesVersion ?? 0) >= COORDINATOR_VERSION;
      this.transfers.placeWithoutLegs(command, outcome, subject, isFinal);
    } else if (outcome.result === ResultCode.OK && !outcome.replayed) {
      if (command.kind === 'expire_hold') return this.replayExpiry(partition, outcome);
      // Commands that concern the whole ledger are replayed from partition 0 only, because the other partitions just
      // have copies.
      if (!this.replayAccountCommand(command, subject, outcome) && partition === 0)
        this.replayLedgerCommand(command, subject);
    }
  }

  private splitNoteOf(partition: number, id: TransferId): Buffer | undefined {
    const stored = this.old[partition]?.machine.reader.rounds.transaction(id).stored;
    return typeof stored === 'object' && stored.split ? Buffer.from(stored.split) : undefined;
  }

  private addTransfer(transfer: DecidedTransfer): void {
    if (this.currentTransactionMembers.push(transfer) < (transfer.command.group?.size ?? 1)) return;
    this.transfers.place(this.currentTransactionMembers);
    this.currentTransactionMembers = [];
  }

  private autoOpenAccount(name: string): void {
    const ledger = this.oldReader.account(name)?.ledger.code ?? '';
    this.ledger.flushQueue();
    add(this.ledger.partitionOf(name), { kind: 'open_account', name, ledger, ...DEFAULT_SETTINGS }, '');
  }

  private replayExpiry(partition: number, outcome: OutcomeRow): void {
    const hold = this.old[partition]?.machine.reader.hold(outcome.hold);
    if (hold) this.ledger.expire(this.nameOf(outcome.debitHandle), hold.transferId);
  }

  /** Replays a command that concerns an account or the labels of a transfer. Returns false for any other command. */
  private replayAccountCommand(command: Command, subject: string, outcome: OldOutcome): boolean {
    const { ledger } = this;
    ledger.flushQueue();
    // The locks allowed the command at the time, and a chart may now be replayed slightly earlier.
    const guard = command.guard?.key === undefined ? undefined : { key: command.guard.key };
    switch (command.kind) {
      case 'open_account':
        assertNotReserved(command.name);
        if (command.grant) assertStaysWithOwner(ledger, command.name, command.grant.owner);
        add(ledger.partitionOf(command.name), { ...command, guard }, subject);
        return true;
      case 'update_account': {
        const name =
          'name' in command.account ? command.account.name : this.nameOf(outcome.creditHandle || outcome.debitHandle);
        ledger.updateAccount(name, { ...command, guard }, subject);
        return true;
      }
      case 'label_transfer':
        if (command.origin === undefined) ledger.label(command, subject);
        return true;
      default:
        return false;
    }
  }

  private replayLedgerCommand(command: LedgerCommand, subject: string): void {
    const { partitions } = this.ledger;
    const first = this.ledger.at(0);
    switch (command.kind) {
      case 'create_ledger':
        this.ledgerCodes.add(command.code);
        for (const partition of partitions)
          add(partition, partition === first ? command : { ...command, timeZone: undefined }, subject);
        break;
      case 'set_dedup_age':
        for (const partition of partitions) add(partition, command, subject);
        break;
      case 'use_placement_keys':
        this.ledger.flush();
        if (this.oldReader.hasPlacementKeys()) this.ledger.usePlacementKeys();
        break;
      case 'set_chart':
      case 'close_period':
      case 'seal_period':
      case 'set_time_zone':
        this.accounting.replay(command, subject);
        break;
      case 'commit_positions': {
        if (this.webhooks.omitsConsumer(command)) break;
        const translatedCommand = this.translatePositions(command);
        if (translatedCommand.positions.length > 0) add(first, translatedCommand, subject);
        break;
      }
      case 'claim_id':
        // Claims are not replayed, because ids have other homes now; see new-claims.ts.
        break;
      case 'set_replication':
        // The setting is not replayed, because the new partitions start on all nodes and partition 0 has accounts.
        break;
      case 'place_group':
        // The new cluster places its own ledger partitions.
        if (command.group >= FIRST_STREAM_GROUP) add(first, command, subject);
        break;
      case 'create_webhook':
      case 'update_webhook':
      case 'delete_webhook':
      case 'report_webhook':
      case 'rotate_webhook_secret':
        this.webhooks.replay(command, subject);
        break;
      case 'update_consumer':
        // The consumer is missing so far if it has read only partitions that the new ledger does not have.
        add(first, { kind: 'commit_positions', consumer: command.consumer, stream: command.stream, positions: [] }, '');
        add(first, command, subject);
        break;
      case 'delete_consumer':
        if (!this.webhooks.omitsConsumer(command)) add(first, command, subject);
        break;
      case 'create_access_key':
      case 'revoke_access_key':
      case 'set_access_policy':
      case 'create_stream':
      case 'delete_stream':
        add(first, command, subject);
        break;
      default:
        // The new ledger has its own rounds, and the other commands are replayed where their accounts are.
        command.kind satisfies RoundCommand['kind'] | 'open_account' | 'update_account' | 'label_transfer';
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

function assertStaysWithOwner(ledger: NewLedger, grant: string, owner: string): void {
  if (ledger.partitionOf(grant) === ledger.partitionOf(owner)) return;
  const problem = `the grant "${grant}" and its owner "${owner}" would be in different partitions, but must be in one`;
  const advice =
    placementKeyOf(grant) === placementKeyOf(owner)
      ? 'Add --placement-keys, which places both by the key in their names'
      : 'Only a placement key in both names, as in "{c7}" and "{c7}:may", keeps them together. To divide this ' +
        'ledger, export it and import it under such names';
  throw new StartupError(`${problem}. ${advice}`, 1);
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
