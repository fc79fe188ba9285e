/** The transfers that a send, or a post, void or reversal of a whole transaction, stands for. */
import { type ReferringCommand, type TransferCommand } from '../../../src/ledger/commands/commands';
import {
  type FollowUp,
  type Send,
  type SplitCommand,
  type SplitRequest,
  type Target,
} from '../../../src/ledger/commands/split-command';
import { TransferFlag } from '../../../src/ledger/commands/transfer-fields';
import { availableOf } from './conditions';
import { readDecimal, toMinor } from './decimals';
import { type Facts, keyOf, type ModelLedger } from './facts';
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
    return {
      ...leg,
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

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((a, b) => a + b, 0n);
const least = (a: bigint, b: bigint): bigint => (a < b ? a : b);
function lowest(...bounds: (bigint | undefined)[]): bigint | undefined {
  const given = bounds.filter((one) => one !== undefined).map((one) => (one < 0n ? 0n : one));
  return given.length === 0 ? undefined : given.reduce(least);
}
const minorIn = ({ scale, halfUp }: ModelLedger, text: string): bigint =>
  toMinor(readDecimal(text), scale, halfUp) as bigint;

/** Rounds each part down, and hands out the leftover units from the top. */
function divided(amount: bigint, weights: readonly bigint[]): bigint[] {
  const parts = weights.map((weight) => (amount * weight) / sum(weights));
  for (let i = 0; sum(parts) < amount; i++) if (weights[i]! > 0n) parts[i]! += 1n;
  return parts;
}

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

function legsOfFollowUp(
  facts: Facts,
  request: SplitRequest,
  { action, keepRest, targets }: FollowUp,
  time: number,
): Leg[] | string {
  const stored = targets.map(({ id }) => facts.transfers.get(keyOf(id)));
  if (stored.some((one) => one?.outcome.result !== 'ok'))
    return `${action === 'reverse' ? 'reversed' : 'pending'}_transfer_not_found`;
  const isForcedPost = request.force === true && action === 'post';
  const isLate = targets.map((target) => leftOf(facts, action, target, time)[1] === 'pending_transfer_expired');
  const states = targets.map((target) => leftOf(facts, action, target, isForcedPost && !keepRest ? 0 : time));
  const left = states.map(([amount]) => amount);
  if (action === 'post' && states.some(([, why]) => why === 'pending_transfer_expired'))
    return 'pending_transfer_expired';
  if (isForcedPost && isLate.includes(true) && states.some(([, why]) => why.endsWith('already_posted')))
    return 'pending_transfer_already_posted';
  if (sum(left) === 0n) return states[0]![1];
  const amount = request.amount === undefined ? sum(left) : minorIn(stored[0]!.ledger!, request.amount);
  if (amount > sum(left) && !isForcedPost)
    return `${action === 'reverse' ? 'reversed' : 'pending'}_transfer_amount_exceeded`;
  const numbers = [...new Set(targets.map(({ leg }) => leg))].sort((a, b) => a - b);
  const shares = divided(
    amount,
    numbers.map((number) => sum(left.filter((_, i) => targets[i]!.leg === number))),
  );
  const legs = targets.flatMap(({ id: to, leg, debit, credit }, i): Leg[] => {
    const minor = least(amount > sum(left) ? amount : left[i]!, shares[numbers.indexOf(leg)]!);
    shares[numbers.indexOf(leg)]! -= minor;
    const refer = { kind: 'refer', to, debit: { name: debit }, credit: { name: credit } } as const;
    const releasesAll =
      action === 'post' ? minor === 0n && !keepRest : action === 'void' && request.amount === undefined;
    if (releasesAll && left[i]! > 0n && !isLate[i]) return [{ ...refer, action: 'void', amount: undefined }];
    return minor > 0n ? [{ ...refer, action, amount: { minor }, keepRest: keepRest || action === 'void' }] : [];
  });
  const passesThrough = targets.some(({ credit }) => targets.some(({ debit }) => debit === credit));
  return action === 'reverse' && passesThrough ? legs.reverse() : legs;
}
