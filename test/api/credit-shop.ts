/** The service over in-memory partitions, with an owner of two grants as in docs/rules-of-money.md. */
import { systemClock } from '../../src/platform/environment';
import { type Access } from '../../src/security/access';
import { RefusedError } from '../../src/security/refused';
import { Shop } from '../partitions/shop';
import { type Answer, serviceOf } from '../support/service-calls';

export const SHAPES = [{ partitions: 1 }, { partitions: 4, hasKeys: true }];
export const [OWNER, MAY, JUNE] = ['{c7}', '{c7}:may', '{c7}:june'];
export const DAY_MS = 86_400_000;

export class CreditShop {
  private ids = 0;

  constructor(readonly shop: Shop) {
    jest.spyOn(systemClock, 'wallMicros').mockImplementation(() => this.now);
  }

  /** The owner has 500. `MAY` has 100 and expires after one day, and `JUNE` has 50 and expires after two. */
  static async open(shape: (typeof SHAPES)[number], rules?: number): Promise<CreditShop> {
    const credits = new CreditShop(await Shop.open(shape, rules));
    await credits.shop.openAccounts([OWNER, 'used']);
    await credits.fund(OWNER, 500);
    await credits.grant(JUNE, 50, 2);
    await credits.grant(MAY, 100, 1);
    return credits;
  }

  get now(): number {
    return Math.max(...this.shop.groups.map((group) => group['time']));
  }

  async grant(name: string, amount: number, days: number, priority?: number): Promise<void> {
    await this.shop.openAccounts([name], {
      grant: { of: OWNER, expires_at: this.now + days * DAY_MS * 1_000, priority },
    });
    await this.fund(name, amount);
  }

  /** Opens a grant with 7 and the first priority just before each of the next `count` commits of the owner's partition. */
  openGrantsBeforeCommits(count: number): void {
    const group = this.shop.groups[this.shop.ledger.partitionOf(OWNER)]!;
    const open = async (): Promise<void> => {
      group.beforeCommit = () => undefined;
      await this.grant(`${OWNER}:promo-${count}`, 7, 5, 1);
      if (--count > 0) group.beforeCommit = open;
    };
    group.beforeCommit = open;
  }

  async fund(name: string, amount: number): Promise<void> {
    const [debit_account, credit_account] = amount > 0 ? ['mint', name] : [name, 'mint'];
    expect(await this.shop.pay([{ debit_account, credit_account, amount: String(Math.abs(amount)) }])).toBe('ok');
  }

  /** Resolves to the response, or to `{ error }`. A missing permission also has its `message`. */
  call(method: string, request: object, access?: Access): Promise<Answer> {
    return serviceOf(this.shop.ledger, queueMicrotask)({ method, request }, 60_000, access).catch((error: unknown) => {
      if (error instanceof RefusedError) return { error: error.reason, message: error.message };
      throw error;
    });
  }

  /** Returns a send from the owner and its grants. */
  spending(amount: number | 'all', fields: object = {}): object {
    const [from, to] = [[{ account: OWNER, grants: true }], [{ account: 'used' }]];
    return { id: `${OWNER} ${this.ids++}`, amount: String(amount), from, to, ...fields };
  }

  spend(amount: number | 'all', fields?: object, access?: Access): Promise<Answer> {
    return this.call('Send', this.spending(amount, fields), access);
  }

  async finish(): Promise<void> {
    jest.restoreAllMocks();
    await this.shop.finish();
  }
}

/** Returns `PAYER AMOUNT` for each leg, or the reason why the request was refused. */
export function paidBy({ error, result, transfers }: Answer): string | string[] {
  if (error ?? result.result !== 'ok') return error ?? result.result;
  return transfers.map(({ debit_account, result }) => `${debit_account} ${result.amount_held || result.amount_moved}`);
}

export function spendableIn({ balances }: Answer): Record<string, string> {
  return Object.fromEntries(balances.flatMap(({ account, spendable }) => (spendable ? [[account, spendable]] : [])));
}
