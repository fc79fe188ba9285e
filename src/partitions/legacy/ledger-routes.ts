/** Decides which partition of the ledger executes each command. */
import {
  type AccountRef,
  type Command,
  type LabelTransferCommand,
  type OpenAccountCommand,
  type ReferringCommand,
  type StartCrossTransferCommand,
  type TransferCommand,
  type UpdateAccountCommand,
} from '../../ledger/commands/commands';
import { withParties } from '../../ledger/codecs/command-codec';
import { unitSize } from '../../ledger/commands/definitions';
import { MAX_CROSS_TRANSFERS_PER_TRANSACTION } from '../../ledger/commands/round-commands';
import { areWithinLimits, hasLabels, inheritedLabelsOf } from '../../ledger/labels/labels';
import { kindOf } from '../../ledger/tables/cross-transfer-table';
import { mapKeyOf, type TransferId } from '../../ledger/commands/identifiers';
import { ResultCode, type ResultInfo, resultInfo, VALIDATION_ERRORS } from '../../ledger/commands/result-codes';

import { localHandle, isReservedName, globalHandle, partitionOfHandle } from '../../placement/account-placement';
import { type TransferView, type AccountView } from '../../ledger/reader';
import { type Parties } from '../direct-routes';
import { type PartitionedReader } from '../ledger-reader';
import { type SplitCommand, type SplitRequest } from '../../ledger/splits/split';
import { nameOf } from './reservations';
import { needsDeferredConditions, withDeferredConditions } from './condition-routes';
import { routeSplit } from './split-routes';
import {
  type AnyTransfer,
  localDigestOf,
  needsProposals,
  proposalsOf,
  withDigest,
  withoutInheritedLabels,
} from './transaction-routes';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { PARTITION_GUARANTEES_VERSION } from '../../ledger/commands/versions';

export interface Route {
  readonly partition: number;
  /** The command with partition-local handles. */
  readonly command: Command;
  /** Set on every record of a split: the request that the split's first record carries. */
  readonly split?: SplitRequest;
  /**
   * Set on the first record of a transaction that could be a retry which this route cannot recognize. The first attempt
   * may have taken another route, or spelled its transfers differently.
   */
  readonly hasAlternative?: boolean;
}

type Start = StartCrossTransferCommand;

/**
 * The transfer that a command refers to. This is either a stored transfer or an earlier transfer in the same
 * transaction.
 */
interface ReferencedTransfer extends Pick<
  TransferView,
  'result' | 'kind' | 'moved' | 'debitAccount' | 'creditAccount' | 'labels' | 'crossTransfer'
> {
  /** Set if the transfer is not stored yet. `moved` then only tells whether the transfer moves any money. */
  readonly isOwn?: true;
}

export type Routed = Route | ResultInfo;

/** A handle that matches no account in any partition. */
const NO_SUCH_ACCOUNT: AccountRef = { handle: globalHandle(0xffff, 1) };
const ANOTHER_MISSING_ACCOUNT: AccountRef = { handle: globalHandle(0xffff, 2) };

export function isRoute(routed: Routed): routed is Route {
  return 'partition' in routed;
}

export class LedgerRoutes {
  /**
   * The partition of each transfer routed so far, keyed by id, because later commands may refer to those transfers. The
   * value is undefined for a cross-partition transfer.
   */
  private readonly routedPartitions = new Map<string, number | undefined>();
  /**
   * Caches account lookups, which are repeated often. Because of this cache, a router must be discarded when the state
   * changes.
   */
  private readonly accounts = new Map<string | number, AccountView>();
  /**
   * The accounts that earlier commands of this call may open. Such an account must not be treated as missing just
   * because this node does not have it yet.
   */
  private readonly possibleOpeners = new Map<string, TransferCommand | OpenAccountCommand>();

  /**
   * Creates a router for the current state.
   * @param knownOwner returns the partition that has used an id, if the caller knows more than this node's replicas
   * @param takesAlternative whether a transaction was not recognized as a retry on its usual route
   */
  constructor(
    private readonly count: number,
    private readonly reader: PartitionedReader,
    private readonly knownOwner?: (id: TransferId, isTransaction: boolean) => number | undefined,
    private readonly takesAlternative?: (transaction: TransferId) => boolean,
  ) {}

  /** Whether this node must catch up before it can route the commands. */
  needsCatchUp(commands: readonly Command[]): boolean {
    return this.count > 1 && commands.some((command) => this.mayBeStaleFor(command));
  }

