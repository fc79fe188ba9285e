/**
 * Lets the refund of one transfer release the holds that its transaction has put on that money (docs/rules-of-money.md,
 * "Refunds of money on hold"). Each release needs a record, so the node turns such a refund into a split. The split lists
 * the holds, and the rules compute the amounts. Its reversal has the caller's id, so retries and lookups find a transfer.
 */
import { NodeError } from '../../errors/node-error';
import { type AccountRef, type Command, type ReferringCommand } from '../../ledger/commands/commands';
import { formatId, mapKeyOf, normaliseId, type TransferId } from '../../ledger/commands/identifiers';
import { ResultCode, resultInfo, VALIDATION_ERRORS } from '../../ledger/commands/result-codes';
import { SINGLE_REFUNDS_VERSION } from '../../ledger/commands/versions';
import { SideBit, TransferFlag } from '../../ledger/codecs/transfer-fields';
import { type LedgerReader, type TransferOutline } from '../../ledger/reader';
import { MAX_TARGETS, type SplitRequest } from '../../ledger/splits/split';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { type Written, type Ledger, type Outcome } from '../../partitions/ledger';
import { mergedToken } from '../../placement/consistency-token';
import { type Grants } from '../../security/permissions/permissions';
import { type CallContext } from '../call-context';
import { remainingWorkMs } from '../deadline';
import { paymentsOf } from '../transactions/transaction-state';
import { readAt } from './reads';
import { splitRecords, type TransferItem } from './transfer-item';

/** A payment or a hold of the transaction that a refund refers to. */
interface Movement {
  readonly id: TransferId;
  readonly payer: string;
  readonly payee: string;
}

interface Sale {
  readonly id: TransferId;
  /** False if this node has only a part of the transaction so far. */
  readonly isComplete: boolean;
  readonly holds: readonly (Movement & { readonly isOpen: boolean })[];
  /** The transfers that have moved money, including later posts of the holds. */
  readonly payments: () => readonly Movement[];
}

/** A refund of money that its transaction still has on hold. */
interface HeldRefund {
  readonly refund: ReferringCommand;
  readonly sale: Sale;
  readonly target: Movement;
  /** The holds of the refund's payer. Ended ones keep their place, on which a concurrent attempt relies. */
  readonly holds: Sale['holds'];
}

/** The records to write for one command of a call, or its refusal. */
type Step = readonly Command[] | Outcome;
/** Plans some commands of a call on a newer state. Resolves to undefined if that still lacks their sales. */
type Replanner = (commands: readonly Command[]) => Promise<PlannedCall | undefined>;
type Submit = (commands: readonly Command[]) => Promise<Written>;

/** The commands of one call as they are written. */
export class PlannedCall {
  readonly commands: readonly Command[];

  constructor(
    private readonly given: readonly Command[],
    private readonly steps: readonly Step[],
    private readonly planAgain?: Replanner,
  ) {
    this.commands = steps.flatMap((step) => (Array.isArray(step) ? (step as Command[]) : []));
  }

  /**
   * Sends the refunds again that a concurrent write has overtaken since the plan was made.
   * @param written the commands of the plan that have these results
   */
  async withLateRetries(written: readonly Command[], results: Written, submit: Submit): Promise<Written> {
    const givenAt = new Map(this.steps.flatMap((step, at) => ('length' in step ? [[step[0], at] as const] : [])));
    const givenOf = (at: number): Command => this.given[givenAt.get(written[at]) ?? -1] ?? (written[at] as Command);
    const endedWith = (result: ResultCode): number[] =>
      results.outcomes.flatMap((one, at) =>
        'result' in one && one.result === result && givenOf(at) !== written[at] ? at : [],
      );
    // A transfer has taken the refund's id. Sent as it was given, the refund moves no money, and is compared with that.
    const taken = endedWith(ResultCode.EXISTS_WITH_DIFFERENT_KIND).filter((at) => written[at]?.kind === 'split');
    const compared = taken.length === 0 ? results : withRetried(results, taken, await submit(taken.map(givenOf)));
    // The sale may have been written just before its refund. A transaction is sent again as a whole.
    const early = new Set<number>();
    for (const at of endedWith(ResultCode.REVERSED_TRANSFER_NOT_FOUND)) {
      const refund = written[at];
      const { index = 0, size = 1 } = refund?.kind === 'refer' ? (refund.group ?? {}) : { size: 0 };
      for (let i = 0; i < size; i++) early.add(at - index + i);
    }
    const plan = early.size === 0 ? undefined : await this.planAgain?.([...early].map(givenOf));
    return plan ? withRetried(compared, [...early], await plan.write(submit, compared)) : compared;
  }

