/** Decides which partition of the ledger executes each command. */
import {
  type AccountRef,
  type Command,
  type CrossTransferRequest,
  type LabelTransferCommand,
  type ReferringCommand,
  type StartCrossTransferCommand,
  type TransferCommand,
  type UpdateAccountCommand,
} from '../ledger/commands/commands';
import { formatId, mapKeyOf, type TransferId } from '../ledger/commands/identifiers';
import { ResultCode, type ResultInfo, resultInfo, VALIDATION_ERRORS } from '../ledger/commands/result-codes';
import { TransferFlag } from '../ledger/commands/transfer-fields';
import { MAX_CROSS_TRANSFERS_PER_TRANSACTION } from '../ledger/rules/cross-transfer-validity';
import { transactionDigest } from '../ledger/commands/transaction-digest';
import { localHandle, isReservedName, globalHandle, partitionOfHandle } from './account-placement';
import { type CrossTransferLocation, type TransferView, type AccountView } from '../ledger/reader';
import { type PartitionedReader } from './ledger-reader';
import { type SplitCommand, type SplitRequest } from '../ledger/splits/split';
import { PARTITION_GUARANTEES_VERSION } from '../ledger/tables/tables';
import { nameOf } from './cross/reservations';
import { conditionRefusal, routeSplit } from './split-routes';

export interface Route {
  readonly partition: number;
  /** The command with partition-local handles. */
  readonly command: Command;
  /** Set on every record of a split: the request that the split's first record carries. */
  readonly split?: SplitRequest;
  /**
   * Set if the transaction has two possible routes, with and without proposals. The choice depends on the limits of its
   * accounts.
   */
  readonly hasAlternative?: boolean;
}

/** The route of a transfer, before it is checked against the rest of its transaction. */
interface TransferRoute extends Route {
  readonly payee: number;
}

/** The accounts of a transfer, and its ledger if it names one. */
export type Parties = Pick<TransferCommand, 'debit' | 'credit' | 'ledger'>;

export type Routed = Route | ResultInfo;

/** A handle that matches no account in any partition. */
const NO_SUCH_ACCOUNT: AccountRef = { handle: globalHandle(0xffff, 1) };

export function isRoute(routed: Routed): routed is Route {
  return 'partition' in routed;
}

export class LedgerRoutes {
  /**
   * The partition of each transfer routed so far, by id, because later commands may refer to it. The value is undefined
   * for a cross-partition transfer.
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
  private readonly mayBeOpened = new Map<string, Command['kind']>();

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
      return (
        this.reader.partitionsWith(command.to).length === 0 || isMissing(command.debit) || isMissing(command.credit)
      );
    }
    if (command.kind !== 'transfer') return false;
    const isUnknownHandle = (ref: AccountRef): boolean => 'handle' in ref && this.nameOf(ref) === undefined;
    if (isUnknownHandle(command.debit) || isUnknownHandle(command.credit)) return true;
    return (
      this.partitionOf(command.debit) !== this.partitionOf(command.credit) && this.payeeRefusal(command) !== undefined
    );
  }

  isUsedIn(id: TransferId, isTransaction: boolean, partition: number): boolean {
    return (
      this.knownOwner?.(id, isTransaction) === partition || this.reader.isKnownAsUsed(partition, id, isTransaction)
    );
  }

  /**
   * Returns a partition that has used the id. Returns undefined if none has, or if one of the `expected` partitions
   * has.
   */
  otherOwner(id: TransferId, isTransaction: boolean, ...expected: readonly number[]): number | undefined {
    for (let partition = 0; partition < this.count; partition++) {
      if (expected.includes(partition) || !this.isUsedIn(id, isTransaction, partition)) continue;
      return expected.some((own) => this.isUsedIn(id, isTransaction, own)) ? undefined : partition;
    }
    return undefined;
  }

  /**
   * Routes the command to the partition that has already used its id, if that is not the expected partition. That
   * partition compares it with the original transfer, as it does for any retry.
   */
  private toIdOwner(
    command: TransferCommand | ReferringCommand,
    ...expected: readonly number[]
  ): TransferRoute | undefined {
    const partition = this.otherOwner(command.id, false, ...expected);
    if (partition === undefined) return undefined;
    const byName = (ref: AccountRef): AccountRef => {
      const name = this.nameOf(ref);
      return name === undefined ? toLocalRef(partition, ref) : { name };
    };
    const { debit, credit } = command;
    const named = { ...command, ...(debit && { debit: byName(debit) }), ...(credit && { credit: byName(credit) }) };
    return { partition, payee: credit ? this.partitionOf(credit) : partition, command: named };
  }

