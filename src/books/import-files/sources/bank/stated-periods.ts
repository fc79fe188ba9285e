/** The days that the statements of a bank file say they cover, which may begin before and end after their entries. */
import { UsageError } from '../../../../errors/command-errors';

const DAY_MS = 86_400_000;
const MAX_ACCOUNTS = 200_000;

/** Returns the days since the Unix epoch of a text that begins like 2026-05-31 or 20260531, or else undefined. */
export function dayOf(text = ''): number | undefined {
  const [, year, month, day] = /^(\d{4})-?(\d\d)-?(\d\d)/.exec(text) ?? [];
  const time = year === undefined ? NaN : Date.parse(`${year}-${month}-${day}T00:00:00Z`);
  return Number.isNaN(time) ? undefined : time / DAY_MS;
}

/** Banks disagree on whether the end of a period is inclusive. Only the very start of a month is taken as exclusive. */
export function lastDayOf(end = ''): number | undefined {
  const day = dayOf(end);
  return day !== undefined && /^\d{4}-?\d\d-?01T?[0:.]*(?:$|[ Z[+-])/.test(end) ? day - 1 : day;
}

/** An opening balance may have the date of the previous statement's last day, so only the next day is certain. */
export function dayAfter(openingDate: string | undefined): number | undefined {
  const day = dayOf(openingDate);
  return day === undefined ? undefined : day + 1;
}

export class StatedPeriods {
  /** The first and last day for each bank account number. A day that is not stated is infinite. */
  readonly byAccount = new Map<string, { readonly first: number; readonly last: number }>();

  add(account: string, first = Infinity, last = -Infinity): void {
    const known = this.byAccount.get(account) ?? { first, last };
    this.byAccount.set(account, { first: Math.min(first, known.first), last: Math.max(last, known.last) });
    if (this.byAccount.size > MAX_ACCOUNTS)
      throw new UsageError(`import: the statement covers more than ${MAX_ACCOUNTS} accounts; split the file`);
  }
}
