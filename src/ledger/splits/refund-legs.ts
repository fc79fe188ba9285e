/** Frees the money that the reversal of a transaction, or of one of its transfers, needs (docs/rules-of-money.md, "Refunds of money on hold"). */
import { ResultCode } from '../commands/result-codes';
import { type Tables } from '../tables/tables';
import { flowsBack, followUpLegs } from './follow-up-legs';
import { type FollowUpRequest, minorUnitsOf, type NetRemainder } from './follow-up-parts';
import { holdCreatedBy } from './follow-up-targets';
import { type Parties } from './running-division';
import { smaller } from './shares';
import { type FollowUp, type Leg, releaseLegSelector, type Target, targetLegSelector } from './split';

/** An open hold on money that its payer has received in the same transaction. */
interface HeldFunds {
  readonly selector: number;
  readonly payer: string;
  readonly amount: bigint;
  readonly expiresAt: number;
  /** Whether the hold points back to an account from which the money came. */
  readonly isDelay: boolean;
}

/** Amounts by the name of an account. */
class Sums extends Map<string, bigint> {
  of(account: string): bigint {
    return this.get(account) ?? 0n;
  }

  add(account: string, amount: bigint): void {
    this.set(account, this.of(account) + amount);
  }

  /** Counts a reversal as plus for the account that returns the money, and as minus for the other. */
  addReturn({ debit, credit }: Target, amount: bigint): void {
    this.add(debit, amount);
    this.add(credit, -amount);
  }
}

/** Like `followUpLegs`, for a reversal. The legs that release holds come first. */
export function refundLegs(
  tables: Tables,
  request: FollowUpRequest,
  remainders: readonly NetRemainder[],
  time: number,
  isForced: boolean,
): readonly Leg[] | ResultCode {
  const legs = request.isSingle
    ? legOfSingleRefund(request, remainders[0] as NetRemainder)
    : followUpLegs(request.perPayee ? { holds: partiesOfHolds(tables, request), ...request } : request, remainders);
  if (typeof legs === 'number') return legs;
  const funds = heldFundsOf(tables, request, time);
  const releases = funds.length === 0 ? [] : releasesOf(request, remainders, legs, funds);
  if (isForced || !flowsBack(request)) return [...releases, ...legs];
  const released = new Sums();
  for (const { payer, amount } of releases) released.add(payer, amount);
  return [...releases, ...inAffordableOrder(tables, request, legs, released)];
}

/** Gives the results of an ordinary reversal; see ReversalRules. */
function legOfSingleRefund({ amount: text }: FollowUpRequest, target: NetRemainder): readonly Leg[] | ResultCode {
  if (target.whole === 0n) return ResultCode.REVERSED_TRANSFER_NOT_POSTED;
  const amount = text === undefined ? target.whole : minorUnitsOf(text, [target]);
  if (typeof amount === 'number') return amount;
  return amount > target.left
    ? ResultCode.REVERSED_TRANSFER_AMOUNT_EXCEEDED
    : [{ selector: targetLegSelector(0), amount }];
}

function partiesOfHolds({ accounts, transfers }: Tables, { listedHolds = [] }: FollowUp): Parties[] {
  return listedHolds
    .map(({ id }) => transfers.findId(id))
    .filter((row) => row >= 0 && transfers.result(row) === 0)
    .map((row) => ({ payer: accounts.name(transfers.debit(row)), payee: accounts.name(transfers.credit(row)) }));
}