  private mayBeStaleFor(command: Command): boolean {
    if (command.kind === 'refer') {
      const isMissing = (ref: AccountRef | undefined): boolean => ref !== undefined && !this.accountOf(ref);
      const [partition] = this.reader.partitionsWith(command.to);
      if (partition === undefined || isMissing(command.debit) || isMissing(command.credit)) return true;
      const mayCredit = command.action === 'reverse' || command.action === 'adjust';
      const other = mayCredit ? this.reader.transferIn(partition, command.to) : undefined;
      return other !== undefined && this.hasClosedPayee(command, other);
    }
    if (command.kind !== 'transfer') return false;
    const isUnknownHandle = (ref: AccountRef): boolean => 'handle' in ref && this.nameOf(ref) === undefined;
    if (isUnknownHandle(command.debit) || isUnknownHandle(command.credit)) return true;
    return (
      this.partitionOf(command.debit) !== this.partitionOf(command.credit) && this.payeeRefusal(command) !== undefined
    );
  }

  /** Whether a reversal or an adjustment of `other` would credit a closed account. */
  private hasClosedPayee({ action }: ReferringCommand, other: ReferencedTransfer): boolean {
    return this.accountOf({ name: action === 'reverse' ? other.debitAccount : other.creditAccount })?.closed === true;
  }

  isUsedIn(id: TransferId, isTransaction: boolean, partition: number): boolean {
    return (
      this.knownOwner?.(id, isTransaction) === partition || this.reader.isKnownAsUsed(partition, id, isTransaction)
    );
  }

  /**
   * Returns a partition that has used the id. Returns undefined if no partition has used the id, or if one of the
   * `expected` partitions has used it.
   */
  otherOwner(id: TransferId, isTransaction: boolean, ...expected: readonly number[]): number | undefined {
    for (let partition = 0; partition < this.count; partition++) {
      if (expected.includes(partition) || !this.isUsedIn(id, isTransaction, partition)) continue;
      return expected.some((own) => this.isUsedIn(id, isTransaction, own)) ? undefined : partition;
    }
    return undefined;
  }

  /**
   * If a partition other than the expected partition has already used the command's id, routes the command there. That
   * partition then compares the command with the original transfer, as for any retry.
   */
  private routeToIdOwner(
    command: TransferCommand | ReferringCommand,
    ...expected: readonly number[]
  ): { readonly partition: number; readonly command: AnyTransfer } | undefined {
    const partition = this.otherOwner(command.id, false, ...expected);
    if (partition === undefined) return undefined;
    const byName = (ref: AccountRef): AccountRef => {
      const name = this.nameOf(ref);
      return name === undefined ? toLocalRef(partition, ref) : { name };
    };
    const { debit, credit } = command;
    const named = { ...command, ...(debit && { debit: byName(debit) }), ...(credit && { credit: byName(credit) }) };
    return { partition, command: withDistinctAccounts(named) };
  }

  /**
   * Predicts whether a payee in another partition will refuse the transfer, based on this node's copy of the payee's
   * account. Returns the result code of the refusal.
   */
  payeeRefusal({ debit, credit, ledger, group }: Parties): ResultCode | undefined {
    const payee = this.accountOf(credit);
    // A provisional account may cease to exist, so only its own partition can tell the result.
    if (payee?.isProvisional || (ledger === '' && this.accountOf(debit)?.isProvisional)) return undefined;
    const payeeLedger = this.ledgerOf(credit, group);
    if (payeeLedger === undefined) {
      const opener = 'name' in credit ? this.possibleOpeners.get(credit.name) : undefined;
      // An earlier command may open the payee. A transfer that names its ledger can still be checked below, because the
      // ledger's settings say whether transfers may open that account.
      const isEarlierTransfer = opener?.kind === 'transfer' && !isSameTransaction(opener.group, group);
      if (opener?.kind === 'open_account' || (isEarlierTransfer && ledger === '')) return undefined;
      return this.opensByTransfer(ledger, credit) ? undefined : ResultCode.CREDIT_ACCOUNT_NOT_FOUND;
    }
    const expectedLedger = ledger === '' ? (this.ledgerOf(debit, group) ?? payeeLedger) : ledger;
    if (payeeLedger !== expectedLedger) return ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
    return payee?.closed === true ? ResultCode.CREDIT_ACCOUNT_CLOSED : undefined;
  }

  /**
   * Returns the ledger code of an account. The account must either exist or be used by an earlier transfer of the
   * transaction. In the second case, the earlier transfer either opens the account or makes the transaction fail.
   */
  private ledgerOf(ref: AccountRef, group: Parties['group']): string | undefined {
    const code = this.accountOf(ref)?.ledger.code;
    const opener = code === undefined && group && 'name' in ref ? this.possibleOpeners.get(ref.name) : undefined;
    if (opener?.kind !== 'transfer' || !opener.group || !isSameTransaction(opener.group, group)) return code;
    return opener.group.index < (group?.index ?? 0) ? opener.ledger : undefined;
  }

