/** Generates a random account history, and ways to corrupt a statement of it. */
import { type SeededRandom } from '../../../support/seeded-random';

export interface Payment {
  readonly id: string;
  /** ISO 8601. */
  readonly day: string;
  readonly text: string;
  /** Amount in cents. Negative if the money was paid out. */
  readonly gross: number;
  readonly fee: number;
  /** False for a pending payment, which the balance does not include. */
  readonly isBooked: boolean;
  /** The balance after this payment. */
  readonly balance: number;
}

export interface Statement {
  readonly opening: number;
  readonly closing: number;
  /** The payments, oldest first. */
  readonly payments: readonly Payment[];
}

const TEXTS = [
  'Wages',
  'Rent',
  'Coffee',
  'Müller & Söhne',
  'Total Energies',
  'Balance transfer',
  'Shop; "A", B',
  '=1+1',
];

export function pick<T>(random: SeededRandom, choices: readonly T[]): T {
  return choices[random.below(choices.length)] as T;
}

export function randomStatement(
  random: SeededRandom,
  name: string,
  has: { fees: boolean; pending: boolean },
): Statement {
  const opening = random.chance(0.3) ? 0 : random.below(400_000) - 100_000;
  const payments: Payment[] = [];
  let balance = opening;
  // Start on the 13th, because from then on a date shows whether the day or the month comes first.
  let day = 13;
  for (let i = 0, count = 2 + random.below(9); i < count; i++) {
    const twin = random.chance(0.15) ? payments.at(-1) : undefined;
    if (!twin) day += random.below(2);
    const gross = twin?.gross ?? (1 + random.below(pick(random, [500, 300_000]))) * (random.chance(0.6) ? -1 : 1);
    const fee = has.fees && random.chance(0.5) ? 1 + random.below(300) : 0;
    const isBooked = !has.pending || i === 0 || random.chance(0.8);
    if (isBooked) balance += gross - fee;
    const text = twin?.text ?? pick(random, TEXTS);
    payments.push({ id: `${name}-${i}`, day: `2025-03-${day}`, text, gross, fee, isBooked, balance });
  }
  return { opening, closing: balance, payments };
}

/** Returns an earlier export of the same account, with only the first `count` payments. */
export function firstPartOf({ opening, payments }: Statement, count: number): Statement {
  return { opening, closing: payments[count - 1]?.balance ?? opening, payments: payments.slice(0, count) };
}

/** Drops, duplicates, changes or inverts one booked payment. The stated balances are left unchanged. */
export function damaged(random: SeededRandom, statement: Statement): Statement {
  const victim = pick(
    random,
    statement.payments.filter(({ isBooked }) => isBooked),
  );
  const replacements = pick(random, [
    [],
    [victim, { ...victim, id: `${victim.id}x` }],
    [{ ...victim, gross: victim.gross + Math.sign(victim.gross) }],
    [{ ...victim, gross: -victim.gross }],
  ]);
  return { ...statement, payments: statement.payments.flatMap((each) => (each === victim ? replacements : each)) };
}

export function decimal(cents: number, mark = '.'): string {
  const digits = String(Math.abs(cents)).padStart(3, '0');
  return `${cents < 0 ? '-' : ''}${digits.slice(0, -2)}${mark}${digits.slice(-2)}`;
}