/** Returns the delays and then the other holds, each with the earliest expiry first. */
function heldFundsOf(tables: Tables, { listedHolds = [], targets }: FollowUp, time: number): HeldFunds[] {
  const { holds, transfers } = tables;
  const origins = new Map<string, ReadonlySet<string>>();
  const funds = listedHolds.flatMap(({ id, debit: payer, credit: payee }, index): HeldFunds[] => {
    if (payer === undefined || payee === undefined) return [];
    const hold = holdCreatedBy(tables, transfers.findId(id));
    if (hold === 0 || !holds.isPending(hold) || holds.isDue(hold, time)) return [];
    if (!origins.has(payer)) origins.set(payer, originsOf(payer, targets));
    const [amount, expiresAt] = [holds.amount(hold), holds.expiresAt(hold) || Number.MAX_SAFE_INTEGER];
    return [{ selector: releaseLegSelector(index), payer, amount, expiresAt, isDelay: origins.get(payer)!.has(payee) }];
  });
  return funds.sort((a, b) => Number(b.isDelay) - Number(a.isDelay) || a.expiresAt - b.expiresAt);
}

/** Returns the accounts whose money has reached this one, directly or through others. */
function originsOf(account: string, targets: readonly Target[]): ReadonlySet<string> {
  const payersOf = new Map<string, string[]>();
  for (const { debit, credit } of targets) if (!payersOf.get(debit)?.push(credit)) payersOf.set(debit, [credit]);
  const origins = new Set([account]);
  for (const payee of origins) for (const payer of payersOf.get(payee) ?? []) origins.add(payer);
  return origins;
}

/**
 * A delay is released by as much as its payer returns. Any other hold is a promise to a third party, so it shrinks only as
 * far as what its payer keeps from the transaction no longer covers it.
 */
function releasesOf(
  { targets }: FollowUp,
  remainders: readonly NetRemainder[],
  legs: readonly Leg[],
  funds: readonly HeldFunds[],
): (Leg & Pick<HeldFunds, 'payer'>)[] {
  const [returned, uncovered] = [new Sums(), new Sums()];
  for (const { selector, amount } of legs)
    for (const sums of [returned, uncovered]) sums.addReturn(targets[selector >>> 1] as Target, amount);
  for (const [i, { left, isDuplicate }] of remainders.entries())
    if (!isDuplicate) uncovered.addReturn(targets[i] as Target, -left);
  for (const { payer, amount } of funds) uncovered.add(payer, amount);
  return funds.flatMap(({ selector, payer, amount: held, isDelay }) => {
    const amount = smaller(returned.of(payer), isDelay ? held : smaller(held, uncovered.of(payer)));
    if (amount <= 0n) return [];
    for (const sums of [returned, uncovered]) sums.add(payer, -amount);
    return [{ selector, amount, payer }];
  });
}

/**
 * A forced transfer or hold can be listed before its funding, and going from last to first then takes the money back
 * before it has returned. Each leg therefore waits until its payer can afford it. If that does not help, the order stays.
 */
function inAffordableOrder(
  tables: Tables,
  { targets }: FollowUp,
  legs: readonly Leg[],
  released: Sums,
): readonly Leg[] {
  const { accounts, limits } = tables;
  const targetOf = ({ selector }: Leg): Target => targets[selector >>> 1] as Target;
  const available = new Map<string, bigint>();
  for (const name of new Set(legs.map((leg) => targetOf(leg).debit))) {
    const handle = accounts.findText(name);
    const minimum = handle === 0 ? undefined : limits.minimum(accounts.limitsOf(handle));
    const balance = accounts.creditsPosted(handle) - accounts.debitsPosted(handle) - accounts.debitsPending(handle);
    if (minimum !== undefined) available.set(name, balance - minimum + released.of(name));
  }
  const [waiting, ordered, returned] = [[...legs], new Array<Leg>(), new Sums()];
  const isAffordable = (leg: Leg): boolean => {
    const { debit } = targetOf(leg);
    const most = available.get(debit);
    return most === undefined || returned.of(debit) + leg.amount <= most;
  };
  while (waiting.length > 0) {
    const next = waiting.findIndex(isAffordable);
    if (next < 0) return legs;
    const [leg] = waiting.splice(next, 1) as [Leg];
    returned.addReturn(targetOf(leg), leg.amount);
    ordered.push(leg);
  }
  return ordered;
}