  /** Whether the account has a maximum balance, or would get one if a transfer opened it in this ledger. */
  private hasMaximum(ref: AccountRef, ledger: string): boolean {
    const account = this.accountOf(ref);
    if (account) return account.maxBalance !== undefined;
    const defaults = this.reader.books(ledger).chart?.entryOf(nameOf(ref)) ?? this.reader.ledger(ledger);
    return defaults?.defaultMaxBalance !== undefined;
  }

  /**
   * Whether a transfer would open this missing account automatically. If not, the payer's partition chooses the result
   * code from its own chart of accounts.
   */
  private opensByTransfer(code: string, account: AccountRef): boolean {
    const { chart } = this.reader.books(code);
    const entry = 'name' in account ? chart?.entryOf(account.name) : undefined;
    return entry ? entry.autoOpen : chart?.strict !== true && this.reader.ledger(code)?.autoOpen === true;
  }

  /** Whether the partition understands the fields that rules version 4 has added to `start_crossing`. */
  private hasNewRules(partition: number): boolean {
    return this.reader.inFlightIn(partition).supportsClaims;
  }

  /** Routes each command. A command that a partitioned ledger can't execute gets a refusal instead of a route. */
  routesOf(commands: readonly Command[]): readonly Routed[] {
    if (this.count === 1) return commands.map((command) => ({ partition: 0, command }));
    if (commands.length === 1) return this.routeUnit(commands);
    const routes: Routed[] = [];
    while (routes.length < commands.length) {
      const unit = commands.slice(routes.length, routes.length + Math.max(1, unitSize(commands[routes.length])));
      for (const route of this.routeUnit(unit)) routes.push(route);
    }
    return routes;
  }

  /**
   * Routes commands that must be executed together.
   * @param unit a single command, or all commands of a transaction or a split
   */
  private routeUnit(unit: readonly Command[]): readonly Routed[] {
    const [first] = unit;
    if (first?.kind === 'split' && first.request) return this.split(unit as readonly SplitCommand[], first.request);
    const [transfers, isTransaction] = [unit as readonly AnyTransfer[], unitSize(first) > 0];
    const routes = isTransaction ? this.routeTransaction(transfers, false) : unit.map((one) => this.routeOf(one));
    const defersConditions = routes.every(isRoute) && needsDeferredConditions(routes, this.reader);
    const id = isTransaction ? transfers[0]?.group?.id : undefined;
    if (id && this.takesAlternative?.(id) === true) return this.routeRetry(transfers, id, defersConditions);
    return defersConditions ? this.routeWithDeferredConditions(transfers) : routes;
  }

  /**
   * Returns the alternative route of a transaction whose id is in use. Such a transaction is only compared with the
   * first attempt, so its conditions are dropped. They may be the reason why it took another route than that attempt.
   */
  private routeRetry(commands: readonly AnyTransfer[], id: TransferId, defersConditions: boolean): readonly Routed[] {
    for (const command of commands) this.routedPartitions.delete(mapKeyOf(command.id));
    const stored = defersConditions ? this.reader.transactionById(id, NO_PARTS) : undefined;
    // A proposal is not always recognized as the retry of a local or refused transaction.
    const takesUsualRoute =
      stored && (stored.result !== ResultCode.OK || stored.members.every(({ transfer }) => !transfer.crossTransfer));
    const plain = commands.map((command) => ({ ...command, conditions: undefined }));
    return this.routeTransaction(plain, takesUsualRoute !== true);
  }

  /** Even a transfer within one partition takes the steps of a cross-partition transfer if a condition is deferred. */
  private routeWithDeferredConditions(commands: readonly AnyTransfer[]): readonly Routed[] {
    for (const { id } of commands) this.routedPartitions.set(mapKeyOf(id), undefined);
    const id = commands[0]?.group?.id;
    const routes: readonly Routed[] = id
      ? this.routeAcrossPartitions(commands, id, false, true)
      : this.startsOf(commands).starts.map((start) => ({
          partition: start.from,
          command: withoutInheritedLabels(start),
        }));
    return routes.map((route) =>
      isRoute(route) && route.command.kind === 'start_crossing'
        ? { ...route, command: withDeferredConditions(route.command, this.reader) }
        : route,
    );
  }

  private split(records: readonly SplitCommand[], original: SplitRequest): readonly Routed[] {
    const routed = routeSplit(original, this.reader);
    if (!('partition' in routed)) return records.map(() => routed);
    const { partition, request } = routed;
    const isUsedElsewhere = (id: TransferId, isTransaction: boolean): boolean =>
      this.otherOwner(id, isTransaction, partition) !== undefined;
    if (isUsedElsewhere(request.id, true) || records.some(({ id }) => isUsedElsewhere(id, false))) {
      return records.map(() => resultInfo(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS));
    }
    return records.map((record, i) => ({
      partition,
      command: i === 0 ? { ...record, request } : record,
      split: request,
    }));
  }

