import { minorFromText } from '../../ledger/commands/amounts';
import { type AccountRef, type CrossTransferCommand, type CrossTransferRequest } from '../../ledger/commands/commands';
import { formatAccountRef, formatId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { freeInTransitName, inTransitAccountName } from '../../ledger/participant/in-transit-accounts';
import { temporaryHoldVersionSteps } from '../../ledger/rules/posting';
import { type AccountRows } from './account-rows';
import { type ChangedCrossTransfers } from './changed-cross-transfers';
import { type ChangedAccounts } from './changed-accounts';
import { type AccountCache } from './account-cache';
import { type CachedCrossTransfer, type CrossTransferCache } from './cross-transfer-cache';
import { type LedgerCache } from './ledger-cache';
import { type RecordContext } from './record-context';
import { type NewRows } from './table-rows';
import { type CrossTransferStep, type TransferRows } from './transfer-rows';

interface CrossTransferRowsDependencies {
  readonly rows: NewRows;
  readonly ledgers: LedgerCache;
  readonly accounts: AccountCache;
  readonly changedAccounts: ChangedAccounts;
  readonly accountRows: AccountRows;
  readonly transferRows: TransferRows;
  readonly cache: CrossTransferCache;
  readonly changed: ChangedCrossTransfers;
}

type CommandOf<Kind extends CrossTransferCommand['kind']> = Extract<CrossTransferCommand, { readonly kind: Kind }>;

/**
 * Writes the rows for cross-partition transfers (src/partitions describes the protocol). In the payer's partition, the
 * transfer's row comes from the record that decides the transfer. In the payee's partition, the row comes from the
 * record that settles the transfer. The other steps have no rows, and their temporary holds are in no balance. Under
 * rules version 3, those steps get rows of kind `crossing` and change the pending amounts, as an older release expects.
 */
export class CrossTransferRows {
  constructor(private readonly dependencies: CrossTransferRowsDependencies) {}

  /** @param subject the authenticated subject that wrote the record */
  add(command: CrossTransferCommand, outcome: OutcomeRow, context: RecordContext, subject: string): void {
    switch (command.kind) {
      case 'start_crossing':
        return this.start(command, outcome, context, subject);
      case 'reserve_crossing':
        return this.reserve(command, outcome, context, subject);
      case 'decide_crossing':
        return this.decide(command, outcome, context, subject);
      case 'settle_crossing':
        return this.settle(command, outcome, context, subject);
      case 'resolve_crossing':
        return this.resolve(command, outcome, context, subject);
      case 'check_crossing':
      case 'finish_crossings':
        return;
    }
  }

  /**
   * Handles the payer's first step. It is also the last one if the coordinator has decided the transfer, or if the
   * payer's side refuses it at once.
   */
  private start(
    command: CommandOf<'start_crossing'>,
    outcome: OutcomeRow,
    context: RecordContext,
    writer: string,
  ): void {
    const { from, multiPayer, to, transfer } = command;
    // A proposal for a multi-payer transaction has no row here. The transfer gets its row in its payer's partition.
    if (multiPayer && !multiPayer.proposal) return;
    const { changed, cache, ledgers, transferRows } = this.dependencies;
    const subject = multiPayer?.proposal?.subject ?? writer;
    this.ensureInTransitAccount(outcome.creditHandle, from, to, outcome.ledgerNumber, context);
    if (outcome.result !== ResultCode.TRANSFER_UNDER_WAY) {
      transferRows.transfer(transfer, outcome, context, { kind: 'own', remote: 'credit' });
      if (command.start !== undefined)
        this.addDecidedSide({ side: 'payer', from, start: command.start, transfer, subject }, to, outcome, context);
      return this.addCaller({ subject }, context, writer);
    }
    if (!outcome.isHiddenStep)
      transferRows.transfer(transfer, outcome, context, { kind: 'crossing', remote: 'credit' });
    const { code, scale } = ledgers.get(outcome.ledgerNumber);
    // A transfer that ends a hold has no amount in this outcome, so use the requested amount.
    const amount = outcome.amount > 0n ? outcome.amount : requestedAmount(transfer, scale);
    const crossTransfer = {
      side: 'payer',
      from,
      start: context.offset,
      transfer,
      amount,
      subject,
      ...this.hiddenFields(transfer.debit, outcome.debitHandle, outcome),
    } as const;
    const details = { to, id: formatId(transfer.id), ledger: code, scale };
    cache.add(crossTransfer);
    changed.begin(
      { ...crossTransfer, ...details },
      { status: 'trying', result: resultName(outcome.result), place: context },
    );
  }

  private reserve(
    command: CommandOf<'reserve_crossing'>,
    outcome: OutcomeRow,
    context: RecordContext,
    writer: string,
  ): void {
    const { amount, from, ledger, scale, settles = false, start, subject, to, transfer } = command;
    const { changed, cache, transferRows } = this.dependencies;
    this.ensureInTransitAccount(outcome.debitHandle, to, from, outcome.ledgerNumber, context);
    const result = resultName(outcome.result);
    const crossTransfer = {
      side: 'payee',
      from,
      start,
      transfer,
      amount,
      subject,
      ...this.hiddenFields(transfer.credit, outcome.creditHandle, outcome),
    } as const;
    const startedCrossTransfer = { ...crossTransfer, to, id: formatId(transfer.id), ledger, scale };
    // The transfer was cancelled before this step arrived.
    if (outcome.result === ResultCode.PENDING_TRANSFER_ALREADY_VOIDED) return;
    if (outcome.result === ResultCode.PENDING_TRANSFER_NOT_FOUND) return;
    if (outcome.result !== ResultCode.OK)
      return changed.begin(startedCrossTransfer, { status: 'refused', result, place: context });
    const kind = settles ? 'arrival' : 'crossing';
    if (!outcome.isHiddenStep) transferRows.transfer(transfer, outcome, context, { kind, remote: 'debit' });
    const state = { status: settles ? 'posted' : 'held', result, place: context } as const;
    changed.begin(startedCrossTransfer, state);
    if (!settles) return cache.add(crossTransfer);
    changed.end(crossTransfer, state);
    this.addCaller(crossTransfer, context, writer);
  }

  /** Returns what a side has to remember if its first step has no row. */
  private hiddenFields(
    account: AccountRef,
    handle: number,
    { isHiddenStep, ledgerNumber }: OutcomeRow,
  ): Pick<CachedCrossTransfer, 'isHidden' | 'newLimits'> {
    const { accountRows, accounts, ledgers } = this.dependencies;
    if (!isHiddenStep) return {};
    if (accounts.find(handle) !== undefined) return { isHidden: true };
    return {
      isHidden: true,
      newLimits: accountRows.defaultLimitsOf(formatAccountRef(account), ledgers.get(ledgerNumber)),
    };
  }

  private decide(
    { start, countsOnce }: CommandOf<'decide_crossing'>,
    outcome: OutcomeRow,
    context: RecordContext,
    writer: string,
  ): void {
    // There is no row if another leader has already finished the transfer, or if this record decides a proposal.
    if (outcome.creditHandle === 0) return;
    const { changed, cache } = this.dependencies;
    const crossTransfer = cache.end('payer', context.group, start);
    // Only under rules version 5 does a decision have the time of its start. This result then hands the request to the
    // coordinator, so the caller never sees it, and the history must not show a refusal.
    if (outcome.result === ResultCode.PARTITION_UNAVAILABLE && context.time !== context.batchTime)
      return changed.end(crossTransfer, { status: 'postponed', result: resultName(outcome.result), place: context });
    this.addLastStep(crossTransfer, outcome, context, { kind: 'own', remote: 'credit' });
    this.addCaller(crossTransfer, context, writer);
    const status = outcome.result === ResultCode.OK ? 'posted' : 'cancelled';
    const hiddenChanges = this.correctVersions(crossTransfer, outcome, countsOnce === true);
    changed.end(crossTransfer, { status, result: resultName(outcome.result), place: context, hiddenChanges });
  }

  private settle(
    command: CommandOf<'settle_crossing'>,
    outcome: OutcomeRow,
    context: RecordContext,
    writer: string,
  ): void {
    // The transfer was cancelled before any amount was reserved.
    if (outcome.effect === 'none' && outcome.hold === 0) return;
    const { changed, cache } = this.dependencies;
    const crossTransfer = cache.end('payee', command.from, command.start);
    if (command.posts || crossTransfer.isHidden !== true)
      this.addLastStep(crossTransfer, outcome, context, {
        kind: command.posts ? 'arrival' : 'crossing',
        remote: 'debit',
      });
    this.addCaller(crossTransfer, context, writer);
    const status = command.posts ? 'posted' : 'cancelled';
    const hiddenChanges = this.correctVersions(crossTransfer, outcome, command.countsOnce === true);
    changed.end(crossTransfer, { status, result: resultName(outcome.result), place: context, hiddenChanges });
  }

  /** Adds the row of the step that ends a side. */
  private addLastStep(
    side: CachedCrossTransfer,
    outcome: OutcomeRow,
    context: RecordContext,
    step: CrossTransferStep,
  ): void {
    const { transferRows } = this.dependencies;
    const { transfer, isHidden, newLimits } = side;
    if (isHidden === true)
      transferRows.transfer(transfer, asSingleStep(side, outcome), context, { ...step, newLimits });
    else transferRows.transfer(transfer, outcome, context, { ...step, ...retainedAmount(side, outcome) });
  }

  /**
   * Makes the versions of a side's accounts equal to those in the state, once its temporary hold has ended. The rows
   * count that hold unless the side is hidden, and the state counts it unless `countsOnce` is set; see
   * `Posting.hideTemporaryHold`. The two disagree only for a transfer that was in flight while the rules were switched.
   * @returns the number of changes that were taken back, which is negative if changes were added
   */
  private correctVersions(
    { isHidden = false }: CachedCrossTransfer,
    { effect, hold, debitHandle, creditHandle }: OutcomeRow,
    countsOnce: boolean,
  ): number {
    const { accounts, changedAccounts } = this.dependencies;
    if (hold !== 0 || effect === 'none' || isHidden === countsOnce) return 0;
    const steps = temporaryHoldVersionSteps(effect === 'posted') * (countsOnce ? 1 : -1);
    for (const account of [accounts.find(debitHandle), accounts.find(creditHandle)]) {
      if (account === undefined) continue;
      changedAccounts.touch(account);
      account.version -= steps;
    }
    return steps;
  }

  /** Handles the step that ends a hold in the payee's partition after the hold has ended in the payer's partition. */
  private resolve(
    command: CommandOf<'resolve_crossing'>,
    outcome: OutcomeRow,
    context: RecordContext,
    writer: string,
  ): void {
    const { from, start, subject, transfer } = command;
    const { transferRows } = this.dependencies;
    if (transfer === undefined) return transferRows.addExpiry(outcome, context, 'arrival_expiry');
    const crossTransfer = { side: 'payee', from, start, transfer, subject } as const;
    transferRows.transfer(transfer, outcome, context, { kind: 'arrival', remote: 'debit' });
    this.addCaller(crossTransfer, context, writer);
    this.addDecidedSide(crossTransfer, context.group, outcome, context);
  }

  /** Adds a side that one record both starts and ends. */
  private addDecidedSide(
    side: Omit<CachedCrossTransfer, 'amount'>,
    to: number,
    outcome: OutcomeRow,
    context: RecordContext,
  ): void {
    const { changed, ledgers } = this.dependencies;
    const { code, scale } = ledgers.get(outcome.ledgerNumber);
    const isOk = outcome.result === ResultCode.OK;
    const amount = isOk ? outcome.amount : requestedAmount(side.transfer, scale);
    const crossTransfer = { ...side, amount, to, id: formatId(side.transfer.id), ledger: code, scale };
    const state = {
      status: isOk ? 'posted' : 'cancelled',
      result: resultName(outcome.result),
      place: context,
    } as const;
    changed.begin(crossTransfer, state);
    changed.end(crossTransfer, state);
  }

  /**
   * Adds an in-transit account on first use. No outcome flag says that the account was opened. However, the account is
   * always opened by the first record whose outcome refers to the account.
   */
  private ensureInTransitAccount(
    handle: number,
    localPartition: number,
    remotePartition: number,
    ledgerNumber: number,
    context: RecordContext,
  ): void {
    const { accountRows, accounts, ledgers } = this.dependencies;
    if (handle === 0 || accounts.find(handle) !== undefined) return;
    const ledger = ledgers.get(ledgerNumber);
    accountRows.addInTransitAccount(
      freeInTransitName(inTransitAccountName(localPartition, remotePartition, ledger.code), (name) =>
        accounts.inTransitNames.has(name),
      ),
      handle,
      ledger,
      context,
    );
  }

  /**
   * Attributes the record to the subject that requested the transfer, since a node wrote the record on that subject's
   * behalf.
   */
  private addCaller(
    { subject }: Pick<CachedCrossTransfer, 'subject'>,
    { group, offset }: RecordContext,
    writer: string,
  ): void {
    if (subject === '' || writer !== '') return;
    const { callers } = this.dependencies.rows;
    callers.row();
    callers.int4(group);
    callers.int8(offset);
    callers.int8(offset);
    callers.text(subject);
  }
}

/** Converts the outcome of a side's last step to the outcome that the transfer would have without a temporary hold. */
function asSingleStep(side: CachedCrossTransfer, outcome: OutcomeRow): OutcomeRow {
  const { amountKeptOnHold } = retainedAmount(side, outcome);
  if (amountKeptOnHold !== undefined) return { ...outcome, effect: 'held', amount: amountKeptOnHold };
  if (outcome.hold !== 0) return outcome;
  const withoutHold = { ...outcome, effect: 'none', amount: outcome.amountMoved } as const;
  // As with one partition, a transfer that fails only because of its transaction is in no account's list.
  const isLinkedFailure = outcome.result === ResultCode.LINKED_TRANSFER_FAILED;
  return isLinkedFailure ? { ...withoutHold, debitHandle: 0, creditHandle: 0, ledgerNumber: 0 } : withoutHold;
}

/**
 * Returns the amount that a pending transfer keeps on hold. The outcome omits this amount, because this step moves
 * nothing.
 */
function retainedAmount(
  { amount }: CachedCrossTransfer,
  { effect, hold, result }: OutcomeRow,
): Pick<CrossTransferStep, 'amountKeptOnHold'> {
  return result === ResultCode.OK && effect === 'none' && hold !== 0 ? { amountKeptOnHold: amount } : {};
}

/**
 * Returns the requested amount in minor units. Returns 0 if the transfer inherits its amount from the transfer that it
 * refers to.
 */
function requestedAmount({ amount }: CrossTransferRequest, scale: number): bigint {
  if (amount === undefined) return 0n;
  const parsed = 'minor' in amount ? amount : minorFromText(amount.text, scale, 'half_up');
  return 'minor' in parsed ? parsed.minor : 0n;
}
