/** Makes a history with every kind of request. Some requests are refused, as in a real ledger. */
import { type LedgerClient } from '../../src/client';
import { type SeededRandom } from '../support/seeded-random';
import { day, decimal } from './random-books';

export class RandomHistory {
  readonly transactions: string[] = [];
  readonly accounts: string[];
  private count = 0;
  private timeZone: string | undefined;

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly random: SeededRandom,
    private readonly ledger: string,
  ) {
    this.accounts = ['bank', 'sales', 'w0', 'w1', 'w2', 'w3'].map((name) => `${ledger}:${name}`);
  }

  async make(rounds: number): Promise<void> {
    const { client, ledger, accounts } = this;
    await client.openAccounts(
      accounts.map((name, i) => ({ name, ledger, minBalance: i < 2 ? null : '0', maxBalance: '900' })),
    );
    await client.updateAccounts([{ account: accounts[1]!, maxBalance: null }]);
    for (const creditAccount of accounts.slice(1))
      await client.transfer({ ...this.common(), debitAccount: accounts[0]!, creditAccount, amount: '300' });
    for (let round = 0; round < rounds; round++) {
      await this.limitSpending(round);
      await this.payments();
      await this.holds();
      await this.latePosts();
      await Promise.all([this.orders(false), this.orders(true)]);
    }
  }

  /** The limits begin at different points of the history, so each has another usage. */
  private async limitSpending(round: number): Promise<void> {
    // It is about noon in this zone, so no period ends during the test.
    const hours = new Date().getUTCHours() - 12;
    this.timeZone ??= `Etc/GMT${hours < 0 ? '' : '+'}${hours}`;
    const { timeZone } = this;
    const limits = (['month', 'day', 'week'] as const).map((per) => ({ per, timeZone, amount: '9000', count: 900 }));
    await this.client.updateAccounts(
      this.accounts.map((account, i) => ({ account, spendingLimits: limits.slice(0, round + (i % 2)) })),
    );
  }

  private async payments(): Promise<void> {
    const { client } = this;
    const { id } = await client.transfer({
      ...this.payment(),
      labels: { draft: 'yes' },
      metadata: Buffer.from('Rent'),
      code: 7,
    });
    const reversal = await client.transfer({ ...this.common(), reverses: id, amount: this.amount(3) });
    await client.transfer({ ...this.common(), reverses: reversal.id });
    await client.labelTransfer(id, { draft: null, invoice: `INV-${this.count}` });
    await client.transfer({ ...this.payment(), amount: this.amount(400), balancing: true });
    await client.transfer({ ...this.payment(), force: true, importedTime: day('2020-01-01') });
    const chain = { id: this.common().id, transfers: [this.payment(), this.payment(), this.payment()] };
    if ((await client.transaction(chain)).result === 'ok') this.transactions.push(chain.id);
  }

  private async holds(): Promise<void> {
    const { id: pendingId } = await this.client.transfer({ ...this.payment(), kind: 'pending', timeoutMs: 86_400_000 });
    for (const step of [
      { kind: 'post', amount: this.amount(2), keepRest: true },
      { kind: 'adjust', amount: this.amount(60) },
      { kind: 'void', amount: this.amount(2), keepRest: true },
      this.pick([
        { kind: 'post' },
        { kind: 'void' },
        { kind: 'post', amount: '70', force: true },
        { kind: 'adjust', amount: '9' },
      ] as const),
    ] as const)
      await this.client.transfer({ ...this.common(), ...step, pendingId });
  }

  private async latePosts(): Promise<void> {
    const { client } = this;
    const [{ id }, hold] = [this.common(), { ...this.payment(), kind: 'pending', timeoutMs: 1, force: true } as const];
    expect(await client.transaction({ id, transfers: [hold] })).toMatchObject({ result: 'ok' });
    for await (const _ of client.watchBalances([hold.debitAccount]))
      if ((await client.getTransfer(hold.id)).hold?.status === 'expired') break;
    for (const more of [{}, {}, { ...this.payment(), pendingId: 'unknown' }]) {
      const post = {
        ...this.common(),
        kind: 'post',
        pendingId: hold.id,
        amount: this.amount(9),
        force: true,
        ...more,
      } as const;
      expect(await client.transfer(post)).toMatchObject({ result: 'ok' });
    }
    this.transactions.push(id);
  }

  private async orders(pending: boolean): Promise<void> {
    const { client } = this;
    const [a, b, c, d, e] = this.shuffled() as [string, string, string, string, string];
    const from = [{ account: a, max: this.amount(9) }, { account: b }];
    const to = [
      { account: c, share: '1/3' },
      { account: d, share: '12%' },
      { account: e, share: 'remaining' },
    ];
    const { id, result } = await client.send({
      ...this.common(),
      amount: '41.17',
      from,
      to,
      pending,
      labels: { shop: 'x' },
    });
    if (result !== 'ok') return;
    this.transactions.push(id);
    if (pending) {
      await client.postTransaction(id, { ...this.common(), amount: '11.11', keepRest: true });
      await client.voidTransaction(id, { ...this.common(), amount: this.amount(5) });
      await client.postTransaction(id, { ...this.common(), amount: this.amount(9), keepRest: this.random.chance(0.5) });
    }
    await client.reverseTransaction(id, { ...this.common(), amount: this.amount(7) });
    await client.labelTransaction(id, { status: 'shipped' });
  }

  private common(): { id: string; effectiveTime?: number } {
    const effectiveTime = day(`${2023 + this.random.below(2)}-06-1${this.random.below(3)}`);
    return { id: `${this.ledger}-${1000 + this.count++}`, ...(this.random.chance(0.4) && { effectiveTime }) };
  }

  private payment() {
    const [debitAccount, creditAccount] = this.shuffled() as [string, string];
    return { ...this.common(), debitAccount, creditAccount, amount: decimal(500 + this.random.below(5000)) };
  }

  private amount(max: number): string {
    return decimal(1 + this.random.below(100 * max));
  }

  private pick<T>(choices: readonly T[]): T {
    return choices[this.random.below(choices.length)]!;
  }

  private shuffled(): string[] {
    const rest = [...this.accounts];
    return this.accounts.map(() => rest.splice(this.random.below(rest.length), 1)[0]!);
  }
}