  /**
   * Routes a label change to the payer's partition. If `origin` is set, routes the change to the payee's partition
   * instead, because that partition has its own copy of the transfer.
   */
  private routeLabel(command: LabelTransferCommand): Route {
    const [payer = 0] = this.reader.partitionsWith(command.id);
    const payee = command.origin && this.reader.transferIn(payer, command.id)?.crossTransfer?.partition;
    return { partition: payee ?? payer, command };
  }

  private routeOf(command: Command): Routed {
    switch (command.kind) {
      case 'create_ledger':
      case 'set_chart':
      case 'close_period':
      case 'seal_period':
        return { partition: 0, command };
      case 'open_account':
        this.possibleOpeners.set(command.name, command);
        return isReservedName(command.name)
          ? VALIDATION_ERRORS.account_name_invalid
          : { partition: this.reader.partitionOf(command.name), command };
      case 'update_account':
        return this.routeUpdate(command);
      case 'transfer': {
        const route = this.transfer(command);
        this.recordPossibleOpenings(command);
        return route;
      }
      case 'refer':
        return this.routeReferring(command);
      case 'label_transfer':
        return this.routeLabel(command);
      default:
        throw new Error(`A command of the kind ${command.kind} has no partition.`);
    }
  }

  /** Records the accounts that this transfer may open. Only a transfer that names its ledger can open accounts. */
  private recordPossibleOpenings(command: TransferCommand): void {
    const { debit, credit, ledger } = command;
    if (ledger === '') return;
    for (const ref of [debit, credit])
      if ('name' in ref && !this.possibleOpeners.has(ref.name)) this.possibleOpeners.set(ref.name, command);
  }

  private routeUpdate(command: UpdateAccountCommand): Routed {
    const { account } = command;
    if (this.isReserved(account)) return VALIDATION_ERRORS.account_name_invalid;
    const partition = this.partitionOf(account);
    return { partition, command: { ...command, account: toLocalRef(partition, account) } };
  }

  private transfer(command: TransferCommand): Routed {
    const { debit, credit } = command;
    // Callers must not use in-transit accounts. If an in-transit account is given by handle, return the same result as
    // the account's own partition would.
    const { DEBIT_ACCOUNT_CLOSED, CREDIT_ACCOUNT_CLOSED } = ResultCode;
    if (this.isReserved(debit))
      return 'name' in debit ? VALIDATION_ERRORS.debit_account_invalid : resultInfo(DEBIT_ACCOUNT_CLOSED);
    if (this.isReserved(credit))
      return 'name' in credit ? VALIDATION_ERRORS.credit_account_invalid : resultInfo(CREDIT_ACCOUNT_CLOSED);
    const [partition, payee] = [this.partitionOf(debit), this.partitionOf(credit)];
    const retry = this.routeToIdOwner(command, partition);
    if (retry) return retry;
    const crosses = partition !== payee;
    this.routedPartitions.set(mapKeyOf(command.id), crosses ? undefined : partition);
    if (!crosses) {
      if ('name' in debit && 'name' in credit) return { partition, command };
      return {
        partition,
        command: withDistinctAccounts({
          ...command,
          debit: toLocalRef(partition, debit),
          credit: toLocalRef(partition, credit),
        }),
      };
    }
    return { partition, command: this.toCrossTransfer(command, partition, payee) };
  }

  /**
   * Builds a cross-partition transfer, which needs both accounts by name. If an account does not exist, returns a plain
   * transfer, so that the payer's partition reports the missing account.
   */
  private toCrossTransfer(transfer: TransferCommand, from: number, to: number): Start | TransferCommand {
    const [debit, credit] = [this.nameOf(transfer.debit), this.nameOf(transfer.credit)];
    if (debit === undefined || credit === undefined) {
      return withDistinctAccounts({
        ...transfer,
        debit: toLocalRef(from, transfer.debit),
        credit: credit === undefined ? NO_SUCH_ACCOUNT : { name: credit },
      });
    }
    const payeeRefusal = this.hasNewRules(from) ? this.payeeRefusal(transfer) : undefined;
    const hasNames = 'name' in transfer.debit && 'name' in transfer.credit;
    const named = hasNames ? transfer : { ...transfer, debit: { name: debit }, credit: { name: credit } };
    const command = { kind: 'start_crossing', transfer: named, from, to } as const;

    // A transfer from a missing payer is refused. If it names no ledger, the refusal is stored under the payee's ledger.
    const lacksLedger = transfer.ledger === '' && this.hasNewRules(from) && !this.accountOf(transfer.debit);
    if (lacksLedger) return { payeeRefusal, payeeLedger: this.accountOf(transfer.credit)?.ledger.number, ...command };
    return payeeRefusal === undefined ? command : { payeeRefusal, ...command };
  }

