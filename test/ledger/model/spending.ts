/** The model of spending limits. It keeps every debit, and asks the runtime's time zone database for the periods. */
import { type SpendingLimit } from '../../../src/ledger/spending/spending-limits';
import { entryOf } from './books';
import { readDecimal, toMinor } from './decimals';
import { type ModelAccount, type ModelDebit } from './facts';

type Payer = Pick<ModelAccount, 'name' | 'ledger' | 'spendingLimits' | 'spent'>;

const formats = new Map<string, Intl.DateTimeFormat>();
const total = (debits: readonly ModelDebit[]): bigint => debits.reduce((sum, { amount }) => sum + amount, 0n);

export function periodName({ per, zone: { name } }: SpendingLimit, time: number): string {
  if (!formats.has(name)) formats.set(name, new Intl.DateTimeFormat('sv-SE', { timeZone: name }));
  const date = new Date(formats.get(name)!.format(time / 1000));
  if (per === 'week') date.setUTCDate(date.getUTCDate() - ((date.getUTCDay() + 6) % 7));
  if (per === 'month') date.setUTCDate(1);
  return `${per} ${name} ${date.toISOString()}`;
}

const meterOf = (period: string): string => period.slice(0, period.lastIndexOf(' '));

/** From rules version 6 on, usage belongs to the local date, whatever the zone. An account has one zone per period here. */
function periodOf({ ledger }: Payer, limit: SpendingLimit, time: number): string {
  const own = periodName(limit, time);
  return ledger.hasRules6 ? own.replace(limit.zone.name, 'local') : own;
}

/** A payment gives back only to the latest period in which it grew. */
function isLatest(period: string, parts: readonly ModelDebit[]): boolean {
  return !parts.some(({ periods }) => periods.some((other) => meterOf(other) === meterOf(period) && other > period));
}

export function limitsOf({ spendingLimits, ledger, name }: Payer): readonly SpendingLimit[] {
  return spendingLimits ?? entryOf(ledger, name)?.spendingLimits ?? [];
}

/** Whether a list leaves out an amount or a count of one period. An empty list may remove limits that the chart lacks. */
export function dropsLimit(payer: Payer, next: readonly SpendingLimit[]): boolean {
  if (next.length === 0 && limitsOf({ ...payer, spendingLimits: undefined }).length === 0) return false;
  const kindsOf = (limits: readonly SpendingLimit[]): string[] =>
    limits.flatMap(({ per, zone, amount, count }) => {
      const period = per === 'transaction' ? per : `${per} ${zone.name}`;
      return [
        ...(amount === undefined ? [] : [`amount ${period}`]),
        ...(count === undefined ? [] : [`count ${period}`]),
      ];
    });
  return kindsOf(limitsOf(payer)).some((kind) => !kindsOf(next).includes(kind));
}

export function hasOwnLimits({ spendingLimits }: Payer, limits: readonly SpendingLimit[]): boolean {
  const textOf = ({ amount, count, per, zone }: SpendingLimit): string => `${amount} ${count} ${per} ${zone.name}`;
  return spendingLimits?.map(textOf).join() === limits.map(textOf).join();
}

/** Returns the amount and the count that each limit has left for a payment. They are negative after forced debits. */
export function leftOf(payer: Payer, time: number, payment = '') {
  const { spent = [] } = payer;
  const partsOf = (id: string): ModelDebit[] => spent.filter((debit) => debit.payment === id);
  return limitsOf(payer).map((limit) => {
    const period = periodOf(payer, limit, time);
    const debits =
      limit.per === 'transaction' ? partsOf(payment) : spent.filter(({ periods }) => periods.includes(period));
    const counted = debits.filter((debit) => {
      const parts = partsOf(debit.payment);
      return parts[0] === debit && (total(parts) > 0n || !isLatest(period, parts));
    });
    return {
      amount:
        limit.amount === undefined
          ? undefined
          : (toMinor(readDecimal(limit.amount), payer.ledger.scale, false) as bigint) - total(debits),
      count: limit.count === undefined ? undefined : limit.count - counted.length,
    };
  });
}

/** @param held the amount of the hold that is increased, or 0 */
export function maySpend(payer: Payer, payment: string, held: bigint, added: bigint, time: number): boolean {
  const spent = withEarlierHold(payer, payment, held);
  const isNew = total(spent.filter((debit) => debit.payment === payment)) === 0n;
  return leftOf({ ...payer, spent }, time, payment).every(
    ({ amount = added, count = 1 }) => added <= amount && (!isNew || count > 0),
  );
}

/** The holds of a transaction are one payment only if the account had limits when they were placed. */
export function paymentOf(payer: Payer, transfer: string, transaction: string | undefined): string {
  return transaction !== undefined && limitsOf(payer).length > 0 ? `transaction ${transaction}` : transfer;
}

function withEarlierHold({ spent = [] }: Payer, payment: string, held: bigint): readonly ModelDebit[] {
  return held === 0n || spent.some((debit) => debit.payment === payment)
    ? spent
    : [...spent, { payment, amount: held, periods: [] }];
}

/** Records that a payment grows or shrinks. No period gets back more than the payment has used of it. */
export function spend(payer: Payer, payment: string, held: bigint, change: bigint, time: number): void {
  const periods = limitsOf(payer).map((limit) => periodOf(payer, limit, time));
  if (periods.length === 0 && !payer.spent?.some((debit) => debit.payment === payment)) return;
  if (change > 0n) {
    payer.spent = [...withEarlierHold(payer, payment, held), { payment, amount: change, periods }];
    return;
  }
  const parts = (payer.spent ?? []).filter((debit) => debit.payment === payment);
  if (parts.length === 0) return;
  const returns = [...new Set(parts.flatMap((debit) => debit.periods))].flatMap((period) => {
    if (!isLatest(period, parts)) return [];
    const used = total(parts.filter((debit) => debit.periods.includes(period)));
    const amount = used < -change ? used : -change;
    return [
      { payment, amount: -amount, periods: [period] },
      { payment, amount, periods: [] },
    ];
  });
  payer.spent = [...payer.spent!, ...returns, { payment, amount: change, periods: [] }];
}
