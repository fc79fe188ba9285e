/** The model of what the reversal of a transaction does under rules version 9 to get at the money that it returns. */
import { type FollowUp, type SplitRequest } from '../../../src/ledger/commands/split-command';
import { availableOf } from './conditions';
import { minorIn } from './decimals';
import { least, sum } from './division';
import { type Facts, keyOf, type Leg } from './facts';

interface Return {
  readonly from: string;
  readonly to: string;
  readonly amount: bigint;
}

const returnOf = ({ debit, credit, amount }: any): Return => ({
  from: debit.name,
  to: credit.name,
  amount: amount.minor,
});
const netOf = (name: string, returns: readonly Return[]): bigint =>
  sum(returns.map(({ from, to, amount }) => (from === name ? amount : to === name ? -amount : 0n)));

/** @param left what each target had left before these reversals */
export function withReleases(
  facts: Facts,
  { targets, listedHolds = [] }: FollowUp,
  left: readonly bigint[],
  reversals: readonly Leg[],
  { time, force }: { time: number; force: boolean },
): Leg[] {
  const everything = targets.map(({ debit, credit }, i) => ({ from: debit, to: credit, amount: left[i]! }));
  const leadsBack = (from: string, to: string, steps = targets.length): boolean =>
    from === to || (steps > 0 && everything.some((one) => one.from === from && leadsBack(one.to, to, steps - 1)));
  const open = listedHolds
    .filter(({ debit }) => debit !== undefined)
    .map(({ id }) => ({ id, ...facts.holdOf.get(keyOf(id))! }))
    .filter(({ status, expiresAt }) => status === 'pending' && expiresAt > time)
    .sort((a, b) => (a.expiresAt === b.expiresAt ? 0 : a.expiresAt - b.expiresAt));
  const delays = open.filter(({ debit, credit }) => leadsBack(debit.name, credit.name, Math.min(targets.length, 5)));
  const releases: Leg[] = [];
  const releasedFor = (name: string): bigint =>
    sum(releases.map(returnOf).map(({ from, amount }) => (from === name ? amount : 0n)));
  for (const hold of new Set([...delays, ...open])) {
    const [debit, credit] = [{ name: hold.debit.name }, { name: hold.credit.name }];
    const returned = netOf(debit.name, reversals.map(returnOf));
    const held = sum(open.map((one) => (one.debit === hold.debit ? one.amount : 0n)));
    const kept = netOf(debit.name, everything) - returned;
    const wanted = delays.includes(hold) ? returned : least(returned, held - kept);
    const minor = least(hold.amount, wanted - releasedFor(debit.name));
    if (minor > 0n)
      releases.push({ kind: 'refer', action: 'void', to: hold.id, debit, credit, amount: { minor }, keepRest: true });
  }
  const ordered: Leg[] = [];
  const canPay = (leg: Leg): boolean => {
    const { from, amount } = returnOf(leg);
    const available = availableOf(facts.accounts.find(({ name }) => name === from)!);
    return available === undefined || available + releasedFor(from) - netOf(from, ordered.map(returnOf)) >= amount;
  };
  for (const _ of reversals)
    ordered.push(...reversals.filter((leg) => !ordered.includes(leg) && canPay(leg)).slice(0, 1));
  return [...releases, ...(force || ordered.length < reversals.length ? reversals : ordered)];
}

/** The reversal of the first target alone, from rules version 10 on. */
export function legsOfSingleRefund(facts: Facts, request: SplitRequest, order: FollowUp, time: number): Leg[] | string {
  const stored = order.targets.map(({ id }) => facts.transfers.get(keyOf(id))!);
  const left = stored.map(({ moved, reversed }) => moved - reversed);
  const [{ id: to, debit, credit }, { moved, ledger }] = [order.targets[0]!, stored[0]!];
  const minor = request.amount === undefined ? moved : minorIn(ledger!, request.amount);
  if (moved === 0n) return 'reversed_transfer_not_posted';
  if (minor > left[0]!) return 'reversed_transfer_amount_exceeded';
  const parties = { debit: { name: debit }, credit: { name: credit } };
  const reversal: Leg = { kind: 'refer', action: 'reverse', to, ...parties, amount: { minor } };
  return withReleases(facts, order, left, [reversal], { time, force: true });
}