  /** Routes a post, void or reversal according to the transfer that it refers to. */
  private routeReferring(command: ReferringCommand): Routed {
    const { debit, credit, to } = command;
    const id = mapKeyOf(to);
    const stored = this.partitionsOf(command);
    const isNew = stored.length === 0 && this.routedPartitions.has(id);
    const known = isNew ? [this.routedPartitions.get(id)] : stored;
    if (known.length > 1) return VALIDATION_ERRORS.id_ambiguous;
    // If no partition has the transfer, any partition can report that it was not found.
    const payer = payerOf(command);
    const partition = known.length > 0 ? known[0] : payer === undefined ? 0 : this.partitionOf(payer);
    if (partition === undefined) return VALIDATION_ERRORS.partitions_must_be_same;
    const other = isNew ? undefined : this.reader.transferIn(partition, to);

    const from = payerPartitionOf(command, partition, other);
    const reportingPartition = this.partitionReportingMissing(command);
    const retry = this.routeToIdOwner(command, reportingPartition ?? from);
    if (retry) return retry;
    if (reportingPartition !== undefined) {
      const refusal = this.startForMissingReference(command, reportingPartition);
      const needsLedger = refusal.payeeLedger !== undefined && this.hasNewRules(reportingPartition);
      return needsLedger
        ? { partition: reportingPartition, command: refusal }
        : localRoute(reportingPartition, command);
    }
    const crosses = isReferable(command, other) && other.crossTransfer !== undefined;
    if (!crosses && [debit, credit].every((ref) => !ref || this.partitionOf(ref) === partition)) {
      this.routedPartitions.set(mapKeyOf(command.id), partition);
      return localRoute(partition, command);
    }
    const start = this.startOfReference(command, partition, other);
    if (start.isLocal === true && !this.hasNewRules(from))
      return this.routeToIdOwner(command) ?? resultInfo(this.mismatchOf(command, other));
    this.routedPartitions.set(mapKeyOf(command.id), undefined);
    return { partition: from, command: start };
  }

  /** If the command names an account that does not exist, returns a partition that will report the missing account. */
  private partitionReportingMissing({ debit, credit, group }: ReferringCommand): number | undefined {
    const givenAccounts = [debit, credit].filter((ref) => ref !== undefined);
    const isMissing = (ref: AccountRef): boolean => !this.accountOf(ref) && !this.mayBeOpenedBefore(ref, group);
    return givenAccounts[0] && givenAccounts.some(isMissing) ? this.partitionOf(givenAccounts[0]) : undefined;
  }

  /**
   * Whether an earlier command may open the account. A transaction is routed in two passes, so the known openers can
   * include later transfers of the same transaction, which do not count.
   */
  private mayBeOpenedBefore(ref: AccountRef, group: Parties['group']): boolean {
    const opener = 'name' in ref ? this.possibleOpeners.get(ref.name) : undefined;
    if (opener?.kind !== 'transfer' || !isSameTransaction(opener.group, group)) return opener !== undefined;
    return (opener.group?.index ?? 0) < (group?.index ?? 0);
  }

  /**
   * Builds the step that reports a missing account. If the payer does not exist, the ledger can be determined only from
   * the payee's account.
   */
  private startForMissingReference(command: ReferringCommand, partition: number): Start {
    const { debit, credit } = command;
    const start = localStart(partition, localRoute(partition, command).command);
    const payeeLedger = debit && credit && !this.accountOf(debit) ? this.accountOf(credit)?.ledger.number : undefined;
    if (payeeLedger === undefined || command.ledger !== '') return start;
    return { payeeRefusal: ResultCode.DEBIT_ACCOUNT_NOT_FOUND, payeeLedger, ...start };
  }

  /**
   * Returns the refusal for a command that does not match the referenced transfer `other`. Either `other` cannot be
   * posted, voided or reversed, or the command names different accounts.
   */
  private mismatchOf(
    { action, debit, credit, ledger }: ReferringCommand,
    other: ReferencedTransfer | undefined,
  ): ResultCode {
    const ledgers = [debit, credit].flatMap((ref) => (ref && this.accountOf(ref)?.ledger.code) ?? []);
    if (ledger !== '') ledgers.push(ledger);
    if (new Set(ledgers).size > 1 || (ledger !== '' && !this.reader.ledger(ledger)))
      return ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
    if (action === 'reverse') {
      if (!other) return ResultCode.REVERSED_TRANSFER_NOT_FOUND;
      return other.moved === 0n
        ? ResultCode.REVERSED_TRANSFER_NOT_POSTED
        : ResultCode.REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS;
    }
    if (other?.result !== ResultCode.OK) return ResultCode.PENDING_TRANSFER_NOT_FOUND;
    return other.kind === 'pending'
      ? ResultCode.PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS
      : ResultCode.PENDING_TRANSFER_NOT_PENDING;
  }

