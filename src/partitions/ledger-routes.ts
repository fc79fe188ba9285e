/** A command and the partition that it is routed to. */
import {
  type AccountRef,
  type Command,
  type CrossingTransfer,
  type ReferringCommand,
  type StartCrossingCommand,
  type TransferCommand,
  type UpdateAccountCommand,
} from '../ledger/commands/commands';
import { formatId } from '../ledger/commands/identifiers';
import { ResultCode, type ResultInfo, resultInfo, SHAPE_ERRORS } from '../ledger/commands/result-codes';
import { TransferFlag } from '../ledger/commands/transfer-fields';
import { MOST_LINKED_CROSSINGS } from '../ledger/rules/crossing-rules';
import { groupDigest } from './group-digest';
import { innerHandle, isReservedName, outerHandle, partitionOfAccount, partitionOfHandle } from './ledger-places';
import { type TransferPlace, type TransferView } from '../ledger/reader';
import { type PartitionedReader } from './ledger-reader';
import { firstDifference } from './taken-id';

export interface Route {
  readonly partition: number;
  /** The command with partition-local handles. */
  readonly command: Command;
}

/** The route of a transfer, before it is checked against the rest of its transaction. */
interface TransferRoute extends Route {
  readonly payee: number;
}

type Routed = Route | ResultInfo;

/** A handle that matches no account in any partition. */
const NOBODY: AccountRef = { handle: outerHandle(0xffff, 1) };

export function isRoute(routed: Routed): routed is Route {
  return 'partition' in routed;
}

export class LedgerRoutes {
  /**
   * The partition of each transfer routed so far, by id, because later commands may refer to it. The value is undefined
   * for a cross-partition transfer.
   */
  private readonly before = new Map<string, number | undefined>();

  constructor(
    private readonly count: number,
    private readonly reader: PartitionedReader,
  ) {}

  /** Whether this node must catch up before it can route the command. */
  isUnknown(command: Command): boolean {
    if (command.kind === 'refer') return this.reader.partitionsWith(command.to).length === 0;
    if (command.kind !== 'transfer') return false;
    const isStranger = (ref: AccountRef): boolean => 'handle' in ref && this.nameOf(ref) === undefined;
    return (
      isStranger(command.debit) || isStranger(command.credit) || this.isTaken(command, this.partitionOf(command.debit))
    );
  }

  /**
   * Whether the id is used only by payers in other partitions. Concurrent uses of an id in two partitions are not
   * detected.
   */
  private isTaken({ id }: TransferCommand | ReferringCommand, partition: number): boolean {
    const known = this.reader.partitionsWith(id);
    return known.length > 0 && !known.includes(partition);
  }

  /** Returns the conflict result for a command that can't be a retry, or undefined if no other transfer has its id. */
  private differs(command: TransferCommand | ReferringCommand): ResultInfo | undefined {
    const [partition] = this.reader.partitionsWith(command.id);
    const first = partition === undefined ? undefined : this.reader.transferIn(partition, command.id);
    return first && resultInfo(firstDifference(command, first, (account) => this.nameOf(account)));
  }

  /** Routes each command. A command that a partitioned ledger can't execute gets a refusal instead of a route. */
  routesOf(commands: readonly Command[]): readonly Routed[] {
    const routes = commands.map((command) => this.routeOf(command));
    for (let at = 0; at < commands.length;) {
      const size = groupSize(commands[at]);
      if (size > 0) routes.splice(at, size, ...this.together(routes.slice(at, at + size)));
      at += Math.max(1, size);
    }
    return routes;
  }

  private routeOf(command: Command): Routed {
    switch (command.kind) {
      case 'open_account':
        return isReservedName(command.name)
          ? SHAPE_ERRORS.account_name_invalid
          : { partition: partitionOfAccount(command.name, this.count), command };
      case 'update_account':
        return this.update(command);
      case 'transfer':
        return this.transfer(command);
      case 'refer':
        return this.refer(command);
      default:
        throw new Error(`A command of the kind ${command.kind} has no partition.`);
    }
  }

  private update(command: UpdateAccountCommand): Routed {
    const { account } = command;
    if (this.isReserved(account)) return SHAPE_ERRORS.account_name_invalid;
    const partition = this.partitionOf(account);
    return { partition, command: { ...command, account: within(partition, account) } };
  }

