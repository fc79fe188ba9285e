/** Finds the unmatched lines that the ledger may already contain. Such a line is listed for review and never booked. */
import { hasSizeOfInstalment, isBankCharge } from './bank-charges';
import { groupsBySum, ItemsBySize } from './combinations';
import { DAY_MICROS, midnightOf } from '../../text/calendar';
import { hasRivalId, isOtherEvent, stripeKindsOf } from './events';
import {
  covers,
  createAmountFinder,
  daysAround,
  groupByKeys,
  isWithin,
  type LedgerItem,
  NEARBY_DAYS,
  type Period,
  sizeOf,
  type StatementLine,
  sumOf,
} from './items';
import { type ReferenceRanks } from './reference-ranks';
import { createShiftedFinder } from './shifted-days';

export const DOUBTS = ['several_candidates', 'amount_differs', 'possible_match', 'balances_agree'] as const;
export type Doubt = (typeof DOUBTS)[number];

export interface Review {
  readonly doubt: Doubt;
  /** The ids of up to MAX_CANDIDATES transfers or holds that could explain the line. */
  readonly candidates: readonly string[];
}

export interface Evidence {
  readonly ranks: ReferenceRanks;
  readonly windowMicros: number;
  readonly period: Period;
  readonly possiblyStored: ReadonlyMap<StatementLine, readonly LedgerItem[]>;
  /** The transfers from before the statement that count as outstanding. */
  readonly carried: ReadonlySet<LedgerItem>;
  /** The times at which every unmatched transfer was read. */
  readonly searched: Period;
  /** Whether older transfers were retired, so that not even their ids have found them. */
  readonly hasRetired?: boolean;
  /** The bank's closing balance minus the ledger's, and the part of that from before the statement, if known. */
  readonly balances: { readonly difference: bigint; readonly unexplained: bigint } | undefined;
}

const MAX_CANDIDATES = 10;
const MAX_COMPARED_GROUPS = 20;
/** Items that are this close in time are always tried as parts of one payment. */
const GROUP_MICROS = 31 * DAY_MICROS;
/** A bank may have deducted or added a fee of up to this share of a payment. */
const FEE_PERCENT = 5n;

/**
 * Returns the lines that must not be booked.
 * @param lines the lines without a match
 * @param transfers the transfers and holds that no line of this statement matches
 */
export function findDoubts(
  lines: readonly StatementLine[],
  transfers: readonly LedgerItem[],
  evidence: Evidence,
): Map<StatementLine, Review> {
  const doubts = new Map<StatementLine, Review>();
  if (lines.length === 0) return doubts;
  const note: Note = (line, doubt, candidates) => {
    if (candidates.length === 0 || doubts.has(line)) return;
    doubts.set(line, { doubt, candidates: [...new Set(candidates.slice(0, MAX_CANDIDATES).map(({ id }) => id))] });
  };
  for (const [line, stored] of evidence.possiblyStored) note(line, 'several_candidates', stored);
  noteNamed(lines, transfers, evidence, note);
  for (const [kinds, some] of groupByKeys(lines, (line) => [stripeKindsOf(line)]))
    noteAmounts(some, kinds === '' ? transfers : withoutOtherEvents(some, transfers), evidence, note);
  noteCorrections(lines, transfers, evidence, note);
  const rest = lines.filter((line) => !doubts.has(line));
  for (const line of rest)
    if (mayBeUnread(line, evidence)) doubts.set(line, { doubt: 'possible_match', candidates: [] });
  for (const line of alreadyInBalance(rest, evidence)) doubts.set(line, { doubt: 'balances_agree', candidates: [] });
  return doubts;
}

/** @param lines lines with the same kinds of Stripe's ids */
function withoutOtherEvents(lines: readonly StatementLine[], transfers: readonly LedgerItem[]): LedgerItem[] {
  const own = new Set(lines.flatMap(({ event }) => event!.ids));
  return transfers.filter((one) => one.names?.some((name) => own.has(name)) || !hasRivalId(lines[0]!.event!.ids, one));
}

