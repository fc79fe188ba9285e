/** Finds the rows of a statement that seem paid, but may be further payments that look the same. */
import { type Decimal } from 'decimal.js';
import { PARTY_LABEL, REFERENCE_LABEL } from '../../../../books/import-files/statement/statement-fields';
import { comparableText, contentId, isAmbiguousKey } from '../../../../books/import-files/ids/derived-ids';
import { type TransferView } from '../../../../client';
import { midnightOf } from '../../../../text/calendar';
import { type ImportOptions } from '../import-options';
import { type Difference } from '../journal/compare';
import { answerAt } from '../overlap-answers';
import { netOf, type StatementRow } from './statement-rows';

interface Evidence {
  readonly history: readonly TransferView[];
  /** The days on which the account has transfers. */
  readonly knownDays: ReadonlySet<number>;
  /** What the account would lack if only the rows with new ids were paid. Undefined if the file has no balance. */
  readonly lacking: Decimal | undefined;
  readonly hasNewRows: boolean;
}

/** Only the first and the last day of a file can be divided between two exports. */
export function equalPayments(
  rows: readonly StatementRow[],
  evidence: Evidence,
  { overlap, resume }: ImportOptions,
): Difference[] {
  const { history, knownDays, lacking, hasNewRows } = evidence;
  const indexes = new Map(rows.map((row, index) => [row, index]));
  const as = (finding: Difference['finding'], list: readonly StatementRow[]): Difference[] =>
    list.map((row) => ({ finding, index: indexes.get(row) }));
  const dayOf = ({ time }: StatementRow): number => midnightOf(time);
  const edges = [dayOf(rows[0]!), dayOf(rows.at(-1)!)];
  const paid = rows.filter(({ isPaid }) => isPaid);
  if (lacking) {
    // Some banks change references from one download to the next, so the balance must confirm them.
    const renamed = rowsOfOtherParties(rows, history, REFERENCE_LABEL);
    const continuesDay = paid.every((row) => row.contentKey && dayOf(row) === edges[0]) && lacking.equals(netOf(paid));
    return renamed.length > 0 ? as('renamed', renamed) : as('identical', continuesDay ? paid : []);
  }
  const renamed = rowsOfOtherParties(
    rows.filter((row) => edges.includes(dayOf(row))),
    history,
    PARTY_LABEL,
  );
  const namedKeys = new Set(renamed.map(({ contentKey }) => contentKey));
  const hasPaidInside = paid.some((row) => !edges.includes(dayOf(row)));
  const identical = [...new Set(resume ? [] : edges)].flatMap((day) => {
    const fromEdge = day === edges[0] ? rows : rows.toReversed();
    const nextDay = midnightOf(fromEdge.find((row) => dayOf(row) !== day)?.time ?? NaN);
    const ofDay = paid.filter((row) => dayOf(row) === day);
    const isAmbiguous = ofDay.every(({ contentKey, text }) => contentKey && isAmbiguousKey(contentKey, text));
    // Several different rows in succession, or rows of two days, do not recur by chance.
    const repeatsSequence =
      new Set(ofDay.map(({ contentKey }) => contentKey)).size > 1 &&
      fromEdge.slice(0, ofDay.length).every(({ isPaid }) => isPaid);
    // The bank may have changed the rows of the next day, but further days then show that the exports overlap.
    const repeatsDays = paid.some((row) => dayOf(row) === nextDay) || (hasPaidInside && knownDays.has(nextDay));
    return !isAmbiguous || repeatsSequence || repeatsDays
      ? []
      : ofDay.filter(({ contentKey }) => !namedKeys.has(contentKey));
  });
  if (hasNewRows) return [...as('renamed', renamed), ...as('identical', identical)];
  // A file that is repeated finds its own rows, and must not pay them again.
  const skipsRows = rows.some(({ isPaid, line }) => !isPaid && answerAt(overlap, line) === 'skip');
  const retaken = identical.filter(({ line }) => skipsRows && answerAt(overlap, line) === 'take');
  return [...as('renamed', renamed), ...as('retaken', retaken)];
}

/** Returns the rows that seem paid only because an equal payment has another party or reference in `label`. */
export function rowsOfOtherParties(
  rows: readonly StatementRow[],
  history: readonly TransferView[],
  label: string,
): StatementRow[] {
  const parties = new Map(history.map(({ id, labels }) => [id, labels?.[label]]));
  const groups = new Map<string, StatementRow[]>();
  for (const row of rows) if (row.contentKey && row.labels?.[label]) groups.getOrInsert(row.contentKey, []).push(row);
  return [...groups].flatMap(([key, group]) => {
    const counts = new Map<string, number>();
    const add = (party: string, change: number): number => {
      const count = (counts.get(comparableText(party)) ?? 0) + change;
      counts.set(comparableText(party), count);
      return count;
    };
    for (let occurrence = 1; parties.has(contentId(key, occurrence)); occurrence++) {
      const party = parties.get(contentId(key, occurrence));
      if (party === undefined) return [];
      add(party, 1);
    }
    const unknown = counts.size === 0 ? [] : group.filter(({ labels }) => add(labels?.[label] ?? '', -1) < 0);
    const missing = unknown.length - group.filter(({ isPaid }) => !isPaid).length;
    return unknown.filter(({ isPaid }) => isPaid).slice(0, Math.max(0, missing));
  });
}
