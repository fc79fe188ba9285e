/**
 * Adds up what an account has spent, whichever limits it had at the time. A chart replaces the limits of any number of
 * accounts at once, so no row is moved when limits change.
 *
 * The rows of a kind of period belong to layouts. Rules version 5 has one layout, with keys from the names of the zones.
 * Later versions have one for each number of zones, with keys from the zones' order, because many names mean the same
 * zone. A debit is counted in one layout, and a hold gives back to that layout, so their sum counts everything once.
 */
import { type KeyedUsage, type SpendingTable, type Usage, keyOfPeriod } from '../tables/spending-table';
import { kindOfPeriod } from './calendar';
import { type Meter, layoutOfKey } from './spending-policy';

/** Returns the usage of the latest period that is even or odd like `period`. */
export function totalUsage(table: SpendingTable, account: number, meter: Meter, period: number): Usage {
  const ownKey = keyOfPeriod(meter.key, period);
  const ownLayout = layoutOfKey(ownKey);
  if (ownLayout === 0) return table.get(account, 0, ownKey);
  const all = table.all(account, 0);
  const hasNamedRows = ownLayout > 1 && all.some(({ key }) => key - (key % 2) === meter.namedKey);
  const rows = all.filter((row) => {
    const layout = layoutOfKey(row.key);
    if (layout === ownLayout) return row.key === ownKey;
    if (layout === 0 && hasNamedRows) return row.key === keyOfPeriod(meter.namedKey, period);
    return row.key !== 0 && row.period % 2 === period % 2 && kindOfPeriod(row.period) === meter.per;
  });
  return rows.length === 1 ? rows[0]! : sumOfLatest(rows);
}

/** The zones of one layout have counted the same debits, so only the largest of their usages is added. */
function sumOfLatest(rows: readonly KeyedUsage[]): Usage {
  const total = { period: Math.max(0, ...rows.map(({ period }) => period)), count: 0, amount: 0n };
  for (const layout of new Set(rows.map(({ key }) => layoutOfKey(key)))) {
    const zones = rows.filter(({ key, period }) => period === total.period && layoutOfKey(key) === layout);
    total.count += Math.max(0, ...zones.map(({ count }) => count));
    total.amount += zones.reduce((most, { amount }) => (amount > most ? amount : most), 0n);
  }
  return total;
}