  /**
   * Predicts whether the payee, which is in another partition, will refuse the transfer, based on this node's copy of
   * that account. Returns the result code of the refusal.
   */
  payeeRefusal({ debit, credit, ledger }: Parties): ResultCode | undefined {
    const payee = this.accountOf(credit);
    const opener = !payee && 'name' in credit ? this.mayBeOpened.get(credit.name) : undefined;
    // An earlier command may open the payee. A transfer that names its ledger can still be checked below, because the
    // ledger's settings say whether transfers may open that account.
    if (opener === 'open_account' || (opener !== undefined && ledger === '')) return undefined;
    if (!payee) return this.opensByTransfer(ledger, credit) ? undefined : ResultCode.CREDIT_ACCOUNT_NOT_FOUND;
    const expected = ledger === '' ? (this.accountOf(debit) ?? payee).ledger.code : ledger;
    if (payee.ledger.code !== expected) return ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
    return payee.closed ? ResultCode.CREDIT_ACCOUNT_CLOSED : undefined;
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
    const commandRoutes = unit.map((command) => this.routeOf(command));
    const routes = unitSize(first) > 0 ? this.routeTransaction(commandRoutes) : commandRoutes;
    const refusal = routes.every(isRoute) ? conditionRefusal(routes, this.reader) : undefined;
    return refusal === undefined ? routes : refuseTransaction(routes, 0, refusal);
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
   * Routes a label change. It goes to the payer's partition, or, if `origin` is set, to the payee's partition, which
   * has its own copy of the transfer.
   */
  private label(command: LabelTransferCommand): Route {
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
        this.mayBeOpened.set(command.name, command.kind);
        return isReservedName(command.name)
          ? VALIDATION_ERRORS.account_name_invalid
          : { partition: this.reader.partitionOf(command.name), command };
      case 'update_account':
        return this.update(command);
      case 'transfer': {
        const route = this.transfer(command);
        this.recordPossibleOpenings(command);
        return route;
      }
      case 'refer':
        return this.refer(command);
      case 'label_transfer':
        return this.label(command);
      default:
        throw new Error(`A command of the kind ${command.kind} has no partition.`);
    }
  }

  /** Records the accounts that this transfer may open. Only a transfer that names its ledger can open accounts. */
  private recordPossibleOpenings({ debit, credit, ledger, kind }: TransferCommand): void {
    if (ledger === '') return;
    for (const ref of [debit, credit])
      if ('name' in ref && !this.mayBeOpened.has(ref.name)) this.mayBeOpened.set(ref.name, kind);
  }

  private update(command: UpdateAccountCommand): Routed {
    const { account } = command;
    if (this.isReserved(account)) return VALIDATION_ERRORS.account_name_invalid;
    const partition = this.partitionOf(account);
    return { partition, command: { ...command, account: toLocalRef(partition, account) } };
  }

  private transfer(command: TransferCommand): Routed {
    const { debit, credit } = command;
    // Callers must not use in-transit accounts. If one is given by handle, return the same result as the account's own
    // partition would.
    const { DEBIT_ACCOUNT_CLOSED, CREDIT_ACCOUNT_CLOSED } = ResultCode;
    if (this.isReserved(debit))
      return 'name' in debit ? VALIDATION_ERRORS.debit_account_invalid : resultInfo(DEBIT_ACCOUNT_CLOSED);
    if (this.isReserved(credit))
      return 'name' in credit ? VALIDATION_ERRORS.credit_account_invalid : resultInfo(CREDIT_ACCOUNT_CLOSED);
    const [partition, payee] = [this.partitionOf(debit), this.partitionOf(credit)];
    const retry = this.toIdOwner(command, partition);
    if (retry) return retry;
    const crosses = partition !== payee;
    this.routedPartitions.set(mapKeyOf(command.id), crosses ? undefined : partition);
    if (!crosses) {
      if ('name' in debit && 'name' in credit) return { partition, payee, command } as TransferRoute;
      return {
        partition,
        payee,
        command: { ...command, debit: toLocalRef(partition, debit), credit: toLocalRef(partition, credit) },
      } as TransferRoute;
    }
    return { partition, payee, command: this.toCrossTransfer(command, partition, payee) } as TransferRoute;
  }