  /**
   * Returns the partitions in which payers have used the referenced id. If there are several such partitions, the
   * command's accounts are used to narrow the list.
   */
  private partitionsOf(command: ReferringCommand): readonly number[] {
    const known = this.reader.partitionsWith(command.to);
    if (known.length < 2) return known;
    const named = known.filter((partition) => {
      const other = this.reader.transferIn(partition, command.to);
      return other !== undefined && this.namesPartiesOf(command, other);
    });
    return named.length === 0 ? known : named;
  }

  private namesPartiesOf(command: ReferringCommand, { debitAccount, creditAccount }: ReferencedTransfer): boolean {
    const isReversal = command.action === 'reverse';
    const [debit, credit] = isReversal ? [creditAccount, debitAccount] : [debitAccount, creditAccount];
    const matches = (ref: AccountRef | undefined, name: string): boolean =>
      ref === undefined || this.nameOf(ref) === name;
    return matches(command.debit, debit) && matches(command.credit, credit);
  }

  /**
   * Builds the first step of a post, void or reversal. A post or void starts in the same partition as the pending
   * transfer. A reversal starts in the partition of the original payee, who now pays. Omitted fields are filled in from
   * the referenced transfer, because the target partition may not be able to look up that transfer by id.
   * @param partition the partition of the referenced transfer's payer
   */
  private startOfReference(command: ReferringCommand, partition: number, other: ReferencedTransfer | undefined): Start {
    const from = payerPartitionOf(command, partition, other);
    if (!isReferable(command, other) || !this.namesPartiesOf(command, other))
      return { payeeRefusal: this.mismatchOf(command, other), ...localStart(from, localRoute(from, command).command) };
    const [payer, payee] = [{ name: other.debitAccount }, { name: other.creditAccount }];
    const { crossTransfer } = other;
    const mayCredit = command.action === 'reverse' || command.action === 'adjust';
    const isClosed = mayCredit && this.hasClosedPayee(command, other) && this.hasNewRules(from);
    const refusal = isClosed && { payeeRefusal: ResultCode.CREDIT_ACCOUNT_CLOSED };
    if (command.action !== 'reverse') {
      const transfer = { ...command, debit: payer, credit: payee };
      if (!crossTransfer) return localStart(from, transfer);
      // The partition that decides a transaction cannot look up the hold's start offset, so the record has to include
      // that offset.
      const reversed = command.group && crossTransfer.start;
      return { kind: 'start_crossing', transfer, from, to: crossTransfer.partition, reversed, ...refusal };
    }
    const amount = command.amount ?? (other.isOwn ? undefined : { minor: other.moved });
    return {
      kind: 'start_crossing',
      transfer: { ...command, debit: payee, credit: payer, amount },
      from,
      to: partition,
      reversed: crossTransfer?.start ?? 0,
      ...refusal,
    };
  }

  /**
   * Routes a transaction. If it involves more than one partition, all of its transfers use the cross-partition
   * protocol.
   * @param isRetry whether the transaction is only to be compared with the one that has used its id
   */
  private routeTransaction(commands: readonly AnyTransfer[], isRetry: boolean): readonly Routed[] {
    const id = commands[0]?.group?.id as TransferId;
    const routes = commands.map((command) => this.routeOf(command));
    // Ignore `partitions_must_be_same`. Here that refusal only means that the transfer refers to an earlier transfer in
    // the same transaction.
    const firstRefusedIndex = routes.findIndex(
      (route) => !isRoute(route) && route !== VALIDATION_ERRORS.partitions_must_be_same,
    );
    if (firstRefusedIndex >= 0)
      return refuseTransaction(routes, firstRefusedIndex, routes[firstRefusedIndex] as ResultInfo);
    const [first] = routes;
    const staysInPartition = (partition: number) => (route: Routed) =>
      isRoute(route) && route.partition === partition && route.command.kind !== 'start_crossing';
    if (
      isRetry ||
      isComputed(commands) ||
      !first ||
      !isRoute(first) ||
      !routes.every(staysInPartition(first.partition))
    )
      return this.routeAcrossPartitions(commands, id, isRetry);
    if (this.otherOwner(id, true, first.partition) !== undefined) return refuseAsDifferent(commands);
    // The first attempt may have crossed partitions, because of a referenced transfer or a condition.
    return this.hasNewRules(first.partition) ? routes.with(0, { hasAlternative: true, ...first }) : routes;
  }

