/** Three months of a business: its transfers, the lines that its bank shows for them, and the statements. */
import { camt, mt940, ofx } from '../../cli/ledger/import/bank-files';
import { decimal } from '../../cli/ledger/import/random-statement';
import { type SeededRandom } from '../../support/seeded-random';

/** Amounts are cents that the bank receives, and days count from 1 March 2025. */
export interface Booking {
  id: string;
  cents: number;
  day: number;
  labels?: Record<string, string>;
  /** The id of the hold that this transfer posts. */
  posts?: string;
  isHold?: boolean;
}

export interface BankEntry {
  text: string;
  cents: number;
  day: number;
  /** Empty if the ledger lacks the payment. */
  transfers: Booking[];
}

export const FORMATS = ['csv', 'camt', 'mt940', 'ofx'] as const;
export const DAYS = 92;
const CAPITAL = 10_000_000;
export const microsOf = (day: number): number => Date.UTC(2025, 2, 1 + day) * 1000;
export const centsOf = (items: { cents: number }[]): number => items.reduce((sum, { cents }) => sum + cents, 0);

export class Business {
  readonly bookings: Booking[] = [];
  readonly entries: BankEntry[] = [];
  private readonly usedAmounts = new Set<number>();

  constructor(
    private readonly random: SeededRandom,
    events: number,
  ) {
    this.book('CAP', CAPITAL, -200);
    for (const day of [30, 60, 91]) this.show('Account fee', -750, day);
    for (let i = 0; i < events; i++) this.addEvent(i % 20, random.below(DAYS));
    this.entries.sort((a, b) => a.day - b.day);
  }

  statement(format: (typeof FORMATS)[number], from: number, to: number, hasBalances = true) {
    const entries = this.entries.filter(({ day }) => day >= from && day < to);
    const opening = CAPITAL + centsOf(this.entries.filter(({ day }) => day < from));
    const first = this.entries.indexOf(entries[0]!);
    let balance = opening;
    const payments = entries.map(({ text, cents, day }, i) => ({
      id: `F${first + i}`,
      day: new Date(microsOf(day) / 1000).toISOString().slice(0, 10),
      text: text.replace('|', format === 'mt940' ? '\r\n' : ' '),
      gross: cents,
      fee: 0,
      isBooked: true,
      balance: (balance += cents),
    }));
    const statement = { opening, closing: balance, payments };
    const rows = [
      ['Date', 'Description', 'Amount', 'Balance'],
      ...payments.map((one) => [one.day, one.text, decimal(one.gross), decimal(one.balance)]),
    ];
    const writers = {
      csv: () => rows.map((row) => row.slice(0, hasBalances ? 4 : 3).join()).join('\n'),
      camt: () => camt(statement, 2).replaceAll('\n', ''),
      mt940: () =>
        mt940(statement, true).replace(/(?<=:6[02]F:.)250301/g, payments[0]!.day.slice(2).replaceAll('-', '')),
      ofx: () => ofx(statement, 1),
    };
    return { entries, file: writers[format]() };
  }

  private addEvent(kind: number, day: number): void {
    const { random } = this;
    const late = (most: number) => day + random.below(most + 1);
    if (kind < 10) {
      const invoice = this.book('INV', kind < 3 ? 4900 : this.amount(), day);
      this.show(`Payment ${this.mangled(invoice.id)}`, invoice.cents, late(12), invoice);
    } else if (kind < 14) {
      const purchase = this.book('BUY', -this.amount(), kind === 13 ? day - random.below(120) : day);
      this.show(kind === 13 ? 'Cheque' : 'Card purchase', purchase.cents, late(3), purchase);
    } else if (kind < 16) {
      const labels = { run: `RUN-${100_000 + this.bookings.length}` };
      const run = Array.from({ length: 2 + random.below(4) }, () => this.book('PAY', -this.amount(), day, { labels }));
      this.show(kind === 14 ? this.mangled(labels.run) : 'Collective order', centsOf(run), late(5), ...run);
    } else if (kind === 16) {
      const parts = Array.from({ length: 2 + random.below(2) }, () => ({ cents: this.amount() }));
      const invoice = this.book('INV', centsOf(parts), day);
      const text = random.chance(0.5) ? this.mangled(invoice.id) : 'Thank you';
      for (const { cents } of parts) this.show(text, cents, late(50), invoice);
    } else if (kind === 17) {
      const hold = this.book('OUT', -this.amount(), day, { isHold: true });
      const post = this.book('POST', hold.cents, late(20), { posts: hold.id });
      this.show(random.chance(0.7) ? this.mangled(hold.id) : 'Payout', hold.cents, late(2), post);
    } else if (kind === 18) {
      const net = this.amount();
      const sale = this.book('INV', net + Math.ceil(net / 50), day);
      this.show('Card settlement', net, late(6), sale);
    } else this.show('Unknown payment', this.amount() * (random.chance(0.5) ? 1 : -1), day);
  }

  /** Nobody could tell apart two payments without references if they had the same amount. */
  private amount(): number {
    let cents = 5000 + this.random.below(900_000);
    while (this.usedAmounts.has(cents)) cents++;
    this.usedAmounts.add(cents);
    return cents;
  }

  private mangled(id: string): string {
    const forms = [
      id,
      id.toLowerCase(),
      ...['/', ' ', ''].map((mark) => id.replace('-', mark)),
      `${id.slice(0, -2)}|${id.slice(-2)}`,
    ];
    return forms[this.random.below(forms.length)]!;
  }

  private book(prefix: string, cents: number, day: number, more: Partial<Booking> = {}): Booking {
    this.bookings.push({ id: `${prefix}-${100_000 + this.bookings.length}`, cents, day, ...more });
    return this.bookings.at(-1)!;
  }

  private show(text: string, cents: number, day: number, ...transfers: Booking[]): void {
    this.entries.push({ text, cents, day, transfers });
  }
}
