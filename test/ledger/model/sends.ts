/** The model of the transfers that a send stands for. */
import { TransferFlag } from '../../../src/ledger/codecs/transfer-fields';
import { type Destination, type Send, type SplitRequest } from '../../../src/ledger/commands/split-command';
import { availableOf } from './conditions';
import { minorIn } from './decimals';
import { divided, least, sum } from './division';
import { type Facts, type Leg, type ModelLedger } from './facts';
import { expandedSources, hasLapsed, namedSources, payerError, timeOfUsage } from './grants';
import { emptyAccount, find, missingAccountError } from './transfers';

function lowest(...bounds: (bigint | undefined)[]): bigint | undefined {
  const given = bounds.filter((one) => one !== undefined).map((one) => (one < 0n ? 0n : one));
  return given.length === 0 ? undefined : given.reduce(least);
}

/** Returns the ledger of a send, or the refusal that its named accounts cause. */
function ledgerOfSend(facts: Facts, request: SplitRequest, send: Send): ModelLedger | string {
  const named = facts.ledgers.get(request.ledger);
  const errorOf = ({ account: name }: { account: string }, notFound: string): string | undefined =>
    find(facts, { name }) ? undefined : missingAccountError(named, { name }, notFound);
  const ledgerOf = ({ account: name }: { account: string }): ModelLedger => find(facts, { name })?.ledger ?? named!;
  const sources = namedSources(send);
  const [missing] = sources.flatMap((source) => errorOf(source, 'debit_account_not_found') ?? []);
  if (missing !== undefined) return missing;
  const ledger = request.ledger === '' ? ledgerOf(sources[0]!) : named;
  if (!ledger || sources.some((source) => ledgerOf(source) !== ledger)) return 'accounts_must_have_the_same_ledger';
  const [owner] = sources.flatMap(({ account: name, grants }) => (grants ? (find(facts, { name }) ?? []) : []));
  const blocked = owner && payerError(owner, request.force && !request.unforcedAccounts?.has(owner.name));
  if (blocked) return blocked;
  for (const destination of send.destinations.filter(({ upTo }) => upTo !== undefined)) {
    if (errorOf(destination, 'credit_account_not_found')) return 'credit_account_not_found';
    if (ledgerOf(destination) !== ledger) return 'accounts_must_have_the_same_ledger';
  }
  return ledger;
}

/** Returns the most that a destination takes, or undefined if it takes any amount. */
function roomOf(facts: Facts, ledger: ModelLedger, { account: name, max, upTo }: Destination): bigint | undefined {
  const { credits = 0n, creditsHeld = 0n, debits = 0n } = find(facts, { name }) ?? {};
  return lowest(
    max === undefined ? undefined : minorIn(ledger, max),
    upTo === undefined ? undefined : minorIn(ledger, upTo) - (credits - debits) - creditsHeld,
  );
}

export function legsOfSend(facts: Facts, request: SplitRequest, asSent: Send, time: number): Leg[] | string {
  const { amount, force } = request;
  const ledger = ledgerOfSend(facts, request, asSent);
  if (typeof ledger === 'string') return ledger;
  const send = { ...asSent, sources: expandedSources(facts, asSent, timeOfUsage(facts, request, time)) };
  const sources = send.sources.map(({ account: name }) => find(facts, { name }) ?? emptyAccount(ledger, { name }));
  const borrows = send.sources.some(({ keep, max }, i) => !keep && !max && (sources[i]!.min ?? 0n) < 0n);
  if (ledger.hasRules9 && amount === undefined && borrows) return 'source_may_overdraw';
  const rooms = send.destinations.map((destination) => roomOf(facts, ledger, destination));
  const onlyFills = amount === undefined && send.destinations.every((one) => one.upTo && !one.amount && !one.share);
  const asked = amount === undefined ? undefined : minorIn(ledger, amount);
  const most = onlyFills ? sum(rooms as bigint[]) : asked;
  const caps = send.sources.map(({ max, keep }, i) => {
    const above = keep === undefined ? undefined : availableOf({ ...sources[i]!, min: minorIn(ledger, keep) });
    const isLapsed = ledger.hasRules10 && hasLapsed(facts, request, asSent, sources[i]!.name, time);
    return lowest(above, max === undefined ? undefined : minorIn(ledger, max), most, isLapsed ? 0n : undefined);
  });
  const offers = caps.map((cap, i) => lowest(cap, availableOf(sources[i]!)));
  if (!offers.every((offer) => offer !== undefined)) return 'source_unlimited';
  // Whichever line is shorter ends the overlaps.
  if (onlyFills) return transfersOf(send, offers, rooms as bigint[]);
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
  return transfersOf(send, offers, hasShares ? sharedOut(send, rooms, total, fixed) : fixed);
}

/** Lays the sources and the destinations out on two lines, and returns how far each pair overlaps. */
function overlaps(offers: readonly bigint[], wanted: readonly bigint[]): bigint[][] {
  const end = (amounts: readonly bigint[], i: number): bigint => sum(amounts.slice(0, i + 1));
  return offers.map((_, s) =>
    wanted.map((_, d) => {
      const [given, taken] = [end(offers, s - 1), end(wanted, d - 1)];
      return lowest(least(end(offers, s), end(wanted, d)) - (given > taken ? given : taken))!;
    }),
  );
}

/** Keeps the totals of each source and each destination, but lets each source pay all destinations. */
function inProportion(table: bigint[][]): bigint[][] {
  const paid = table.map(sum);
  let lacking = table[0]!.map((_, d) => sum(table.map((row) => row[d]!)));
  return paid.map((amount) => {
    const row = amount === 0n ? [] : divided(amount, lacking);
    lacking = lacking.map((left, d) => left - (row[d] ?? 0n));
    return row;
  });
}

function transfersOf(send: Send, offers: readonly bigint[], wanted: readonly bigint[]): Leg[] {
  const inOrder = overlaps(offers, wanted);
  const table = send.sources.some(({ grants }) => grants) ? inProportion(inOrder) : inOrder;
  const kind = { flags: send.isPending ? TransferFlag.PENDING : 0, timeoutMs: send.timeoutMs };
  return send.sources.flatMap((source, s) =>
    send.destinations.flatMap((destination, d): Leg[] => {
      const [debit, credit, minor] = [{ name: source.account }, { name: destination.account }, table[s]![d]];
      return minor ? [{ kind: 'transfer', debit, credit, amount: { minor }, ...kind }] : [];
    }),
  );
}

/** A send with a `max` or `up_to` on a destination must have a `remaining` one. */
function sharedOut(send: Send, rooms: readonly (bigint | undefined)[], total: bigint, fixed: bigint[]): bigint[] {
  const caps = rooms.map((room) => room ?? total);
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