  /**
   * Builds a cross-partition transfer, which needs both accounts by name. If one does not exist, returns a plain
   * transfer, so that the payer's partition reports the missing account.
   */
  private toCrossTransfer(transfer: TransferCommand, from: number, to: number): Command {
    const [debit, credit] = [this.nameOf(transfer.debit), this.nameOf(transfer.credit)];
    if (debit === undefined || credit === undefined) {
      return {
        ...transfer,
        debit: toLocalRef(from, transfer.debit),
        credit: credit === undefined ? NO_SUCH_ACCOUNT : { name: credit },
      };
    }
    const payeeRefusal = this.hasNewRules(from) ? this.payeeRefusal(transfer) : undefined;
    const hasNames = 'name' in transfer.debit && 'name' in transfer.credit;
    const named = hasNames ? transfer : { ...transfer, debit: { name: debit }, credit: { name: credit } };
    const command = { kind: 'start_crossing', transfer: named, from, to } as const;
    return payeeRefusal === undefined ? command : { payeeRefusal, ...command };
  }

  /** Routes a post, void or reversal according to the transfer that it refers to. */
  private refer(command: ReferringCommand): Routed {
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
    // If the referenced transfer cannot be posted, voided or reversed, its payer's partition reports the error.
    const isReversal = command.action === 'reverse';
    const isReferable = other?.result === ResultCode.OK && (isReversal ? other.moved > 0n : other.kind === 'pending');
    const crossTransferInfo = isReferable ? other.crossTransfer : undefined;
    const target = isReversal ? (crossTransferInfo?.partition ?? partition) : partition;
    const missing = this.partitionReportingMissing(command);
    const retry = this.toIdOwner(command, missing ?? target);
    if (retry) return retry;
    if (missing !== undefined) return localRoute(missing, command);
    if (other && crossTransferInfo) return this.referToCrossTransfer(command, partition, other, crossTransferInfo);
    if ([debit, credit].some((ref) => ref && this.partitionOf(ref) !== partition)) {
      return this.toIdOwner(command) ?? resultInfo(this.mismatchOf(command, other));
    }
    this.routedPartitions.set(mapKeyOf(command.id), partition);
    return localRoute(partition, command);
  }

  /**
   * If the command names an account that does not exist, returns a partition that will refuse the command for that
   * reason.
   */
  private partitionReportingMissing({ debit, credit }: ReferringCommand): number | undefined {
    const givenAccounts = [debit, credit].filter((ref) => ref !== undefined);
    const isMissing = (ref: AccountRef): boolean =>
      !this.accountOf(ref) && !('name' in ref && this.mayBeOpened.has(ref.name));
    return givenAccounts[0] && givenAccounts.some(isMissing) ? this.partitionOf(givenAccounts[0]) : undefined;
  }

  /** Returns the refusal for a command whose accounts differ from those of the transfer that it refers to. */
  private mismatchOf({ action, debit, credit, to }: ReferringCommand, other: TransferView | undefined): ResultCode {
    const [debitLedger, creditLedger] = [debit, credit].map((ref) => ref && this.accountOf(ref)?.ledger.number);
    if (debitLedger && creditLedger && debitLedger !== creditLedger)
      return ResultCode.ACCOUNTS_MUST_HAVE_THE_SAME_LEDGER;
    const exists = other !== undefined || this.routedPartitions.has(mapKeyOf(to));
    if (action === 'reverse') {
      if (!exists) return ResultCode.REVERSED_TRANSFER_NOT_FOUND;
      return other?.moved === 0n
        ? ResultCode.REVERSED_TRANSFER_NOT_POSTED
        : ResultCode.REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS;
    }
    if (!exists || (other && other.result !== ResultCode.OK)) return ResultCode.PENDING_TRANSFER_NOT_FOUND;
    return other && other.kind !== 'pending'
      ? ResultCode.PENDING_TRANSFER_NOT_PENDING
      : ResultCode.PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS;
  }