  private transfer(command: TransferCommand): Routed {
    const { debit, credit } = command;
    // In-transit accounts are off limits. For a handle, return the same result as the account's own partition would.
    const { DEBIT_ACCOUNT_CLOSED, CREDIT_ACCOUNT_CLOSED } = ResultCode;
    if (this.isReserved(debit))
      return 'name' in debit ? SHAPE_ERRORS.debit_account_invalid : resultInfo(DEBIT_ACCOUNT_CLOSED);
    if (this.isReserved(credit))
      return 'name' in credit ? SHAPE_ERRORS.credit_account_invalid : resultInfo(CREDIT_ACCOUNT_CLOSED);
    const [partition, payee] = [this.partitionOf(debit), this.partitionOf(credit)];
    const taken = this.isTaken(command, partition) ? this.differs(command) : undefined;
    if (taken) return taken;
    const crosses = partition !== payee;
    this.before.set(formatId(command.id), crosses ? undefined : partition);
    if (!crosses) {
      return {
        partition,
        payee,
        command: { ...command, debit: within(partition, debit), credit: within(partition, credit) },
      } as TransferRoute;
    }
    return { partition, payee, command: this.crossing(command, partition, payee) } as TransferRoute;
  }

  /**
   * Builds a cross-partition transfer, which needs both accounts by name. If one does not exist, returns a plain
   * transfer, so that the payer's partition reports the missing account.
   */
  private crossing(transfer: TransferCommand, from: number, to: number): Command {
    const [debit, credit] = [this.nameOf(transfer.debit), this.nameOf(transfer.credit)];
    if (debit === undefined || credit === undefined) {
      return {
        ...transfer,
        debit: within(from, transfer.debit),
        credit: credit === undefined ? NOBODY : { name: credit },
      };
    }
    return {
      kind: 'start_crossing',
      transfer: { ...transfer, debit: { name: debit }, credit: { name: credit } },
      from,
      to,
    };
  }

  /** Routes a post, void or reversal according to the transfer that it refers to. */
  private refer(command: ReferringCommand): Routed {
    const { debit, credit, to } = command;
    const id = formatId(to);
    const known = this.before.has(id) ? [this.before.get(id)] : this.partitionsOf(command);
    if (known.length > 1) return SHAPE_ERRORS.id_ambiguous;
    // If no partition has the transfer, any partition can report that it was not found.
    const payer = payerOf(command);
    const partition = known.length > 0 ? known[0] : payer === undefined ? 0 : this.partitionOf(payer);
    if (partition === undefined) return SHAPE_ERRORS.partitions_must_be_same;
    const other = this.before.has(id) ? undefined : this.reader.transferIn(partition, to);
    const target = command.action === 'reverse' ? (other?.crossing?.partition ?? partition) : partition;
    const taken = this.isTaken(command, target) ? this.differs(command) : undefined;
    if (taken) return taken;
    if (other?.crossing !== undefined) return this.followCrossing(command, partition, other, other.crossing);
    this.before.set(formatId(command.id), partition);
    const here = (ref: AccountRef | undefined): AccountRef | undefined => ref && within(partition, ref);
    return { partition, command: { ...command, debit: here(debit), credit: here(credit) } };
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
    const isBack = command.action === 'reverse';
    const [debit, credit] = isBack ? [creditAccount, debitAccount] : [debitAccount, creditAccount];
    const is = (ref: AccountRef | undefined, name: string): boolean => ref === undefined || this.nameOf(ref) === name;
    return is(command.debit, debit) && is(command.credit, credit);
  }

  /**
   * Routes a command that refers to a cross-partition transfer. A post or void starts where the pending transfer did; a
   * reversal starts at the payee, who now pays. Omitted fields are filled in from the original transfer, because the
   * target partition may not be able to look it up by id.
   */
  private followCrossing(
    command: ReferringCommand,
    partition: number,
    other: TransferView,
    { partition: payee, start }: TransferPlace,
  ): Routed {
    const isBack = command.action === 'reverse';
    if (!this.namesPartiesOf(command, other)) {
      const { REVERSED_TRANSFER_HAS_DIFFERENT_ACCOUNTS: reversed, PENDING_TRANSFER_HAS_DIFFERENT_ACCOUNTS: pending } =
        ResultCode;
      return this.differs(command) ?? resultInfo(isBack ? reversed : pending);
    }
    if (isBack && other.moved === 0n) {
      return this.differs(command) ?? resultInfo(ResultCode.REVERSED_TRANSFER_NOT_POSTED);
    }
    const [payer, payeeName] = [{ name: other.debitAccount }, { name: other.creditAccount }];
    const [from, to] = isBack ? [payee, partition] : [partition, payee];
    const parties = isBack ? { debit: payeeName, credit: payer } : { debit: payer, credit: payeeName };
    const amount = command.amount ?? (isBack ? { minor: other.moved } : undefined);
    this.before.set(formatId(command.id), undefined);
    const transfer = { ...command, ...parties, amount };
    return {
      partition: from,
      command: { kind: 'start_crossing', transfer, from, to, ...(isBack && { reversed: start }) },
    };
  }

