/** The transfers that a send, or a post, void or reversal of a whole transaction, stands for. */
import { type ReferringCommand, type TransferCommand } from '../../../src/ledger/commands/commands';
import {
  type FollowUp,
  type Send,
  type SplitCommand,
  type SplitRequest,
  type Target,
} from '../../../src/ledger/commands/split-command';
import { SideBit, TransferFlag } from '../../../src/ledger/codecs/transfer-fields';
import { availableOf } from './conditions';
import { readDecimal, toMinor } from './decimals';
import { divided, least, netDivision, sum } from './division';
import { type Facts, type ModelHold, keyOf, type ModelLedger } from './facts';
import { emptyAccount, find, missingAccountError } from './transfers';

type AnyTransfer = TransferCommand | ReferringCommand;
type Leg =
  | Pick<TransferCommand, 'kind' | 'debit' | 'credit' | 'amount' | 'flags' | 'timeoutMs'>
  | Pick<ReferringCommand, 'kind' | 'action' | 'to' | 'debit' | 'credit' | 'amount' | 'keepRest'>;

/** Returns the transfers, or the reason why the request is refused as a whole. Amounts must fit the ledger's scale. */
export function transfersOf(
  facts: Facts,
  request: SplitRequest,
  records: readonly SplitCommand[],
  time: number,
): AnyTransfer[] | string {
  const { order, ledger, code, userData, metadata, effectiveTime, labels } = request;
  const legs =
    order.action === 'send' ? legsOfSend(facts, request, order) : legsOfFollowUp(facts, request, order, time);
  if (typeof legs === 'string') return legs;
  return legs.map((leg, index) => {
    const conditions = request.conditions.filter(({ test }) =>
      test === 'version' ? index === 0 : index === legs.length - 1,
    );
    const group = { id: request.id, index, size: legs.length };
    const isUnforced = (side: 'debit' | 'credit') =>
      request.unforcedAccounts?.has((leg[side] as { name: string }).name);
    return {
      ...leg,
      unforcedSides: (isUnforced('debit') ? SideBit.debit : 0) + (isUnforced('credit') ? SideBit.credit : 0),
      id: records[index]!.id,
      force: request.force,
      group,
      ledger,
      code,
      userData,
      metadata,
      effectiveTime,
      labels,
      conditions,
    };
  });
}

function lowest(...bounds: (bigint | undefined)[]): bigint | undefined {
  const given = bounds.filter((one) => one !== undefined).map((one) => (one < 0n ? 0n : one));
  return given.length === 0 ? undefined : given.reduce(least);
}
const minorIn = ({ scale, halfUp }: ModelLedger, text: string): bigint =>
  toMinor(readDecimal(text), scale, halfUp) as bigint;

function legsOfSend(facts: Facts, { amount, force, ledger: code }: SplitRequest, send: Send): Leg[] | string {
  const named = facts.ledgers.get(code);
  const refs = send.sources.map(({ account }) => ({ name: account }));
  const [missing] = refs.flatMap((ref) =>
    find(facts, ref) ? [] : (missingAccountError(named, ref, 'debit_account_not_found') ?? []),
  );
  if (missing !== undefined) return missing;
  const sources = refs.map((ref) => find(facts, ref) ?? emptyAccount(named!, ref));
  const ledger = named ?? sources[0]!.ledger;
  if (sources.some((source) => source.ledger !== ledger)) return 'accounts_must_have_the_same_ledger';
  const asked = amount === undefined ? undefined : minorIn(ledger, amount);
  const caps = send.sources.map(({ max, keep }, i) => {
    const above = keep === undefined ? undefined : availableOf({ ...sources[i]!, min: minorIn(ledger, keep) });
    return lowest(above, max === undefined ? undefined : minorIn(ledger, max), asked);
  });
  const offers = caps.map((cap, i) => lowest(cap, availableOf(sources[i]!)));
  if (!offers.every((offer) => offer !== undefined)) return 'source_unlimited';
  const total = asked ?? sum(offers);
  if (total === 0n) return [];
  const fixed = send.destinations.map((one) => (one.amount === undefined ? 0n : minorIn(ledger, one.amount)));
  const rest = total - sum(fixed);
  const hasShares = send.destinations.some(({ share }) => share !== undefined);
  if (rest < 0n && asked === undefined) return 'insufficient_funds';
  if (rest < 0n || (rest > 0n && !hasShares)) return 'send_amounts_mismatch';
  for (const i of [...offers.keys()].reverse())
    if (force && sum(offers) < total) offers[i] = least(caps[i]!, offers[i]! + total - sum(offers));
  if (sum(offers) < total) return 'insufficient_funds';
  const wanted = hasShares ? sharedOut(ledger, send, total, fixed) : fixed;
  // Lay the sources and the destinations out on two lines. Each overlap is a transfer.
  const end = (amounts: readonly bigint[], i: number): bigint => sum(amounts.slice(0, i + 1));
  return send.sources.flatMap((source, s) =>
    send.destinations.flatMap((destination, d): Leg[] => {
      const [given, taken] = [end(offers, s - 1), end(wanted, d - 1)];
      const minor = least(end(offers, s), end(wanted, d)) - (given > taken ? given : taken);
      const kind = { flags: send.isPending ? TransferFlag.PENDING : 0, timeoutMs: send.timeoutMs };
      return minor > 0n
        ? [
            {
              kind: 'transfer',
              debit: { name: source.account },
              credit: { name: destination.account },
              amount: { minor },
              ...kind,
            },
          ]
        : [];
    }),
  );
}