  private routeAcrossPartitions(
    commands: readonly AnyTransfer[],
    id: TransferId,
    isRetry: boolean,
    defersConditions = false,
  ): readonly Routed[] {
    const isOrdered = this.reader.rulesVersion() >= PARTITION_GUARANTEES_VERSION;
    const { partitions_must_be_same: unsupported } = VALIDATION_ERRORS;
    if (commands.length > MAX_CROSS_TRANSFERS_PER_TRANSACTION)
      return isRetry ? refuseAsDifferent(commands) : refuseTransaction(commands, 0, unsupported);
    const { starts, firstPayer } = this.startsOf(commands);
    const payers = starts.map(({ from }) => from);
    if (this.otherOwner(id, true, firstPayer, ...payers) !== undefined) return refuseAsDifferent(commands);
    const at = isOrdered
      ? -1
      : starts.findIndex(({ transfer, isLocal }) => isLocal === true || kindOf(transfer) !== 'plain');
    if (at >= 0) return isRetry ? refuseAsDifferent(commands) : refuseTransaction(commands, at, unsupported);
    const isMultiPayer = isOrdered
      ? isRetry ||
        defersConditions ||
        isComputed(commands) ||
        needsProposals(starts, ({ credit, ledger }) => this.hasMaximum(credit, ledger))
      : payers.some((partition) => partition !== firstPayer);
    const retry = isRetry ? { isRetry, transactionDigest: localDigestOf(commands) } : {};
    const records = isMultiPayer
      ? proposalsOf(starts, commands, { isOrdered, ...retry, ...(isComputed(commands) && { isComputed: true }) })
      : isOrdered
        ? withDigest(starts)
        : starts;
    const partition = isMultiPayer ? firstPayer : (payers[0] as number);
    return records.map((command, i) => ({ partition, command, ...(i === 0 && { hasAlternative: isOrdered }) }));
  }

  /** Builds the first step of each transfer of a transaction. */
  private startsOf(commands: readonly AnyTransfer[]): { starts: readonly Start[]; firstPayer: number } {
    const earlier = new Map<string, Start>();
    const starts = commands.map((command) => {
      const start = command.kind === 'refer' ? this.startOfMember(command, earlier) : this.startOfTransfer(command);
      const duplicate = earlier.get(mapKeyOf(command.id));
      if (!duplicate) earlier.set(mapKeyOf(command.id), start);
      // The partition that has already used the id compares this transfer with the original.
      const retry = this.routeToIdOwner(command, start.from);
      if (retry) return localStart(retry.partition, retry.command);
      const repeatsEarlier = duplicate !== undefined && !this.isUsedIn(command.id, false, start.from);
      return repeatsEarlier ? localStart(duplicate.from, start.transfer) : start;
    });
    const [first] = earlier.values();
    return { starts, firstPayer: first?.from ?? 0 };
  }

  private startOfTransfer(command: TransferCommand): Start {
    const from = this.partitionOf(command.debit);
    const start = this.toCrossTransfer(command, from, this.partitionOf(command.credit));
    return start.kind === 'transfer' ? localStart(from, start) : start;
  }

  /** @param earlier the earlier transfers of the transaction, by id */
  private startOfMember(command: ReferringCommand, earlier: ReadonlyMap<string, Start>): Start {
    const reportingPartition = this.partitionReportingMissing(command);
    if (reportingPartition !== undefined) return this.startForMissingReference(command, reportingPartition);
    const [stored] = this.partitionsOf(command);
    const own = stored === undefined ? earlier.get(mapKeyOf(command.to)) : undefined;
    const payer = payerOf(command);
    const partition = stored ?? own?.from ?? (payer === undefined ? 0 : this.partitionOf(payer));
    const other = own ? ownReference(own) : this.reader.transferIn(partition, command.to);
    const start = this.startOfReference(command, partition, other);
    // The payee's partition gets the transfer as it was proposed, so the proposal has to contain the inherited labels.
    const inheritedLabels = inheritedLabelsOf(other?.labels ?? {}, command.labels ?? {});
    if (!hasLabels(inheritedLabels) || (start.isLocal === true && start.payeeRefusal !== undefined)) return start;
    if (areWithinLimits({ ...inheritedLabels, ...command.labels }))
      return { ...start, transfer: { ...start.transfer, inheritedLabels } };
    return own ? { payeeRefusal: ResultCode.LABELS_TOO_LARGE, ...localStart(start.from, start.transfer) } : start;
  }

