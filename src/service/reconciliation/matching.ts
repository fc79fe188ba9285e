/**
 * Matches the lines of a bank statement to transfers. A line and a transfer are matched only if neither has another
 * candidate, so the result never depends on the order of the input. Amounts are in minor units, and positive for money
 * that the bank received.
 */

import { lastIndexWhere } from '../../log/binary-search';

export interface Item {
  readonly amount: bigint;
  /** The time in microseconds since the Unix epoch. Undefined for a statement line without a date. */
  readonly time: number | undefined;
  /**
   * The ids, label values and words that can identify this item. A statement line and a transfer are matched through
   * such references.
   */
  readonly references: readonly string[];
}

export interface StatementLine extends Item {
  readonly id: string;
}

export interface LedgerItem extends Item {
  readonly time: number;
  /** The id of the statement line that an earlier reconciliation matched this transfer to. */
  readonly reconciledWith: string | undefined;
}

export type MatchedBy = 'earlier' | 'reference' | 'amount';
/** Why a line without a match must not be booked as a new transfer. */
export type Doubt = 'several_candidates' | 'amount_differs';

export interface Matching<Line, Transfer> {
  readonly matches: ReadonlyMap<Line, { readonly transfer: Transfer; readonly by: MatchedBy }>;
  readonly doubts: ReadonlyMap<Line, Doubt>;
}

/**
 * Maximum number of matching rounds. Several rounds are needed, because matching one pair can leave another item with
 * only a single candidate. Only a contrived statement would need more rounds than this.
 */
const MAX_ROUNDS = 20;

/** Finds up to two candidates for an item, which is enough to distinguish none, one and several. */
type Finder<T> = (item: Item) => readonly T[];

/**
 * Matches statement lines to transfers.
 * @param period the times that the statement covers; the end is exclusive
 */
export function match<Line extends StatementLine, Transfer extends LedgerItem>(
  allLines: readonly Line[],
  allTransfers: readonly Transfer[],
  windowMicros: number,
  period: { readonly start: number; readonly end: number },
): Matching<Line, Transfer> {
  const matches = new Map<Line, { transfer: Transfer; by: MatchedBy }>();
  const transferByEarlierLineId = new Map(allTransfers.map((transfer) => [transfer.reconciledWith, transfer]));
  for (const line of allLines) {
    const transfer = transferByEarlierLineId.get(line.id);
    if (transfer?.amount === line.amount && transferByEarlierLineId.delete(line.id))
      matches.set(line, { transfer, by: 'earlier' });
  }
  let lines = allLines.filter((line) => !matches.has(line));
  let transfers = allTransfers.filter(({ reconciledWith }) => reconciledWith === undefined);
  const matchBy = (by: MatchedBy, finder: <T extends Item>(items: readonly T[]) => Finder<T>): boolean => {
    const [findLines, findTransfers] = [finder(lines), finder(transfers)];
    const takenTransfers = new Set<Transfer>();
    for (const line of lines) {
      const [transfer, rival] = findTransfers(line);
      if (!transfer || rival || findLines(transfer).length > 1) continue;
      matches.set(line, { transfer, by });
      takenTransfers.add(transfer);
    }
    lines = lines.filter((line) => !matches.has(line));
    transfers = transfers.filter((transfer) => !takenTransfers.has(transfer));
    return takenTransfers.size > 0;
  };
  for (let round = 0, hasMatched = true; hasMatched && round < MAX_ROUNDS; round++) {
    hasMatched =
      matchBy('reference', (items) => createReferenceFinder(items, true)) ||
      matchBy('amount', (items) => createAmountFinder(items, windowMicros));
  }
  // Find the transfers of this period that were reconciled with a line that is not in this statement. Such a transfer
  // may still match a line of this statement, because the same line can have a different id in another export of the
  // statement.
  const orphanedTransfers = [...transferByEarlierLineId.values()].filter(
    ({ reconciledWith, time }) => reconciledWith !== undefined && time >= period.start && time < period.end,
  );
  const doubts = findAmbiguities(lines, [...transfers, ...orphanedTransfers], windowMicros);
  for (const line of lines) if (transferByEarlierLineId.has(line.id)) doubts.set(line, 'amount_differs');
  return { matches, doubts };
}

function findAmbiguities<Line extends Item>(
  lines: readonly Line[],
  transfers: readonly Item[],
  windowMicros: number,
): Map<Line, Doubt> {
  const [exact, near, named] = [
    createReferenceFinder(transfers, true),
    createAmountFinder(transfers, windowMicros),
    createReferenceFinder(transfers, false),
  ];
  const findLinesByReference = createReferenceFinder(lines, false);
  const doubts = new Map<Line, Doubt>();
  for (const line of lines) {
    if (exact(line).length + near(line).length > 0) doubts.set(line, 'several_candidates');
    else if (named(line).some((transfer) => findLinesByReference(transfer).length === 1))
      doubts.set(line, 'amount_differs');
  }
  return doubts;
}

function groupByKeys<T, Key>(items: readonly T[], keysOf: (item: T) => Iterable<Key>): Map<Key, T[]> {
  const groups = new Map<Key, T[]>();
  for (const item of items) {
    for (const key of keysOf(item)) {
      const group = groups.get(key);
      if (group) group.push(item);
      else groups.set(key, [item]);
    }
  }
  return groups;
}

function createReferenceFinder<T extends Item>(items: readonly T[], needsSameAmount: boolean): Finder<T> {
  const keysOf = ({ amount, references }: Item): Set<string> =>
    new Set(needsSameAmount ? references.map((reference) => `${amount} ${reference}`) : references);
  const groups = groupByKeys(items, keysOf);
  return (item) => {
    const found = [...keysOf(item)].map((key) => groups.get(key) ?? []);
    // Prefer references that identify a single item. A reference that many items share, such as a currency, must not
    // outweigh a unique reference.
    const uniqueCandidates = found.filter(({ length }) => length === 1).flat();
    return [...new Set(uniqueCandidates.length > 0 ? uniqueCandidates : found.flatMap((group) => group.slice(0, 2)))];
  };
}

/**
 * Returns a function that finds items with the same amount and a nearby date. An item without a date matches any date.
 */
function createAmountFinder<T extends Item>(items: readonly T[], windowMicros: number): Finder<T> {
  const sorted = items.filter(({ time }) => time !== undefined).sort((a, b) => (a.time as number) - (b.time as number));
  const datedByAmount = groupByKeys(sorted, ({ amount }) => [amount]);
  const undatedByAmount = groupByKeys(items, ({ amount, time }) => (time === undefined ? [amount] : []));
  return ({ amount, time }) => {
    const group = datedByAmount.get(amount) ?? [];
    const [from, to] = time === undefined ? [-Infinity, Infinity] : [time - windowMicros, time + windowMicros];
    const first = lastIndexWhere(group, (item) => (item.time as number) < from) + 1;
    const nearbyCandidates = group.slice(first, first + 2).filter((candidate) => (candidate.time as number) <= to);
    return [...nearbyCandidates, ...(undatedByAmount.get(amount)?.slice(0, 2) ?? [])];
  };
}