/**
 * If the statement has lost a line that an earlier export had, a new line may replace it with any amount, as a card
 * payment replaces its reservation. A provider's report selects events, and never changes one.
 */
function noteCorrections(
  lines: readonly StatementLine[],
  transfers: readonly LedgerItem[],
  { period, windowMicros, balances }: Evidence,
  note: Note,
): void {
  const ofBank = lines.filter(({ event }) => !event?.isFromProvider);
  if (ofBank.length === 0) return;
  const reversed = new Set(transfers.map(({ reverses }) => reverses));
  const texts = new Set(ofBank.map(({ text }) => text));
  // An export can begin or end within a day, so there it takes the balances or a line with the same text.
  const inner = { start: period.start + DAY_MICROS, end: period.end - DAY_MICROS };
  const isLost = ({ id, clearedAt, clearedText }: LedgerItem): boolean =>
    clearedAt !== undefined &&
    isWithin(clearedAt, period) &&
    !reversed.has(id) &&
    (isWithin(clearedAt, inner) || (balances ? balances.unexplained === 0n : !!clearedText && texts.has(clearedText)));
  const lostByDay = groupByKeys(transfers.filter(isLost), (one) => [
    `${one.amount > 0n} ${midnightOf(one.clearedAt!)}`,
  ]);
  if (lostByDay.size === 0) return;
  for (const line of ofBank) {
    if (line.time === undefined) continue;
    const day = midnightOf(line.time);
    const candidates: LedgerItem[] = [];
    for (let other = day - GROUP_MICROS; other <= day + windowMicros; other += DAY_MICROS)
      candidates.push(...(lostByDay.get(`${line.amount > 0n} ${other}`)?.slice(0, MAX_CANDIDATES) ?? []));
    note(line, 'amount_differs', candidates.reverse());
  }
}

/** A provider's event is recorded close to its time, whereas a cheque can be of any age. */
function mayBeUnread(
  { time, event }: StatementLine,
  { searched, windowMicros, balances, hasRetired }: Evidence,
): boolean {
  if (!covers(searched, daysAround(time, windowMicros))) return true;
  if (event?.isFromProvider && !hasRetired) return false;
  const hasUnreadEarlier = searched.start > -Infinity && balances?.unexplained !== 0n;
  return hasUnreadEarlier || searched.end < daysAround(time, NEARBY_DAYS * DAY_MICROS).end;
}

function noteAmounts(
  lines: readonly StatementLine[],
  transfers: readonly LedgerItem[],
  evidence: Evidence,
  note: Note,
): void {
  const outstanding = possiblyOutstanding(transfers, evidence);
  const findShifted = createShiftedFinder(transfers.filter((one) => mayBeShiftedOut(one, evidence)));
  const findNear = createAmountFinder(outstanding, evidence.windowMicros, MAX_CANDIDATES);
  const findAnywhere = createAmountFinder(outstanding, Infinity, MAX_CANDIDATES);
  for (const line of lines) {
    note(line, 'several_candidates', findNear(line));
    note(line, 'several_candidates', findShifted(line));
    note(line, 'possible_match', findAnywhere(line));
  }
  const width = Number.isFinite(evidence.period.end) ? Math.max(GROUP_MICROS, evidence.windowMicros) : Infinity;
  for (const [some, nearby] of withNeighbours(lines, outstanding, width))
    noteBatchesAndFees(some, nearby, evidence.windowMicros, note);
  for (const [some, nearby] of withNeighbours(outstanding, lines, width)) noteInstalments(nearby, some, note);
  noteParts(lines, outstanding, evidence, note);
}

/** Records a doubt if there are candidates, unless the line already has one. */
type Note = (line: StatementLine, doubt: Doubt, candidates: readonly LedgerItem[]) => void;