  /**
   * Routes a transaction. If it involves more than one partition, all of its transfers use the cross-partition
   * protocol.
   */
  private together(routes: readonly Routed[]): readonly Routed[] {
    const fault = routes.findIndex((route) => !isRoute(route));
    if (fault >= 0) return refuseGroup(routes, fault, routes[fault] as ResultInfo);
    const [first, ...others] = routes as readonly [Route, ...Route[]];
    const isCrossing = routes.some((route) => isRoute(route) && route.command.kind === 'start_crossing');
    const isSpread = others.some(({ partition }) => partition !== first.partition);
    if (!isCrossing && !isSpread) return routes;
    if (routes.length > MOST_LINKED_CROSSINGS) return refuseGroup(routes, 0, SHAPE_ERRORS.partitions_must_be_same);
    const linked = (routes as readonly TransferRoute[]).map((route) => this.linked(route));
    const unfit = linked.findIndex(({ command }) => !(command.kind === 'start_crossing' && isPlain(command.transfer)));
    if (unfit >= 0) return refuseGroup(routes, unfit, SHAPE_ERRORS.partitions_must_be_same);
    const ids = linked.map(({ command }) => (command.kind === 'start_crossing' ? formatId(command.transfer.id) : ''));
    const again = ids.length === new Set(ids).size ? -1 : ids.findIndex((id, i) => ids.indexOf(id) < i);
    if (again >= 0) return refuseGroup(routes, again, resultInfo(ResultCode.EXISTS));
    return isSpread ? proposals(first.partition, linked) : linked;
  }

  private linked(route: TransferRoute): Route {
    const { command, partition, payee } = route;
    const isHold = command.kind === 'transfer' && (command.flags & TransferFlag.PENDING) !== 0;
    if (command.kind !== 'transfer' || isHold) return route;
    const outer = (ref: AccountRef): AccountRef =>
      'name' in ref ? ref : { handle: outerHandle(partition, ref.handle) };
    const transfer = { ...command, debit: outer(command.debit), credit: outer(command.credit) };
    return { partition, command: this.crossing(transfer, partition, payee) };
  }

  private isReserved(ref: AccountRef): boolean {
    return isReservedName(this.nameOf(ref) ?? '');
  }

  private partitionOf(ref: AccountRef): number {
    if ('name' in ref) return partitionOfAccount(ref.name, this.count);
    const partition = partitionOfHandle(ref.handle);
    return partition < this.count ? partition : 0;
  }

  private nameOf(ref: AccountRef): string | undefined {
    return 'name' in ref ? ref.name : this.reader.accountByHandle(ref.handle)?.name;
  }
}

/** Routes a multi-payer transaction to the first payer's partition, which decides it. */
function proposals(partition: number, starts: readonly Route[]): readonly Route[] {
  const commands = starts.map(({ command }) => command as StartCrossingCommand);
  const spread = { digest: groupDigest(commands.map(({ transfer }) => transfer)) };
  return commands.map((command) => ({ partition, command: { ...command, spread } }));
}

function isPlain(transfer: CrossingTransfer): boolean {
  return transfer.kind === 'transfer' && (transfer.flags & TransferFlag.PENDING) === 0;
}

/** Returns the payer of the referenced transfer if the command names it, and otherwise the payee if it names that. */
function payerOf({ action, debit, credit }: ReferringCommand): AccountRef | undefined {
  return action === 'reverse' ? (credit ?? debit) : (debit ?? credit);
}

/** Returns the size of the transaction that starts with this command, or 0 if the command starts none. */
function groupSize(command: Command | undefined): number {
  if (command?.kind !== 'transfer' && command?.kind !== 'refer') return 0;
  return command.group?.index === 0 ? command.group.size : 0;
}

function refuseGroup(routes: readonly Routed[], at: number, why: ResultInfo): readonly ResultInfo[] {
  return routes.map((_, i) => (i === at ? why : resultInfo(ResultCode.LINKED_TRANSFER_FAILED)));
}

/** Converts an account reference to its partition-local form. */
function within(partition: number, ref: AccountRef): AccountRef {
  if ('name' in ref) return ref;
  return partitionOfHandle(ref.handle) === partition ? { handle: innerHandle(ref.handle) } : NOBODY;
}