  accountOf(ref: AccountRef): AccountView | undefined {
    const key = 'name' in ref ? ref.name : ref.handle;
    const known = this.accounts.get(key);
    if (known) return known;
    const account = typeof key === 'string' ? this.reader.account(key) : this.reader.accountByHandle(key);
    if (account) this.accounts.set(key, account);
    return account;
  }

  private isReserved(ref: AccountRef): boolean {
    return isReservedName(this.nameOf(ref) ?? '');
  }

  private partitionOf(ref: AccountRef): number {
    if ('name' in ref) return this.reader.partitionOf(ref.name);
    const partition = partitionOfHandle(ref.handle);
    return partition < this.count ? partition : 0;
  }

  private nameOf(ref: AccountRef): string | undefined {
    return 'name' in ref ? ref.name : this.accountOf(ref)?.name;
  }
}

function localStart(partition: number, command: AnyTransfer): Start {
  return { kind: 'start_crossing', transfer: withParties(command), from: partition, to: partition, isLocal: true };
}

function localRoute(partition: number, command: ReferringCommand): Route & { readonly command: ReferringCommand } {
  const toLocal = (ref: AccountRef | undefined): AccountRef | undefined => ref && toLocalRef(partition, ref);
  return {
    partition,
    command: withDistinctAccounts({ ...command, debit: toLocal(command.debit), credit: toLocal(command.credit) }),
  };
}

/** Whether the referenced transfer `other` is of a kind that the command can post, void or reverse. */
function isReferable({ action }: ReferringCommand, other: ReferencedTransfer | undefined): other is ReferencedTransfer {
  return other?.result === ResultCode.OK && (action === 'reverse' ? other.moved > 0n : other.kind === 'pending');
}

/** @param partition the partition of the referenced transfer's payer */
function payerPartitionOf(command: ReferringCommand, partition: number, other: ReferencedTransfer | undefined): number {
  const isReversal = command.action === 'reverse' && isReferable(command, other);
  return isReversal ? (other.crossTransfer?.partition ?? partition) : partition;
}

/**
 * Describes an earlier transfer of the transaction. Returns undefined if that transfer lacks an account, because such a
 * transfer will fail.
 */
function ownReference({ transfer, to }: Start): ReferencedTransfer | undefined {
  const [kind, debitAccount, creditAccount] = [kindOf(transfer), nameOf(transfer.debit), nameOf(transfer.credit)];
  if (debitAccount === '' || creditAccount === '') return undefined;
  return {
    result: ResultCode.OK,
    kind,
    moved: kind === 'pending' || kind === 'void' || kind === 'adjust' ? 0n : 1n,
    debitAccount,
    creditAccount,
    labels: { ...transfer.inheritedLabels, ...transfer.labels },
    crossTransfer: { partition: to, start: 0 },
    isOwn: true,
  };
}

function isSameTransaction(a: Parties['group'], b: Parties['group']): boolean {
  return a !== undefined && b !== undefined && mapKeyOf(a.id) === mapKeyOf(b.id);
}

function refuseAsDifferent(commands: readonly Command[]): readonly ResultInfo[] {
  return commands.map(() => resultInfo(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS));
}

/**
 * Returns the payer of the referenced transfer, as the command gives it. If the command omits that account, returns the
 * payee of the referenced transfer instead.
 */
function payerOf({ action, debit, credit }: ReferringCommand): AccountRef | undefined {
  return action === 'reverse' ? (credit ?? debit) : (debit ?? credit);
}

/** Whether the commands are a transaction whose amounts a node has computed; see `TransactionPosition.isComputed`. */
export function isComputed([first]: readonly Command[]): boolean {
  return (first?.kind === 'transfer' || first?.kind === 'refer') && first.group?.isComputed === true;
}

function refuseTransaction(members: readonly unknown[], at: number, refusal: ResultInfo): readonly ResultInfo[] {
  return members.map((_, i) => (i === at ? refusal : resultInfo(ResultCode.LINKED_TRANSFER_FAILED)));
}

/** Converts an account reference to its partition-local form. */
function toLocalRef(partition: number, ref: AccountRef): AccountRef {
  if ('name' in ref) return ref;
  return partitionOfHandle(ref.handle) === partition ? { handle: localHandle(ref.handle) } : NO_SUCH_ACCOUNT;
}

/** Keeps two accounts that the partition does not have from looking like one account that pays itself. */
function withDistinctAccounts<T extends AnyTransfer>(command: T): T {
  const areBothMissing = command.debit === NO_SUCH_ACCOUNT && command.credit === NO_SUCH_ACCOUNT;
  return areBothMissing ? { ...command, credit: ANOTHER_MISSING_ACCOUNT } : command;
}