/** A send with a `max` on a destination must have a `remaining` one. */
function sharedOut(ledger: ModelLedger, send: Send, total: bigint, fixed: bigint[]): bigint[] {
  const caps = send.destinations.map(({ max }) => (max === undefined ? total : minorIn(ledger, max)));
  for (const [i, { amount, share }] of send.destinations.entries())
    if (!amount && !share) fixed[i] = least(caps[i]!, total - sum(fixed));
  const parts = divided(total - sum(fixed), weightsOf(send)).map((part, i) => least(caps[i]!, part + fixed[i]!));
  return parts.map((part, i) => (send.destinations[i]!.share === 'remaining' ? part + total - sum(parts) : part));
}

function weightsOf({ destinations }: Send): bigint[] {
  const ratios = destinations.map(
    ({ share }) => (share?.includes('/') ? share : '0/1').split('/').map(BigInt) as [bigint, bigint],
  );
  const whole = ratios.reduce((product, [, below]) => product * below, 1n);
  const weights = ratios.map(([above, below]) => (above * whole) / below);
  return weights.map((weight, i) => (destinations[i]!.share === 'remaining' ? whole - sum(weights) : weight));
}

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

function legsOfFollowUp(facts: Facts, request: SplitRequest, order: FollowUp, time: number): Leg[] | string {
  const { action, keepRest, targets, share } = order;
  const stored = targets.map(({ id }) => facts.transfers.get(keyOf(id)));
  if (stored.some((one) => one?.outcome.result !== 'ok'))
    return `${action === 'reverse' ? 'reversed' : 'pending'}_transfer_not_found`;
  const isForcedPost = request.force === true && action === 'post';
  const { hasRules6, hasRules7 } = stored[0]!.ledger!;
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
  const forced =
    isForcedPost && hasRules7 ? forcedBasis(holds, firstHeld, hasEnded, request.amount !== undefined) : undefined;
  const isExcess = forced?.isExcess ?? (hasEnded && states.some(([, why]) => why.endsWith('already_posted')));
  if (isExcess && request.amount === undefined) return 'pending_transfer_already_posted';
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
  const amount = request.amount === undefined ? sum(left) : minorIn(stored[0]!.ledger!, request.amount);
  const numbers = [...new Set(targets.map(({ leg }) => leg))].sort((a, b) => a - b);
  const originals = numbers.map((number) => {
    const own = (_: unknown, i: number): boolean => targets[i]!.leg === number;
    const { debit, credit } = stored.find(own)!;
    // The older rules divide the gross total, as if no account passed money on.
    const [from, to] = hasRules6 ? [debit!.name, credit!.name] : ['payers', 'payees'];
    return {
      from,
      to,
      left: sum(left.filter(own)),
      whole: sum(wholes.filter(own)),
      reserved: sum((forced?.reserved ?? left).filter(own)),
    };
  });
  const mayExceed = isForcedPost && request.amount !== undefined;
  const shares = netDivision(originals, order, amount, mayExceed, isExcess, hasRules7);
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
  return action === 'reverse' ? inOrderOfReversal(legs, targets, hasRules7) : legs;
}

function inOrderOfReversal(legs: Leg[], targets: FollowUp['targets'], hasRules7: boolean): Leg[] {
  const passesThrough = targets.some(({ credit }) => targets.some(({ debit }) => debit === credit));
  if (!passesThrough) return legs;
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
