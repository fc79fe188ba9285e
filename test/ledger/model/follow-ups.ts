/** The model of the transfers that a post, void or reversal of a whole transaction stands for. */
import { type FollowUp, type SplitRequest, type Target } from '../../../src/ledger/commands/split-command';
import { minorIn } from './decimals';
import { least, type ModelLeg, netDivision, netLeft, passesThrough, sum } from './division';
import { type Facts, keyOf, type Leg, type ModelHold, type ModelLedger } from './facts';
import { legsOfSingleRefund, withReleases } from './refunds';
import { directPart, flowingPart } from './running';

/** What is left of a target, which must be a successful transfer, and why nothing is if that is so. */
function leftOf(facts: Facts, action: FollowUp['action'], { id }: Target, time: number): [bigint, string] {
  const { moved, reversed } = facts.transfers.get(keyOf(id))!;
  if (action === 'reverse')
    return [moved - reversed, moved === 0n ? 'reversed_transfer_not_posted' : 'reversed_transfer_amount_exceeded'];
  const hold = facts.holdOf.get(keyOf(id));
  if (hold === undefined) return [0n, 'pending_transfer_not_pending'];
  if (hold.status === 'posted' || hold.status === 'voided') return [0n, `pending_transfer_already_${hold.status}`];
  return hold.expiresAt <= time ? [0n, 'pending_transfer_expired'] : [hold.amount, ''];
}

/** What earlier requests with this action have taken. A post that has ended a hold counts with all that was left. */
function takenFrom(hold: ModelHold | undefined, action: FollowUp['action'], whole: bigint, left: bigint): bigint {
  if (action === 'reverse') return whole - left;
  if (hold === undefined) return 0n;
  const { amount, captured = 0n, capturedLate = 0n, hasFinalPost, isUsedUp, status } = hold;
  const atEnd = isUsedUp ? (status === 'posted' ? amount : 0n) : hasFinalPost ? amount : least(amount, capturedLate);
  return action === 'post' ? captured + atEnd : whole - least(whole, captured + atEnd + left);
}

/** What a forced post divides under rules version 7. */
function forcedBasis(holds: (ModelHold | undefined)[], firstHeld: bigint[], hasEnded: boolean, hasAmount: boolean) {
  const all = holds.filter((hold) => hold !== undefined);
  const isVoidedAlone = (hold: ModelHold) => hold.status === 'voided' && !hold.isVoidedWithAll;
  const isCancelled = (hold: ModelHold) => isVoidedAlone(hold) && !hold.isUsedUp && !all.every(isVoidedAlone);
  const isApart = (hold: ModelHold) =>
    hold.postedAloneBy ?? (hold.endedAloneBy && (hold.status === 'posted' || isCancelled(hold)));
  if (hasEnded && all.some((hold) => (hasAmount ? hold.hasFinalPost && !isApart(hold) : hold.isSettled)))
    return {
      left: holds.map((hold, i) => (hold?.endedAloneBy && isCancelled(hold) ? 0n : firstHeld[i]!)),
      isExcess: true,
    };
  const counts = (hold?: ModelHold) => hold && !hold.hasFinalPost && !isCancelled(hold);
  const each = (amountOf: (hold: ModelHold, i: number) => bigint) =>
    holds.map((hold, i) => (counts(hold) ? amountOf(hold!, i) : 0n));
  const left = each(({ isUsedUp, amount, capturedLate = 0n }) =>
    isUsedUp ? 0n : amount - least(amount, capturedLate),
  );
  const reserved = each(
    ({ isUsedUp, status, amount, captured = 0n }) => captured + (isUsedUp && status === 'voided' ? 0n : amount),
  );
  const first = each((_, i) => firstHeld[i]!);
  const isNear = (amount: bigint, i: number) =>
    (amount - 2n) * sum(first) < first[i]! * sum(reserved) && first[i]! * sum(reserved) < (amount + 2n) * sum(first);
  if (sum(left) > 0n)
    return { left, reserved: sum(reserved) < sum(first) && reserved.every(isNear) ? first : reserved, isExcess: false };
  const isExcess = all.some((hold) => hold.status === 'posted' || hold.isSettled);
  if (!hasAmount) return { left: each((hold) => hold.amount), isExcess };
  return { left: holds.map((hold, i) => (hold && !isCancelled(hold) ? firstHeld[i]! : 0n)), isExcess };
}

