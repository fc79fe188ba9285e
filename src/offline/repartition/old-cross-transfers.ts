/**
 * Turns the steps of the old ledger's cross-partition transfers back into whole transfers (see cross-transfer.ts). A
 * transfer is replayed at its commit point. At that point the payer's partition has already put the amount on hold, and
 * the payee has not spent it yet, so the transfer succeeds as a single step too.
 */
import { originKey } from '../../ledger/in-flight-copy';
import { encodeCommand } from '../../ledger/codecs/command-codec';
import {
  type Command,
  type CrossTransferCommand,
  type CrossTransferRequest,
  type StartCrossTransferCommand,
} from '../../ledger/commands/commands';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { roleOf } from '../../ledger/records/record-roles';
import { ResultCode } from '../../ledger/commands/result-codes';
import { TransferFlag } from '../../ledger/codecs/transfer-fields';
import { type LedgerReader } from '../../ledger/reader';
import { kindOf } from '../../ledger/tables/cross-transfer-table';
import { encodeValues, RecordType } from '../../log/chunk';
import { settlementOf } from '../../partitions/legacy/cross-transfer-steps';
import { type OldPartition, type OldRecord } from './old-partition';
import { type DecidedTransfer } from './transfer-placer';

interface UndecidedTransfer {
  readonly send?: OldRecord['send'];
  readonly transfer: CrossTransferRequest;
  readonly subject: string;
  /** Set under rules version 5, where a transfer has the time of its start. */
  readonly time?: number | undefined;
  /** False while the transfer waits for the payee's partition to accept it. */
  isAccepted: boolean;
  isReplayed: boolean;
  /** For a transfer of a multi-payer transaction, the outcome of its start record. */
  readonly started?: OutcomeRow | undefined;
}

/** The effects of one step that have to be replayed. */
export interface StepEffects {
  /** The name of an account that the step opened. Other records may use it before the transfer is replayed. */
  readonly opened?: string | undefined;
  readonly transfer?: DecidedTransfer | undefined;
}

export function isCrossTransferStep(command: Command): command is CrossTransferCommand {
  return roleOf(command.kind) === 'step';
}

export class OldCrossTransfers {
  private readonly undecided = new Map<string, UndecidedTransfer>();
  /**
   * The proposals that have no decision yet. Each maps to its transfer, or to undefined if the transfer has not
   * started.
   */
  private readonly proposals = new Map<string, UndecidedTransfer | undefined>();

  /** @param reader the combined view of the old partitions */
  constructor(
    private readonly partitions: readonly OldPartition[],
    private readonly reader: LedgerReader,
  ) {}

  /** Whether the earlier steps of this transfer have been replayed. Those steps are in other partitions. */
  isReady(partition: number, command: CrossTransferCommand, { result, replayed }: OutcomeRow): boolean {
    const proposal = command.kind === 'start_crossing' ? command.multiPayer?.proposal : undefined;
    if (proposal && !replayed) return this.hasStarted({ from: proposal.partition, start: proposal.start });
    if (replayed || result !== ResultCode.OK) return true;
    switch (command.kind) {
      case 'decide_crossing': {
        const key = originKey(partition, command.start);
        if (this.proposals.has(key)) return areRemainingAccepted(this.proposals, partition, command.start);
        const transfer = this.undecided.get(key);
        return (
          transfer === undefined ||
          (transfer.started ? transfer.isReplayed : areRemainingAccepted(this.undecided, partition, command.start))
        );
      }
      case 'reserve_crossing':
        return this.hasStarted(command);
      case 'settle_crossing':
      case 'resolve_crossing': {
        const transfer = this.undecided.get(originKey(command.from, command.start));
        // The two sides of a multi-payer transaction are settled at the same time, after its decision.
        const isDecided =
          transfer?.started !== undefined && (transfer.isReplayed || ('posts' in command && !command.posts));
        return this.hasStarted(command) && (transfer === undefined || isDecided);
      }
      default:
        return true;
    }
  }

  take(partition: number, command: CrossTransferCommand, record: OldRecord): StepEffects {
    const { outcome } = record;
    if (outcome.replayed) return {};
    if (command.kind === 'start_crossing') return this.takeStart(partition, command, record);
    if (command.kind === 'reserve_crossing' && outcome.result === ResultCode.OK) {
      const opened =
        outcome.openedCredit && command.time === undefined ? nameOf(command.transfer, 'credit') : undefined;
      const started = this.undecided.get(originKey(command.from, command.start));
      if (!started) return { opened };
      started.isAccepted = true;
      // Under older rules, a hold's timeout starts with its decision, so the hold is replayed only then.
      started.isReplayed = command.time !== undefined || (command.settles === true && !isPending(started.transfer));
      return { opened, transfer: started.isReplayed ? this.toDecidedTransfer(started, outcome) : undefined };
    }
    if (command.kind !== 'decide_crossing') return {};
    const key = originKey(partition, command.start);
    const [proposed, started] = [this.proposals.get(key), this.undecided.get(key)];
    this.proposals.delete(key);
    this.undecided.delete(key);
    // A transfer is replayed when its proposal is decided. That is the commit point, and these decisions are logged in
    // dependency order.
    if (proposed?.started && outcome.result === ResultCode.OK) {
      proposed.isReplayed = true;
      const amountMoved =
        isPending(proposed.transfer) || kindOf(proposed.transfer) === 'adjust' ? 0n : proposed.started.amount;
      return {
        transfer: this.toDecidedTransfer(proposed, { ...proposed.started, result: ResultCode.OK, amountMoved }),
      };
    }
    return started && !started.isReplayed ? { transfer: this.toDecidedTransfer(started, outcome) } : {};
  }