  /**
   * Returns the partitions in which payers have used the referenced id. If there are several, the accounts in the
   * command narrow them down.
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

  private namesPartiesOf(command: ReferringCommand, { debitAccount, creditAccount }: TransferView): boolean {
    const isReversal = command.action === 'reverse';
    const [debit, credit] = isReversal ? [creditAccount, debitAccount] : [debitAccount, creditAccount];
    const matches = (ref: AccountRef | undefined, name: string): boolean =>
      ref === undefined || this.nameOf(ref) === name;
    return matches(command.debit, debit) && matches(command.credit, credit);
  }

  /**
   * Routes a command that refers to a cross-partition transfer. A post or void starts where the pending transfer did; a
   * reversal starts at the payee, who now pays. Omitted fields are filled in from the original transfer, because the
   * target partition may not be able to look it up by id.
   */
  private referToCrossTransfer(
    command: ReferringCommand,
    partition: number,
    other: TransferView,
    { partition: payee, start }: CrossTransferLocation,
  ): Routed {
    const isReversal = command.action === 'reverse';
    if (!this.namesPartiesOf(command, other)) {
      return this.toIdOwner(command) ?? resultInfo(this.mismatchOf(command, other));
    }
    const [payer, payeeName] = [{ name: other.debitAccount }, { name: other.creditAccount }];
    const [from, to] = isReversal ? [payee, partition] : [partition, payee];
    const parties = isReversal ? { debit: payeeName, credit: payer } : { debit: payer, credit: payeeName };
    const amount = command.amount ?? (isReversal ? { minor: other.moved } : undefined);
    this.routedPartitions.set(mapKeyOf(command.id), undefined);
    const transfer = { ...command, ...parties, amount };
    return {
      partition: from,
      command: { kind: 'start_crossing', transfer, from, to, ...(isReversal && { reversed: start }) },
    };
  }

  /**
   * Routes a transaction. If it involves more than one partition, all of its transfers use the cross-partition
   * protocol.
   */
  private routeTransaction(routes: readonly Routed[]): readonly Routed[] {
    const firstRefused = routes.findIndex((route) => !isRoute(route));
    if (firstRefused >= 0) return refuseTransaction(routes, firstRefused, routes[firstRefused] as ResultInfo);
    const [first, ...laterRoutes] = routes as readonly [Route, ...Route[]];
    const payers = [first, ...laterRoutes].map(({ partition }) => partition);
    const id = transactionIdOf(first.command);
    if (id && this.otherOwner(id, true, ...payers) !== undefined)
      return routes.map(() => resultInfo(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS));
    const hasCrossTransfer = routes.some((route) => isRoute(route) && route.command.kind === 'start_crossing');
    const hasOtherPayers = laterRoutes.some(({ partition }) => partition !== first.partition);
    if (!hasCrossTransfer && !hasOtherPayers) return routes;
    if (routes.length > MAX_CROSS_TRANSFERS_PER_TRANSACTION)
      return refuseTransaction(routes, 0, VALIDATION_ERRORS.partitions_must_be_same);
    const linked = (routes as readonly TransferRoute[]).map((route) => this.linked(route));
    const steps = linked.map(({ command }) => (command.kind === 'start_crossing' ? stepOf(command.transfer) : 'local'));
    const isOrdered = this.reader.rulesVersion() >= PARTITION_GUARANTEES_VERSION;
    const endsHolds = steps[0] === 'post' || steps[0] === 'void';
    const hasAlternative = isOrdered && !hasOtherPayers && !endsHolds && routes.length > 1;
    const isMultiPayer = hasAlternative ? this.usesProposals(id, linked) : hasOtherPayers;
    const allowed = allowedSteps(steps[0], isMultiPayer, this.hasNewRules(first.partition));
    const firstUnsupported = steps.findIndex((step) => !allowed.includes(step));
    if (firstUnsupported >= 0)
      return refuseTransaction(routes, firstUnsupported, VALIDATION_ERRORS.partitions_must_be_same);
    const ids = linked.map(({ command }) => (command.kind === 'start_crossing' ? formatId(command.transfer.id) : ''));
    const firstDuplicate = ids.length === new Set(ids).size ? -1 : ids.findIndex((id, i) => ids.indexOf(id) < i);
    if (firstDuplicate >= 0) return refuseTransaction(routes, firstDuplicate, resultInfo(ResultCode.EXISTS));
    if (!isMultiPayer && !this.hasNewRules(first.partition)) return linked;
    const starts = isMultiPayer ? proposals(first.partition, linked, isOrdered) : withDigest(linked);
    return hasAlternative ? starts.map((route) => ({ hasAlternative, ...route })) : starts;
  }

  /**
   * Whether a transaction whose payers are all in one partition takes the steps of a multi-payer transaction. Those
   * steps cost more, but check payers and payees in the order of the transfers. That matters if an account both pays
   * and is paid, or if a payee's maximum may refuse a transfer before a later payer does.
   */
  private usesProposals(id: TransferId | undefined, routes: readonly Route[]): boolean {
    const transfers = routes.flatMap(({ command }) => (command.kind === 'start_crossing' ? command.transfer : []));
    const payers = new Set(transfers.map(({ debit }) => nameOf(debit)));
    const dependsOnOrder =
      transfers.some(({ credit }) => payers.has(nameOf(credit))) ||
      transfers.slice(0, -1).some(({ credit }) => this.accountOf(credit)?.maxBalance !== undefined);
    // A retry is recognized only on the route of its first attempt, which was chosen when the limits may have been
    // different.
    const mayBeRetry =
      id && this.takesAlternative?.(id) && this.reader.inFlightIn(routes[0]?.partition ?? 0).isUsed(id, true);
    return mayBeRetry ? !dependsOnOrder : dependsOnOrder;
  }