export function legsOfFollowUp(facts: Facts, request: SplitRequest, order: FollowUp, time: number): Leg[] | string {
  const { action, keepRest, targets, share, amountLedger } = order;
  // An amount in one ledger acts as a share.
  const hasAmount = request.amount !== undefined && amountLedger === undefined;
  const stored = targets.map(({ id }) => facts.transfers.get(keyOf(id)));
  if (stored.some((one) => one?.outcome.result !== 'ok'))
    return `${action === 'reverse' ? 'reversed' : 'pending'}_transfer_not_found`;
  if (order.isSingle) return legsOfSingleRefund(facts, request, order, time);
  const isForcedPost = request.force === true && action === 'post';
  const { hasRules6, hasRules7, hasRules9 } = stored[0]!.ledger!;
  const isLate = targets.map((target) => leftOf(facts, action, target, time)[1] === 'pending_transfer_expired');
  const states = targets.map((target) =>
    leftOf(facts, action, target, isForcedPost && (hasRules6 || !keepRest) ? 0 : time),
  );
  let left = states.map(([amount]) => amount);
  const hasEnded = hasRules6 && isForcedPost && left.every((amount, i) => amount === 0n || isLate[i]);
  const holds = targets.map(({ id }) => facts.holdOf.get(keyOf(id)));
  const wholes = stored.map((one) =>
    action === 'reverse' ? one!.moved : one!.outcome.effect === 'held' ? one!.outcome.amount : 0n,
  );
  const firstHeld = wholes.map((amount, i) => (holds[i] ? amount : 0n));
  const forced = isForcedPost && hasRules7 ? forcedBasis(holds, firstHeld, hasEnded, hasAmount) : undefined;
  const isExcess = forced?.isExcess ?? (hasEnded && states.some(([, why]) => why.endsWith('already_posted')));
  if (isExcess && !hasAmount) return 'pending_transfer_already_posted';
  const isOpen = left.map((amount, i) => amount > 0n && !isLate[i]);
  left = forced?.left ?? (isExcess || (hasEnded && sum(left) === 0n) ? firstHeld : left);
  if (action === 'post' && states.some(([, why]) => why === 'pending_transfer_expired'))
    return 'pending_transfer_expired';
  if (!hasRules6 && isForcedPost && isLate.includes(true) && states.some(([, why]) => why.endsWith('already_posted')))
    return 'pending_transfer_already_posted';
  if (sum(left) === 0n) return states[0]![1];
  const hasExpiredRest = (hold?: ModelHold): boolean =>
    hold?.status === 'posted' && !hold.hasFinalPost && !hold.isUsedUp && (hold.capturedLate ?? 0n) < hold.amount;
  if (hasRules7 && action === 'post' && !isForcedPost && holds.some(hasExpiredRest)) return 'pending_transfer_expired';
  const taken = holds.map((hold, i) => takenFrom(hold, action, wholes[i]!, left[i]!));
  const numbers = [...new Set(targets.map(({ leg }) => leg))].sort((a, b) => a - b);
  const originals = numbers.map((number) => {
    const own = (_: unknown, i: number): boolean => targets[i]!.leg === number;
    const { debit, credit, ledger } = stored.find(own)!;
    // The older rules divide the gross total, as if no account passed money on.
    const [from, to] = hasRules6 ? [debit!.name, credit!.name] : ['payers', 'payees'];
    return {
      from,
      to,
      ledger: ledger!,
      left: sum(left.filter(own)),
      whole: sum(wholes.filter(own)),
      taken: sum(taken.filter(own)),
      step: targets.find(own)!.step,
      reserved: sum((forced?.reserved ?? left).filter(own)),
    };
  });
  const shares = divisionOf(facts, originals, request, order, isForcedPost && hasAmount, isExcess);
  if (typeof shares === 'string') return shares;
  const takesAll = (request.amount ?? share) === undefined || (hasRules7 && sum(shares) === sum(left));
  const legs = targets.flatMap(({ id: to, leg, debit, credit }, i): Leg[] => {
    const rest = shares[numbers.indexOf(leg)]!;
    const minor = isForcedPost ? rest : least(left[i]!, rest);
    shares[numbers.indexOf(leg)]! -= minor;
    const refer = { kind: 'refer', to, debit: { name: debit }, credit: { name: credit } } as const;
    const releasesAll = action === 'post' ? minor === 0n && !keepRest : action === 'void' && takesAll;
    if (releasesAll && isOpen[i]) return [{ ...refer, action: 'void', amount: undefined }];
    return minor > 0n ? [{ ...refer, action, amount: { minor }, keepRest: keepRest || action === 'void' }] : [];
  });
  if (action !== 'reverse') return legs;
  const reversals = inOrderOfReversal(legs, targets, hasRules7);
  return hasRules9 ? withReleases(facts, order, left, reversals, { time, force: request.force === true }) : reversals;
}