  /** Returns one outcome for each given command. If all are refused already, the position stays that of `earlier`. */
  private async write(submit: Submit, earlier: Written): Promise<Written> {
    const { commands } = this;
    const results =
      commands.length === 0 ? earlier : await this.withLateRetries(commands, await submit(commands), submit);
    return { ...results, outcomes: this.outcomesOf(results.outcomes) };
  }

  /** Returns one outcome for each given command. */
  outcomesOf(written: readonly Outcome[]): Outcome[] {
    let next = 0;
    return this.steps.map((step) =>
      'length' in step ? outcomeOfRefund(written.slice(next, (next += step.length))) : step,
    );
  }
}

/** @param places where the outcomes of `retried` belong */
function withRetried(results: Written, places: readonly number[], retried: Written): Written {
  const outcomes = [...results.outcomes];
  for (const [i, at] of places.entries()) outcomes[at] = retried.outcomes[i] as Outcome;
  return { ...results, outcomes, token: mergedToken(results.token, retried.token) ?? retried.token };
}

/** The reversal is the last leg. If a leg is refused, its outcome stands for the refund. */
function outcomeOfRefund(records: readonly Outcome[]): Outcome {
  const legs = records.flatMap((outcome) => ('result' in outcome && outcome.leg ? outcome : []));
  const failed = legs.find(({ result }) => result !== ResultCode.OK && result !== ResultCode.LINKED_TRANSFER_FAILED);
  const deciding = failed ?? legs.at(-1);
  return deciding ? { ...deciding, leg: undefined } : (records[0] as Outcome);
}

/**
 * Plans authorized calls. Returns undefined if they have no refund, and resolves to undefined if they need no change. The
 * transfers of a transaction never change and an ended hold stays so, so most refunds need only this node's state.
 */
export function planRefunds(
  ledger: Ledger,
  calls: readonly (readonly Command[])[],
  { access, budget }: CallContext,
): Promise<(PlannedCall | undefined)[] | undefined> | undefined {
  let first: ReferringCommand | undefined;
  for (const commands of calls) first ??= commands.find(mayRelease);
  if (first === undefined || ledger.reader.rulesVersion() < SINGLE_REFUNDS_VERSION) return undefined;
  const port = ledger.ofId(first.to);
  const current = async <T>(read: (reader: LedgerReader) => T): Promise<T> =>
    (await readAt(port, { level: 'LINEARIZABLE' }, budget, read)).value;
  const planAgain: Replanner = (commands) =>
    current((reader) => {
      const sales = new Sales(reader, commands, access.grants);
      const hasNews = commands.some((one, at) => mayRelease(one) && sales.heldRefundAt(at, one) !== 'unknown');
      return hasNews ? new PlannedCall(commands, stepsOf(commands, sales, reader, true)) : undefined;
    });
  const isPlain = (reader: LedgerReader): boolean => calls.every((one) => new Sales(reader, one).haveNothingOnHold());
  const plan = (reader: LedgerReader): (PlannedCall | undefined)[] =>
    calls.map((one) => withReleases(one, reader, access.grants, planAgain));
  return ledger.lookUp(remainingWorkMs(budget), isPlain).then((isKnown) => (isKnown ? undefined : current(plan)));
}

/**
 * Plans one call on a current state. Returns undefined if it is written as it is.
 * @param grants the caller's permissions, unless it may make any transfer. A hold that it may not void stays
 * @param planAgain given if other writes can come between this state and the call
 */