  private linked(route: TransferRoute): Route {
    const { command, partition, payee } = route;
    if (command.kind === 'refer' && command.action === 'reverse')
      return this.linkedReversal(partition, command) ?? route;
    if (command.kind !== 'transfer') return route;
    const toGlobalRef = (ref: AccountRef): AccountRef =>
      'name' in ref ? ref : { handle: globalHandle(partition, ref.handle) };
    const transfer = { ...command, debit: toGlobalRef(command.debit), credit: toGlobalRef(command.credit) };
    return { partition, command: this.toCrossTransfer(transfer, partition, payee) };
  }

  /** Routes the reversal of a transfer within one partition, in a transaction that spans several. */
  private linkedReversal(partition: number, command: ReferringCommand): Route | undefined {
    const other = this.reader.transferIn(partition, command.to);
    if (other?.result !== ResultCode.OK || other.moved === 0n || other.crossTransfer) return undefined;
    const route = this.referToCrossTransfer(command, partition, other, { partition, start: 0 });
    return isRoute(route) ? route : undefined;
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

/** Routes a multi-payer transaction to the first payer's partition, which decides it. */
function proposals(partition: number, starts: readonly Route[], isOrdered: boolean): readonly Route[] {
  const commands = starts.map(({ command }) => command as StartCrossTransferCommand);
  const multiPayer = { digest: transactionDigest(commands.map(({ transfer }) => transfer)) };
  return commands.map((command) => ({ partition, command: { multiPayer, isOrdered, ...command } }));
}

function withDigest(starts: readonly Route[]): readonly Route[] {
  const digest = transactionDigest(starts.map(({ command }) => (command as StartCrossTransferCommand).transfer));
  return starts.map(({ partition, command }) => ({ partition, command: { ...command, transactionDigest: digest } }));
}

function transactionIdOf(command: Command): TransferId | undefined {
  const transfer = command.kind === 'start_crossing' ? command.transfer : command;
  return transfer.kind === 'transfer' || transfer.kind === 'refer' ? transfer.group?.id : undefined;
}

function localRoute(partition: number, command: ReferringCommand): Route {
  const toLocal = (ref: AccountRef | undefined): AccountRef | undefined => ref && toLocalRef(partition, ref);
  return { partition, command: { ...command, debit: toLocal(command.debit), credit: toLocal(command.credit) } };
}

function stepOf(transfer: CrossTransferRequest): string {
  if (transfer.kind === 'refer') return transfer.action;
  return (transfer.flags & TransferFlag.PENDING) === 0 ? 'plain' : 'pending';
}

/**
 * Returns the steps that a cross-partition transaction may contain. Posts and voids need no reservation by the payee,
 * so they could not fail together with the other steps.
 */
function allowedSteps(first: string | undefined, isMultiPayer: boolean, hasNewRules: boolean): readonly string[] {
  if (!hasNewRules) return ['plain'];
  return !isMultiPayer && (first === 'post' || first === 'void') ? ['post', 'void'] : ['plain', 'pending', 'reverse'];
}

/**
 * Returns the account, as given in the command, that paid in the referenced transfer. Falls back to the account that
 * was paid.
 */
function payerOf({ action, debit, credit }: ReferringCommand): AccountRef | undefined {
  return action === 'reverse' ? (credit ?? debit) : (debit ?? credit);
}

/** Returns the size of the transaction or split that starts with this command, or 0 if the command starts none. */
export function unitSize(command: Command | undefined): number {
  if (command?.kind === 'split') return command.index === 0 ? command.size : 0;
  if (command?.kind !== 'transfer' && command?.kind !== 'refer') return 0;
  return command.group?.index === 0 ? command.group.size : 0;
}

function refuseTransaction(routes: readonly Routed[], at: number, refusal: ResultInfo): readonly ResultInfo[] {
  return routes.map((_, i) => (i === at ? refusal : resultInfo(ResultCode.LINKED_TRANSFER_FAILED)));
}

/** Converts an account reference to its partition-local form. */
function toLocalRef(partition: number, ref: AccountRef): AccountRef {
  if ('name' in ref) return ref;
  return partitionOfHandle(ref.handle) === partition ? { handle: localHandle(ref.handle) } : NO_SUCH_ACCOUNT;
}
