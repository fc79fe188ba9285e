/** Reports a ledger's activity: volume per day, refusals by reason, and open holds. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type Ledger } from '../../partitions/ledger';
import { compareText } from '../../platform/values';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { concealedName } from '../history/concealed-results';
import { queryEveryPartition } from '../history/every-partition';
import { canSeeAllTransfers } from '../ledger/foreign-results';
import { readAt } from '../ledger/reads';
import { earlierDaysIn } from './divided-days';
import { existingLedger } from './ledger-lookup';
import { authorizeNames } from './readable-names';
import { zoneOfBooks } from '../../ledger/accounting/accounting-table';
import { zoneOffsets } from './sum-keys';

export interface Activity {
  readonly days: readonly { readonly day: string; readonly transfers: number; readonly amount: string }[];
  readonly refusals: readonly { readonly result: string; readonly transfers: number }[];
  readonly holds: { readonly count: number; readonly amount: string };
  readonly complete: boolean;
}

/**
 * Reads the activity of a ledger since a given time.
 * @param from microseconds since the Unix epoch
 */
export async function readActivity(
  ledger: Ledger,
  code: string,
  from: number,
  { access, budget, quotaOwner }: CallContext,
  timeZone = '',
): Promise<Activity> {
  authorizeNames(access, code, '');
  const {
    value: { scale, ownZone },
  } = await readAt(ledger, { level: 'LINEARIZABLE' }, budget, (reader) => ({
    scale: existingLedger(reader, code).scale,
    ownZone: zoneOfBooks(reader.books(code)),
  }));
  const scope = { code, consistency: { level: 'LINEARIZABLE' } } as const;
  const range = { from, timeZone: timeZone || ownZone, period: 'day' } as const;
  const query = {
    kind: 'activity',
    ledger: code,
    from,
    caller: quotaOwner,
    zone: await zoneOffsets(range.timeZone, from),
    // The console opens with these figures, so they count such days as they were written instead of failing.
    earlierDays: await Array.fromAsync(earlierDaysIn(ledger, scope, range, { budget, quotaOwner })),
  } as const;
  const partitionResults = await withTimeout(
    queryEveryPartition(ledger, query, remainingWorkMs(budget)),
    remainingTimeoutMs(budget),
    'read',
  );
  const countOf = (rows: readonly { count: number }[]): number => rows.reduce((total, { count }) => total + count, 0);
  const amountOf = (rows: readonly { amount: string }[]): string =>
    formatMinor(
      rows.reduce((total, { amount }) => total + parseMinorUnits(amount, scale), 0n),
      scale,
    );
  const rows = partitionResults.flatMap(({ days }) => days);
  const holds = partitionResults.map((part) => part.holds);
  const days = sortedGroups(
    rows.filter(({ result }) => result === 'ok'),
    ({ day }) => day,
  );
  const refusals = sortedGroups(
    rows.filter(({ result }) => result !== 'ok'),
    // The counts do not say which refusals concerned a foreign transfer.
    ({ result }) => (canSeeAllTransfers(access) ? result : concealedName(result)),
  );
  return {
    days: days.map(([day, own]) => ({ day, transfers: countOf(own), amount: amountOf(own) })),
    refusals: refusals
      .map(([result, own]) => ({ result, transfers: countOf(own) }))
      .sort((a, b) => b.transfers - a.transfers),
    holds: { count: countOf(holds), amount: amountOf(holds) },
    complete: partitionResults.every(({ isComplete }) => isComplete),
  };
}

function sortedGroups<Row>(rows: readonly Row[], keyOf: (row: Row) => string): [string, Row[]][] {
  return [...Map.groupBy(rows, keyOf)].sort(([a], [b]) => compareText(a, b));
}