  private takeStart(
    partition: number,
    command: StartCrossTransferCommand,
    { outcome, subject: writer, send }: OldRecord,
  ): StepEffects {
    const { multiPayer, transfer } = command;
    const [key, proposal] = [originKey(partition, outcome.offset), multiPayer?.proposal];
    const hasStarted = outcome.result === ResultCode.TRANSFER_UNDER_WAY;
    // This record is only the proposal. The transfer starts with a second record in its payer's partition.
    if (multiPayer && !proposal) {
      if (hasStarted) this.proposals.set(key, undefined);
      return {};
    }
    const subject = proposal?.subject ?? writer;
    if (!hasStarted) return { transfer: this.toDecidedTransfer({ transfer, subject }, outcome) };
    // If a step puts nothing on hold, the step changes an existing hold. The payee has already accepted that hold. A
    // step that increases a local hold has checked the payee itself.
    const isAccepted = outcome.effect !== 'held' || command.isLocal === true;
    const time = command.isThreeStep ? outcome.timestamp : undefined;
    const undecided = { transfer, subject, time, send, isAccepted, isReplayed: false, started: proposal && outcome };
    this.undecided.set(key, undecided);
    if (proposal && this.proposals.has(originKey(proposal.partition, proposal.start)))
      this.proposals.set(originKey(proposal.partition, proposal.start), undecided);
    return { opened: outcome.openedDebit ? nameOf(transfer, 'debit') : undefined };
  }

  /** The number of transfers that have started, but have no decision yet. */
  get undecidedCount(): number {
    return this.undecided.size;
  }

  private hasStarted({ from, start }: { readonly from: number; readonly start: number }): boolean {
    return (this.partitions[from]?.nextOffset ?? Infinity) > start;
  }

  private toDecidedTransfer(
    { transfer, subject, send, time }: Pick<UndecidedTransfer, 'transfer' | 'subject' | 'send' | 'time'>,
    outcome: OutcomeRow,
  ): DecidedTransfer {
    const handleOf = (side: 'debit' | 'credit'): number => this.reader.account(nameOf(transfer, side))?.handle ?? 0;
    const handles = {
      debitHandle: outcome.debitHandle === 0 ? 0 : handleOf('debit'),
      creditHandle: handleOf('credit'),
    };
    // The refusals of a transaction are spread over several partitions, so each refusal is replayed on its own.
    const group = outcome.result === ResultCode.OK ? transfer.group : undefined;
    return {
      command: { ...transfer, group, inheritedLabels: undefined },
      subject,
      send,
      time,
      outcome: { ...outcome, ...handles },
    };
  }
}

/**
 * Runs `inspect` on the old state as it would be once every decision has reached the payee's partition. A backup can
 * end after a decision was made but before the decision reached that partition, for example just after a hold has
 * expired.
 */
export function withDecisionsSettled<T>(partitions: readonly OldPartition[], inspect: () => T): T {
  const settlements = partitions.flatMap(({ number: from, machine }) =>
    machine.reader.crossTransfers().flatMap((crossTransfer) => {
      const { start, to, decision } = crossTransfer;
      const command =
        decision && settlementOf(crossTransfer, { from, start, oldest: 0 }, decision.result === ResultCode.OK);
      return command ? [{ to, record: encodeCommand(command) }] : [];
    }),
  );
  const settleFrom = (number: number): T => {
    const partition = partitions[number];
    if (!partition) return inspect();
    return partition.machine.runDryRun(0, (apply) => {
      for (const { to, record } of settlements) if (to === number) apply(encodeValues(RecordType.Ledger, [record]));
      return settleFrom(number + 1);
    });
  };
  return settleFrom(0);
}

/**
 * Whether the payees have accepted this transfer and all later transfers of the same transaction. If so, the
 * transaction is replayed without interruption, because the decisions of its transfers follow each other.
 */
function areRemainingAccepted(
  transfers: ReadonlyMap<string, UndecidedTransfer | undefined>,
  partition: number,
  start: number,
): boolean {
  const currentTransfer = transfers.get(originKey(partition, start));
  const { index = 0, size = 1 } = currentTransfer?.transfer.group ?? {};
  // The first transfer of a transaction is decided only after all its transfers have been accepted. For a later
  // transfer, it is therefore enough to check that transfer alone.
  const count = index === 0 ? size : 1;
  return Array.from({ length: count }, (_, i) => transfers.get(originKey(partition, start + i))).every(
    (member) => member?.isAccepted,
  );
}

/** Returns the name of one of the accounts. A cross-partition transfer always gives both accounts by name. */
function nameOf(transfer: CrossTransferRequest, side: 'debit' | 'credit'): string {
  const account = transfer[side];
  return 'name' in account ? account.name : '';
}

function isPending(transfer: CrossTransferRequest): boolean {
  return transfer.kind === 'transfer' && (transfer.flags & TransferFlag.PENDING) !== 0;
}