/**
 * Whether a transfer may belong to a line of this statement. That includes a reconciled transfer of the period, because
 * its line can have a different id in another export.
 */
function isAvailable({ clearedAt }: LedgerItem, period: Period): boolean {
  return clearedAt === undefined || isWithin(clearedAt, period);
}

/** Whether a transfer was reconciled next to the period. An explained opening balance confirms the day before it. */
function mayBeShiftedOut({ clearedAt }: LedgerItem, { period, balances }: Evidence): boolean {
  const start = period.start - (balances?.unexplained === 0n ? 0 : DAY_MICROS);
  return (
    clearedAt !== undefined &&
    !isWithin(clearedAt, period) &&
    isWithin(clearedAt, { start, end: period.end + DAY_MICROS })
  );
}

/** If the carried transfers explain the opening balance, no other is outstanding, unless another one offsets it. */
function possiblyOutstanding(
  all: readonly LedgerItem[],
  { period, balances, windowMicros, carried }: Evidence,
): LedgerItem[] {
  const available = all.filter((transfer) => isAvailable(transfer, period));
  if (balances?.unexplained !== 0n) return available;
  const earlierAmounts = new Set(available.filter(({ time }) => time < period.start).map(({ amount }) => amount));
  return available.filter(
    (one) =>
      one.isHold ||
      carried.has(one) ||
      (one.clearedAt ?? one.time) >= period.start - windowMicros ||
      earlierAmounts.has(-one.amount),
  );
}

function noteNamed(
  lines: readonly StatementLine[],
  transfers: readonly LedgerItem[],
  { ranks, period }: Evidence,
  note: Note,
): void {
  const stored = groupByKeys(transfers, ({ reconciledWith }) => [reconciledWith]);
  const mentions = groupByKeys(lines, (line) => ranks.distinctiveOf(line));
  const owners = groupByKeys(transfers, (one) => (isAvailable(one, period) ? ranks.distinctiveOf(one) : []));
  const equals = groupByKeys(transfers, (one) => ranks.namesOf(one).map((name) => `${one.amount} ${name}`));
  for (const line of lines) {
    note(line, 'amount_differs', stored.get(line.id) ?? []);
    const names = ranks.namesOf(line);
    const candidatesIn = (group: readonly LedgerItem[] = []): LedgerItem[] =>
      group.slice(0, MAX_CANDIDATES).filter((one) => !isOtherEvent(line, one));
    const equal = names.flatMap((name) => candidatesIn(equals.get(`${line.amount} ${name}`)));
    note(line, equal.every(({ isHold }) => isHold) ? 'possible_match' : 'several_candidates', equal);
    const named = ranks
      .distinctiveOf(line)
      .filter((one) => names.includes(one) || mentions.get(one)!.length === 1)
      .flatMap((one) => candidatesIn(owners.get(one)));
    note(line, named.some(({ amount }) => amount === line.amount) ? 'several_candidates' : 'amount_differs', named);
  }
}

/** Divides `items` into intervals of time, and yields each with the `others` of that interval and the adjacent ones. */
function* withNeighbours<A extends StatementLine | LedgerItem, B extends StatementLine | LedgerItem>(
  items: readonly A[],
  others: readonly B[],
  width: number,
): Generator<[A[], B[]]> {
  const intervalOf = ({ time }: A | B): number[] => [Math.floor((time ?? 0) / width)];
  const othersByInterval = groupByKeys(others, intervalOf);
  for (const [interval, some] of groupByKeys(items, intervalOf))
    yield [some, [-1, 0, 1].flatMap((step) => othersByInterval.get(interval + step) ?? [])];
}

