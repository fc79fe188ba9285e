/** A random, back-dated history in a real cluster, and an independent model of its sums. Amounts are in cents. */
import { type ChartInput, type LedgerClient } from '../../src/client';
import { type SeededRandom } from '../support/seeded-random';

export const day = (text: string): number => Date.parse(`${text}T00:00:00Z`) * 1000;
export const decimal = (cents: number): string => (cents / 100 + 0).toFixed(2);

const open = { autoOpen: true, minBalance: null };
export const CHART: ChartInput = {
  strict: true,
  accounts: [
    { pattern: 'bank:*', type: 'asset', ...open },
    { pattern: 'sellers:*:payable', type: 'liability', ...open },
    { pattern: 'sellers:*:fees', type: 'income', ...open },
    { pattern: 'sellers:*', type: 'equity', ...open },
    { pattern: 'costs', type: 'expense', ...open },
    { pattern: 'gift:*', type: 'liability', autoOpen: true, maxBalance: '50' },
  ],
};

/** Some of these names have a meaning in SQL patterns or in journals, or differ only in what Beancount cannot write. */
const SELLERS = ['1', '2', 'a_b', 'axb', 'a b', '100%', 'x;  y', '(zoë) "😀"'];
export const ACCOUNTS = [
  'bank:eur',
  'costs',
  'sellers:1',
  ...SELLERS.flatMap((one) => [`sellers:${one}:payable`, `sellers:${one}:fees`]),
];

interface Posting {
  readonly account: string;
  readonly time: number;
  /** Positive for a credit. */
  readonly cents: number;
}

export class RandomBooks {
  private readonly postings: Posting[] = [];

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly random: SeededRandom,
  ) {}

  /** Sends a transfer at a random time in the range, and records it if it is accepted. Returns its result. */
  async pay(from: number, to: number): Promise<string> {
    const { random } = this;
    const first = random.below(ACCOUNTS.length);
    const [debitAccount, creditAccount] = [first, first + 1 + random.below(ACCOUNTS.length - 1)].map(
      (i) => ACCOUNTS[i % ACCOUNTS.length]!,
    ) as [string, string];
    // Whole days put many transfers exactly on the ends of ranges.
    const time = from + random.below((to - from) / 86_400_000_000) * 86_400_000_000;
    // At the turn of a quarter, a transfer between equity and income would be a closing entry.
    const isTurn = /-(03-31|06-30|09-30|12-31|(01|04|07|10)-01)T/.test(new Date(time / 1000).toISOString());
    if (isTurn && [debitAccount, creditAccount].includes('sellers:1')) return this.pay(from, to);
    const cents = 1 + random.below(100_000);
    const transfer = { debitAccount, creditAccount, amount: decimal(cents), ledger: 'EUR', effectiveTime: time };
    const { result } = await this.client.transfer(transfer);
    if (result === 'ok') this.record(debitAccount, creditAccount, cents, time);
    return result;
  }

  record(debit: string, credit: string, cents: number, time: number): void {
    this.postings.push({ account: debit, time, cents: -cents }, { account: credit, time, cents });
  }

  trialBalance(from: number, to: number, depth = 99) {
    const rows = new Map<string, { opening: number; debits: number; credits: number }>();
    for (const { account, time, cents } of this.postings.filter((one) => one.time < to)) {
      const name = account.split(':').slice(0, depth).join(':');
      const row = rows.get(name) ?? { opening: 0, debits: 0, credits: 0 };
      rows.set(name, row);
      if (time < from) row.opening += cents;
      else if (cents < 0) row.debits -= cents;
      else row.credits += cents;
    }
    return [...rows]
      .sort(([a], [b]) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
      .map(([name, { opening, debits, credits }]) => ({
        name,
        opening: decimal(opening),
        debits: decimal(debits),
        credits: decimal(credits),
        closing: decimal(opening + credits - debits),
      }));
  }

  /** Credits minus debits of the matching accounts within the range. */
  sum(names: RegExp, from: number, to: number): number {
    const chosen = this.postings.filter(({ account, time }) => names.test(account) && time >= from && time < to);
    return chosen.reduce((sum, { cents }) => sum + cents, 0);
  }
}
