/**
 * Usage is stored under the name of a limit's time zone, but many names mean the same zone. A meter that an account
 * has never used therefore goes on with the rows of the meter that it has replaced. This is worked out when the limits
 * are used, because a chart replaces the limits of any number of accounts at once.
 */
import { type SpendingTable } from '../tables/spending-table';
import { kindOfPeriod } from './calendar';
import { Meter, type SpendingPolicy } from './spending-policy';

export function withInheritedUsage(policy: SpendingPolicy, table: SpendingTable, account: number): SpendingPolicy {
  const isUnused = ({ key }: Meter): boolean =>
    table.get(account, 0, key).period === 0 && table.get(account, 0, key + 1).period === 0;
  if (!policy.meters.some(isUnused)) return policy;
  const unused = policy.meters.filter(isUnused);
  const replacedRows = table
    .all(account, 0)
    .map(({ key, period }) => ({ key: key - (key % 2), period }))
    .filter(({ key }) => key !== 0 && policy.meters.every((meter) => meter.key !== key))
    .sort((a, b) => b.period - a.period);
  const meters = policy.meters.map((meter) => {
    const heirs = unused.filter(({ per }) => per === meter.per);
    const keys = new Set(replacedRows.filter(({ period }) => kindOfPeriod(period) === meter.per).map(({ key }) => key));
    // The order of the periods changes at every midnight, but that of the keys does not.
    const key = [...keys].slice(0, heirs.length).sort((a, b) => a - b)[heirs.indexOf(meter)];
    return key === undefined ? meter : new Meter(meter.per, meter.zone, key);
  });
  const limits = policy.limits.map((one) => ({ ...one, meter: one.meter && meters[policy.meters.indexOf(one.meter)] }));
  return { limits, meters };
}