type LegInLedger = ModelLeg & { readonly ledger: ModelLedger };

/** Divides each ledger of a transaction separately. A request with several ledgers and an amount must name a ledger. */
function divisionOf(
  facts: Facts,
  legs: readonly LegInLedger[],
  { amount }: SplitRequest,
  order: FollowUp,
  mayExceed: boolean,
  isExcess: boolean,
): bigint[] | string {
  let { share } = order;
  if ((amount ?? share) === undefined) return legs.map(({ left }) => left);
  const holds = (order.listedHolds ?? [])
    .map(({ id }) => facts.holdOf.get(keyOf(id))!)
    .map(({ debit, credit }) => ({ from: debit.name, to: credit.name }));
  if (order.amountLedger !== undefined) {
    const own = legs.filter(({ ledger }) => ledger.code === order.amountLedger);
    if (own.length === 0) return 'accounts_must_have_the_same_ledger';
    const [asked, net] = [minorIn(own[0]!.ledger, amount!), netLeft(own)];
    if (net <= 0n && own.some(({ left }) => left > 0n)) return 'amount_not_divisible';
    if (asked > net) return `${order.action === 'reverse' ? 'reversed' : 'pending'}_transfer_amount_exceeded`;
    share = `${asked}/${net}`;
  }
  const parts = legs.map(() => 0n);
  for (const ledger of new Set(legs.filter(({ left }) => left > 0n).map((leg) => leg.ledger))) {
    const own = legs.filter((leg) => leg.ledger === ledger);
    const asked = amount === undefined || share ? sum(own.map(({ left }) => left)) : minorIn(ledger, amount);
    const part = (some: readonly ModelLeg[], size: bigint, net: bigint): bigint[] =>
      passesThrough(some) ? flowingPart(some, size, net) : directPart(some, order, size, holds);
    const { hasRules7, hasRules9 } = ledger;
    const ratio = hasRules9 && order.amountLedger ? keepingTheRate(own, legs, order.amountLedger, share!) : share;
    const amounts = netDivision(
      own,
      { ...order, share: ratio },
      asked,
      mayExceed,
      isExcess,
      hasRules7,
      hasRules9 ? part : undefined,
    );
    if (typeof amounts === 'string') return amounts;
    own.forEach((leg, i) => (parts[legs.indexOf(leg)] = amounts[i]!));
  }
  return parts;
}

/** Returns the share that rounds a ledger's amount up, if the running totals then stay within the original rate. */
function keepingTheRate(own: LegInLedger[], all: readonly LegInLedger[], code: string, share: string): string {
  const named = all.filter(({ ledger }) => ledger.code === code);
  const net = (legs: LegInLedger[], field: 'whole' | 'taken'): bigint =>
    netLeft(legs.map((leg) => ({ ...leg, left: leg[field]! })));
  const [asked, of] = share.split('/').map(BigInt) as [bigint, bigint];
  if (netLeft(own) <= 0n) return share;
  const ceiling = (netLeft(own) * asked + of - 1n) / of;
  const isDue =
    (net(own, 'taken') + ceiling) * net(named, 'whole') <= net(own, 'whole') * (net(named, 'taken') + asked);
  return isDue ? `${ceiling}/${netLeft(own)}` : share;
}

function inOrderOfReversal(legs: Leg[], targets: FollowUp['targets'], hasRules7: boolean): Leg[] {
  const flowsBack = targets.some(({ credit }) => targets.some(({ debit }) => debit === credit));
  if (!flowsBack) return legs;
  const numberOf = (one: Leg): number => targets.find(({ id }) => 'to' in one && id === one.to)!.leg;
  const [reversed, grouped] = [legs.toReversed(), legs.toSorted((a, b) => numberOf(a) - numberOf(b)).reverse()];
  const staysWithin = (name: string): boolean => {
    const [own, bounds] = [balancesOf(name, reversed), balancesOf(name, grouped)];
    return own.every((balance) => bounds.some((low) => low <= balance) && bounds.some((high) => high >= balance));
  };
  return !hasRules7 || targets.every(({ debit, credit }) => staysWithin(debit) && staysWithin(credit))
    ? reversed
    : grouped;
}

/** Returns how far an account's balance has changed before the reversals and after each of them. */
function balancesOf(name: string, reversals: readonly any[]): bigint[] {
  const changes = reversals.map(({ debit, credit, amount }) =>
    credit.name === name ? amount.minor : debit.name === name ? -amount.minor : 0n,
  );
  return [0n, ...changes.map((_, i) => sum(changes.slice(0, i + 1)))];
}