export function withReleases(
  commands: readonly Command[],
  reader: LedgerReader,
  grants?: Grants,
  planAgain?: Replanner,
): PlannedCall | undefined {
  if (!commands.some(mayRelease) || reader.rulesVersion() < SINGLE_REFUNDS_VERSION) return undefined;
  const steps = stepsOf(commands, new Sales(reader, commands, grants), reader, planAgain !== undefined);
  const isSame = steps.every((step, at) => 'length' in step && step[0] === commands[at]);
  return isSame ? undefined : new PlannedCall(commands, steps, planAgain);
}

/** @param marksUnknown whether to mark a refund whose sale is unknown, so that the rules let it leave no hold behind */
function stepsOf(commands: readonly Command[], sales: Sales, reader: LedgerReader, marksUnknown: boolean): Step[] {
  const steps: Step[] = commands.map((command) => [command]);
  for (const [at, command] of commands.entries()) {
    if (!mayRelease(command) || !('length' in (steps[at] as Step))) continue;
    const held = sales.heldRefundAt(at, command);
    if (held === undefined || sales.isRetry(command)) continue;
    const { group } = command;
    if (held === 'unknown') {
      if (marksUnknown) steps[at] = [{ ...command, isUnplanned: true }];
    } else if (group) {
      const first = at - group.index;
      const refusal = refusalInTransaction(held, commands.slice(first, first + group.size));
      if (refusal) steps.fill(resultInfo(ResultCode.LINKED_TRANSFER_FAILED), first, first + group.size)[at] = refusal;
    } else steps[at] = splitRecords(splitOf(held), reader);
  }
  return steps;
}

/** A copied or imported refund is history, whose releases are transfers of their own. */
function mayRelease(command: Command): command is ReferringCommand {
  return command.kind === 'refer' && command.action === 'reverse' && !command.isLeg && !command.importedTime;
}

/** Finds the transactions that the refunds of one call refer to. They are stored, or are earlier requests of the call. */
class Sales {
  private readonly byId = new Map<string, Sale | undefined>();
  private positions: Map<string, number> | undefined;

  constructor(
    private readonly reader: LedgerReader,
    private readonly commands: readonly Command[],
    private readonly grants?: Grants,
  ) {}

  haveNothingOnHold(): boolean {
    return this.commands.every((command, at) => !mayRelease(command) || this.heldRefundAt(at, command) === undefined);
  }

  /** Returns `unknown` if the reader lacks the refunded transfer or a part of its transaction. */
  heldRefundAt(at: number, refund: ReferringCommand): HeldRefund | 'unknown' | undefined {
    const found = this.find(at, refund);
    if (typeof found !== 'object') return found;
    const { sale, target } = found;
    if (!sale?.isComplete) return 'unknown';
    // The rules refuse other accounts, which the split would not repeat.
    if ((this.nameOf(refund.debit) ?? target.payee) !== target.payee) return undefined;
    if ((this.nameOf(refund.credit) ?? target.payer) !== target.payer) return undefined;
    const holds = sale.holds.filter((hold) => hold.payer === target.payee && this.mayVoid(hold));
    return holds.some(({ isOpen }) => isOpen) ? { refund, sale, target, holds } : undefined;
  }

  /** A used id moves no money, and gets the answer of an ordinary refund. */
  isRetry({ id, group }: ReferringCommand): boolean {
    if (this.transfer(id) !== undefined) return true;
    return group !== undefined && this.reader.transactionById(group.id, NO_PARTS) !== undefined;
  }

  private find(
    at: number,
    refund: ReferringCommand,
  ): { sale: Sale | undefined; target: Movement } | 'unknown' | undefined {
    const stored = this.transfer(refund.to);
    if (stored === 'ambiguous') return undefined;
    if (stored) {
      const { group, moved } = stored;
      if (group === undefined || moved === 0n) return undefined;
      return { sale: this.cached(group, () => this.storedSale(idOf(group))), target: movementOf(stored) };
    }
    const position = this.positionOf(refund.to);
    if (position === undefined || position >= at) return 'unknown';
    const earlier = this.commands[position] as TransferItem;
    const [{ group }, target] = [earlier, movesMoney(earlier) ? this.movementOfCommand(earlier) : undefined];
    if (group === undefined || target === undefined) return undefined;
    const members = this.commands.slice(position - group.index, position - group.index + group.size) as TransferItem[];
    return { sale: this.cached(formatId(group.id), () => this.newSale(group.id, members)), target };
  }

