/** The model of the transfers that a settlement stands for (docs/rules-of-money.md, "Settlements"). */
import { type Send, type Settlement, type SplitRequest } from '../../../src/ledger/commands/split-command';
import { minorIn } from './decimals';
import { netLeft } from './division';
import { type Facts, keyOf, type Leg, type ModelHold } from './facts';
import { legsOfFollowUp } from './follow-ups';
import { legsOfSend } from './sends';

/** What a forced post with `keep_rest` has left of an expired hold is still expired. */
function hasExpiredRest({ status, hasFinalPost, isUsedUp, capturedLate = 0n, amount }: ModelHold): boolean {
  return status === 'posted' && !hasFinalPost && !isUsedUp && capturedLate < amount;
}

/** Whether the holds, of which none is open, were captured in parts without anybody having ended the reservation. */
function areUsedUp(holds: ModelHold[], { endedWithCapture }: Settlement): boolean {
  const isSmaller = (hold: ModelHold) => hold.isUsedUp || (!hold.isVoidedWithAll && endedWithCapture);
  const [posted, voided] = ['posted', 'voided'].map((status) => holds.filter((hold) => hold.status === status));
  return (
    posted!.length > 0 &&
    posted!.every(({ isUsedUp }) => isUsedUp) &&
    voided!.every(isSmaller) &&
    !holds.some(({ hasFinalPost }) => hasFinalPost)
  );
}

const withPaid = (legs: Leg[] | string, paid: bigint): [Leg[], bigint] | string =>
  typeof legs === 'string' ? legs : [legs, paid];

/** Returns the legs that end the holds, and what they pay of the cost. */
function endOfHolds(facts: Facts, request: SplitRequest, order: Settlement, time: number): [Leg[], bigint] | string {
  const cost = minorIn(facts.ledgers.get(request.ledger)!, request.amount!);
  const holds = order.targets.map(({ id }) => facts.holdOf.get(keyOf(id))!);
  const open = holds.filter(({ status }) => status === 'pending');
  if (open.some(({ expiresAt }) => expiresAt <= time)) return 'pending_transfer_expired';
  const hasExpired = holds.some((hold) => hold.status === 'expired' || (open.length > 0 && hasExpiredRest(hold)));
  if (open.length === 0)
    return holds.length === 0 || hasExpired || areUsedUp(holds, order)
      ? [[], 0n]
      : `pending_transfer_already_${holds[0]!.status}`;
  const legsOf = (action: 'post' | 'void', amount?: string) =>
    legsOfFollowUp(facts, { ...request, force: false, amount }, { ...order, action }, time);
  if (hasExpired || cost === 0n) return withPaid(legsOf('void'), 0n);
  const held = netLeft(
    holds.map((hold) => ({
      from: hold.debit.name,
      to: hold.credit.name,
      whole: facts.transfers.get(hold.transfer)!.outcome.amount,
      left: open.includes(hold) ? hold.amount : 0n,
      reserved: 0n,
    })),
  );
  if (held <= 0n) return 'amount_not_divisible';
  return withPaid(legsOf('post', cost < held ? request.amount : undefined), cost < held ? cost : held);
}

/** Returns the facts with the balances that the legs leave. */
function after(facts: Facts, legs: readonly Leg[]): Facts {
  const accounts = facts.accounts.map((account) => ({ ...account }));
  for (const leg of legs) {
    if (leg.kind !== 'refer') continue;
    const hold = facts.holdOf.get(keyOf(leg.to))!;
    const [debit, credit] = [hold.debit, hold.credit].map((account) => accounts[facts.accounts.indexOf(account)]!);
    const moved = leg.action === 'post' ? hold.amount : 0n;
    debit!.debitsHeld -= hold.amount;
    credit!.creditsHeld -= hold.amount;
    debit!.debits += moved;
    credit!.credits += moved;
  }
  return { ...facts, accounts };
}

export function legsOfSettlement(facts: Facts, request: SplitRequest, send: Send, time: number): Leg[] | string {
  const ending = endOfHolds(facts, request, send.settles!, time);
  if (typeof ending === 'string') return ending;
  const [legs, paid] = ending;
  const ledger = facts.ledgers.get(request.ledger)!;
  const rest = minorIn(ledger, request.amount!) - paid;
  if (rest === 0n) return legs;
  if (!request.force) return 'pending_transfer_amount_exceeded';
  const digits = String(rest).padStart(ledger.scale + 1, '0');
  const point = digits.length - ledger.scale;
  const amount = ledger.scale === 0 ? digits : `${digits.slice(0, point)}.${digits.slice(point)}`;
  const overrun = legsOfSend(after(facts, legs), { ...request, amount }, send, time);
  return typeof overrun === 'string' ? overrun : [...legs, ...overrun];
}