function noteBatchesAndFees(
  lines: readonly StatementLine[],
  transfers: readonly LedgerItem[],
  windowMicros: number,
  note: Note,
): void {
  const groups = groupsBySum(transfers, ({ references }) => references);
  const [incoming, outgoing] = [new ItemsBySize(transfers, 1n), new ItemsBySize(transfers, -1n)];
  for (const line of lines) {
    note(line, 'possible_match', nearestGroup(groups.get(line.amount) ?? [], line));
    const bySize = line.amount > 0n ? incoming : outgoing;
    const differsByFee = ({ amount, time }: LedgerItem): boolean =>
      isWithin(time, daysAround(line.time, windowMicros)) &&
      sizeOf(amount - line.amount) * 100n <= sizeOf(amount) * FEE_PERCENT;
    note(line, 'amount_differs', bySize.around(line.amount, MAX_CANDIDATES).filter(differsByFee));
  }
}

/** A recurring payment has a group of the same sum in each month. */
function nearestGroup(groups: readonly LedgerItem[][], line: StatementLine): readonly LedgerItem[] {
  const distanceOf = (group: readonly LedgerItem[]): number =>
    Math.max(...group.slice(0, MAX_CANDIDATES).map(({ time }) => Math.abs(time - (line.time ?? time))));
  const compared = groups.slice(0, MAX_COMPARED_GROUPS);
  const distances = compared.map(distanceOf);
  return compared[distances.indexOf(Math.min(...distances))] ?? [];
}

/**
 * Other instalments may be on other statements, a batch may include a fee, and not every combination was tried. A line
 * is therefore new only if all open transfers of its direction are too small for it, or if it is a bank's charge and
 * nothing but its direction connects it to them.
 */
function noteParts(
  lines: readonly StatementLine[],
  transfers: readonly LedgerItem[],
  { period: { start, end }, balances, carried }: Evidence,
  note: Note,
): void {
  const isSettled = (one: LedgerItem): boolean =>
    one.clearedAt !== undefined ||
    (balances?.unexplained === 0n && one.time < start && !one.isHold && !carried.has(one));
  const open = transfers.filter((one) => !isSettled(one) && one.time < end + NEARBY_DAYS * DAY_MICROS);
  const likely = open.filter(({ mayIncludeCharges }) => mayIncludeCharges);
  const [incoming, outgoing] = ([1n, -1n] as const).map((sign) => ({
    bySize: new ItemsBySize(open, sign),
    likelyBySize: new ItemsBySize(likely, sign),
  }));
  for (const line of lines) {
    const { bySize, likelyBySize } = line.amount > 0n ? incoming! : outgoing!;
    const isCharge = isBankCharge(line);
    const withoutFee = line.amount - (line.amount * FEE_PERCENT) / 100n;
    const mayInclude = ({ amount }: LedgerItem): boolean => !isCharge || hasSizeOfInstalment(line.amount, amount);
    if (isCharge) note(line, 'possible_match', likelyBySize.atLeast(withoutFee, MAX_CANDIDATES));
    note(line, 'possible_match', bySize.atLeast(withoutFee, MAX_CANDIDATES).filter(mayInclude));
    note(line, 'possible_match', bySize.possibleParts(withoutFee, MAX_CANDIDATES));
  }
}

function noteInstalments(lines: readonly StatementLine[], transfers: readonly LedgerItem[], note: Note): void {
  const groups = groupsBySum(lines, ({ text }) => [`"${text.replace(/\d/g, '')}`]);
  for (const [amount, equal] of groupByKeys(transfers, (transfer) => [transfer.amount]))
    for (const line of groups.get(amount)?.flat() ?? []) note(line, 'possible_match', equal);
}

/** Returns the lines that the ledger's balance appears to include, although no transfer was found for them. */
function alreadyInBalance(lines: readonly StatementLine[], { balances }: Evidence): readonly StatementLine[] {
  if (!balances) return [];
  const { difference, unexplained } = balances;
  const sum = sumOf(lines);
  if (difference === 0n) return sum === 0n ? [] : lines;
  if (unexplained === 0n) return [];
  return sum === -unexplained ? lines : lines.filter(({ amount }) => amount === -unexplained);
}