  private cached(id: string, read: () => Sale | undefined): Sale | undefined {
    if (!this.byId.has(id)) this.byId.set(id, read());
    return this.byId.get(id);
  }

  private storedSale(id: TransferId): Sale | undefined {
    const { reader } = this;
    const { members, size } = reader.transactionById(id, NO_PARTS) ?? {};
    if (members === undefined) return undefined;
    const holds = members.flatMap(({ transfer }) =>
      transfer.hold ? { ...movementOf(transfer), isOpen: transfer.hold.status === 'pending' } : [],
    );
    let payments: Movement[] | undefined;
    const readPayments = (): Movement[] =>
      (reader.transactionById(id, { oldestPosts: MAX_TARGETS })?.members ?? []).flatMap(({ transfer }) =>
        [...paymentsOf(reader, transfer)].map(movementOf),
      );
    return { id, isComplete: members.length === size, holds, payments: () => (payments ??= readPayments()) };
  }

  private newSale(id: TransferId, members: readonly TransferItem[]): Sale {
    const movements = (test: (member: TransferItem) => boolean): Movement[] =>
      members.filter(test).flatMap((member) => this.movementOfCommand(member) ?? []);
    const holds = movements((member) => member.kind === 'transfer' && !movesMoney(member));
    return {
      id,
      isComplete: true,
      holds: holds.map((hold) => ({ ...hold, isOpen: true })),
      payments: () => movements(movesMoney),
    };
  }

  /** Returns undefined if an account is unknown, so that the rules refuse the command. */
  private movementOfCommand(command: TransferItem): Movement | undefined {
    const referenced = command.kind === 'refer' ? this.referencedBy(command) : undefined;
    const sides = [referenced?.payer, referenced?.payee];
    if (command.kind === 'refer' && command.action === 'reverse') sides.reverse();
    const [payer, payee] = [this.nameOf(command.debit) ?? sides[0], this.nameOf(command.credit) ?? sides[1]];
    return payer && payee ? { id: command.id, payer, payee } : undefined;
  }

  private referencedBy({ to }: ReferringCommand): Movement | undefined {
    const stored = this.transfer(to);
    if (typeof stored === 'object') return movementOf(stored);
    const earlier = this.commands[this.positionOf(to) ?? -1];
    return earlier?.kind === 'transfer' ? this.movementOfCommand(earlier) : undefined;
  }

  /** Returns the position of the first transfer of the call that has this id. */
  private positionOf(id: TransferId): number | undefined {
    this.positions ??= new Map(
      this.commands
        .flatMap((one, at) =>
          one.kind === 'transfer' || one.kind === 'refer' ? [[mapKeyOf(one.id), at] as const] : [],
        )
        .reverse(),
    );
    return this.positions.get(mapKeyOf(id));
  }

  /** Only releases before 0.2.0 let several partitions use an id. */
  private transfer(id: TransferId): TransferOutline | 'ambiguous' | undefined {
    try {
      return this.reader.transferById(id, NO_PARTS);
    } catch (error) {
      if (error instanceof NodeError && error.reason === 'ID_AMBIGUOUS') return 'ambiguous';
      throw error;
    }
  }

  /** Returns an empty name for an unknown handle. */
  private nameOf(ref: AccountRef | undefined): string | undefined {
    if (ref === undefined || 'name' in ref) return ref?.name;
    return this.reader.accountByHandle(ref.handle)?.name ?? '';
  }

