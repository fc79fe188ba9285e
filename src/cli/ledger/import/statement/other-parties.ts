import { type TransferView } from '../../../../client';
import { comparableText, contentId } from '../../../../books/import-files/statement/statement-ids';
import { type FileRow } from './overlap';

/** Returns the rows that seem paid only because an equal payment has another party or reference in `label`. */
export function rowsOfOtherParties(
  rows: readonly FileRow[],
  history: readonly TransferView[],
  label: string,
): FileRow[] {
  const parties = new Map(history.map(({ id, labels }) => [id, labels?.[label]]));
  const groups = new Map<string, FileRow[]>();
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