  private mayVoid({ payer, payee }: Movement): boolean {
    const { grants, reader } = this;
    if (grants === undefined || grants.allowsAll('transfer')) return true;
    const [debit, credit] = [reader.account(payer), reader.account(payee)];
    // The caller has just been permitted to make a hold whose accounts this call opens.
    return (!debit || grants.allowsAccount('debit', debit)) && (!credit || grants.allowsAccount('credit', credit));
  }
}

function movesMoney(command: TransferItem): boolean {
  if (command.kind === 'refer') return command.action === 'post' || command.action === 'reverse';
  return (command.flags & TransferFlag.PENDING) === 0;
}

function movementOf({ id, debitAccount, creditAccount }: TransferOutline): Movement {
  return { id: idOf(id), payer: debitAccount, payee: creditAccount };
}

function idOf(text: string): TransferId {
  const id = normaliseId(text);
  if (id === undefined) throw new Error('A stored transfer or transaction has an invalid id.');
  return id;
}

/** Returns the accounts whose money has reached the refund's payer, directly or through others, and that payer. */
function originsOf({ sale, target }: HeldRefund): ReadonlySet<string> {
  const paymentsTo = Map.groupBy(sale.payments(), ({ payee }) => payee);
  const origins = new Set([target.payee]);
  for (const account of origins) for (const { payer } of paymentsTo.get(account) ?? []) origins.add(payer);
  return origins;
}

/** A transaction is exactly the transfers that its caller lists, so it has to release a delay itself. */
function refusalInTransaction(held: HeldRefund, members: readonly Command[]): Outcome | undefined {
  const origins = originsOf(held);
  const delays = held.holds.filter(({ isOpen, payee }) => isOpen && origins.has(payee));
  const changed = new Set(members.flatMap((member) => (member.kind === 'refer' ? mapKeyOf(member.to) : [])));
  const left = delays.filter(({ id }) => !changed.has(mapKeyOf(id)));
  // After a part of the money has gone back, only the caller knows which holds should stay.
  const returnsAll =
    held.refund.amount === undefined &&
    held.sale.payments().filter(({ payee }) => payee === held.target.payee).length === 1;
  if (left[0] === undefined || (left.length < delays.length && !returnsAll)) return undefined;
  const message = `The hold ${formatId(left[0].id)} delays this money, and would block later payments. Refund the transfer by itself, which releases the hold, or void as much of the hold earlier in this transaction.`;
  return { ...VALIDATION_ERRORS.reverses_invalid, message };
}

function splitOf(held: HeldRefund): SplitRequest {
  const { refund, sale, target } = held;
  const origins = originsOf(held);
  const matters = ({ id, payer, payee }: Movement): boolean =>
    (payer === target.payee || origins.has(payee)) && mapKeyOf(id) !== mapKeyOf(target.id);
  const payments = [target, ...sale.payments().filter(matters)].slice(0, MAX_TARGETS);
  const holds =
    held.holds.length < MAX_TARGETS ? held.holds : held.holds.filter(({ isOpen }) => isOpen).slice(0, MAX_TARGETS - 1);
  const { id, amount, ledger, code, userData, metadata, effectiveTime, labels, force, returnBalances } = refund;
  const { conditions = [], unforcedSides = 0 } = refund;
  const sides = [
    [SideBit.debit, target.payee],
    [SideBit.credit, target.payer],
  ] as const;
  const unforced = sides.flatMap(([bit, name]) => ((unforcedSides & bit) === 0 ? [] : name));
  if (amount && !('text' in amount)) throw new Error('The APIs give the amount of a refund as a decimal.');
  return {
    order: {
      action: 'reverse',
      isSingle: true,
      transaction: sale.id,
      keepRest: false,
      targets: payments.map((one, leg) => ({ id: one.id, leg, debit: one.payee, credit: one.payer })),
      listedHolds: holds.map((hold) => ({ id: hold.id, postCount: 0, debit: hold.payer, credit: hold.payee })),
    },
    amount: amount?.text,
    unforcedAccounts: unforced.length > 0 ? new Set(unforced) : undefined,
    id,
    ledger,
    code,
    userData,
    metadata,
    effectiveTime,
    labels,
    conditions,
    force,
    returnBalances,
  };
}
