/** Records rules-8.json.gz, with the service of 0.8.0 and the client of 0.7.0. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { CreditShop, MAY, OWNER, paidBy, SHAPES } from '../api/credit-shop';
import { GrpcTestServer } from '../support/api-servers';
import { buildRelease } from '../support/released-build';
import { formatId } from '../../src/ledger/commands/identifiers';
import { settlementIdOf } from '../../src/ledger/commands/settlement-ids';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { type Access } from '../../src/security/access';
import { Policy } from '../../src/security/permissions/policy';
import { Shop } from '../partitions/shop';
import { accessUnder } from '../support/policy-access';
import { type Answer, serviceOf } from '../support/service-calls';

const DAY_MS = 86_400_000;

/** Gives each test its own accounts and ids. An account with braces is in the partition of its owner. */
class Books {
  private static count = 0;
  private readonly opened = new Set<string>();
  private ids = 0;
  /** The caller of posts, voids and reversals. */
  private access: Access | undefined;

  constructor(
    private readonly shop: Shop,
    private readonly suffix = `-${Books.count++}`,
  ) {}

  name(short: string): string {
    return short.startsWith('c7') ? short.replace('c7', `{c7${this.suffix}}`) : short + this.suffix;
  }

  /** Opens accounts with a minimum of zero, except for `bank` and for debts. `c7:…` is a grant of `c7`. */
  async open(...names: string[]): Promise<void> {
    for (const short of names.filter((one) => !this.opened.has(one))) {
      this.opened.add(short);
      const grant = short.startsWith('c7:') ? { of: this.name('c7') } : undefined;
      await this.shop.openAccounts([this.name(short)], { grant, no_min_balance: /^(bank|debt)/.test(short) });
    }
  }

  /** Books legs such as `bank>seller 90`. `7d` after the amount makes a forced hold that expires. */
  async book(id: string, legs: string): Promise<void> {
    const parsed = legs.split(', ').map((leg) => leg.split(/[> ]/) as [string, string, string, string?]);
    await this.open(...parsed.flatMap(([from, to]) => [from, to]));
    const transfers = parsed.map(([from, to, amount, days], i) => ({
      id: this.name(`${id}${i}`),
      debit_account: this.name(from),
      credit_account: this.name(to),
      amount,
      ...(days && { kind: TransferKind.PENDING, timeout_ms: parseInt(days) * DAY_MS, force: true }),
    }));
    expect(await this.shop.pay(transfers, this.name(id))).toBe('ok');
  }

  async send(id: string, amount: number, from: string, to: Record<string, object>, fields = {}): Promise<string> {
    await this.open(from, ...Object.keys(to));
    const sources = [{ account: this.name(from), grants: from === 'c7' || undefined }];
    const destinations = Object.entries(to).map(([short, part]) => ({ account: this.name(short), ...part }));
    const request = { id: this.name(id), amount: String(amount), from: sources, to: destinations, ...fields };
    return this.legsOf(await this.shop.call('Send', request));
  }

  /** Resolves to the legs or the refusal. A void has no amount. */
  async follow(action: string, target: string, amount?: number, fields: { id?: string; [key: string]: unknown } = {}) {
    const id = this.name(fields.id ?? `step${this.ids++}`);
    const request = { ...fields, id, transaction: this.idOf(target), amount: amount?.toString() };
    const call = serviceOf(this.shop.ledger, queueMicrotask);
    return this.legsOf(await call({ method: `${action}Transaction`, request }, 60_000, this.access));
  }

  async settle(reservation: string, cost: number, from: string, to: Record<string, object>): Promise<void> {
    const destinations = Object.entries(to).map(([short, part]) => ({ account: this.name(short), ...part }));
    const parties = { from: [{ account: this.name(from) }], to: destinations };
    const { result } = await this.shop.call('Settle', {
      reservation: this.name(reservation),
      cost: String(cost),
      ...parties,
    });
    expect(result.result).toBe('ok');
  }

  /** Limits the caller of `follow` to these debits and credits. */
  allow(debits: string[], credits: string[]): void {
    const lines = (side: string, names: string[]) => names.map((one) => `p, t, ${side}/L/${this.name(one)}, transfer`);
    this.access = accessUnder(Policy.parse([...lines('debit', debits), ...lines('credit', credits)].join('\n')), 't');
  }

  /** Resolves to the posted balances, each followed by what the account has on hold, if anything. */
  async balances(...names: string[]): Promise<string> {
    await this.shop.untilIdle();
    const { reader } = this.shop.ledger;
    const balances = names.map((short) => reader.balance(reader.account(this.name(short))!.handle)!);
    return balances
      .map(({ posted, debitsPending }) => (debitsPending ? `${posted}/${debitsPending}` : posted))
      .join(' ');
  }

  /** `settled:job` is the settlement of `job`. */
  private idOf(short: string): string {
    const [, reservation] = short.split('settled:');
    return reservation ? formatId(settlementIdOf({ kind: 'text', text: this.name(reservation) })) : this.name(short);
  }

  private legsOf({ error, result, transfers }: Answer): string {
    if (error ?? result.result !== 'ok') return error ?? result.result;
    const legs = transfers.map(
      ({ debit_account, credit_account, result: { amount_held, amount_moved } }) =>
        `${debit_account}>${credit_account} ${[amount_held, amount_moved].find(Number) ?? 'void'}`,
    );
    return legs.join(', ').replaceAll(this.suffix, '').replaceAll(/[{}]/g, '');
  }
}

const SHARES = { a: { share: '70%' }, b: { share: '30%' } };
const REPAYMENT = { debtFees: { up_to: '0' }, debtPrincipal: { up_to: '0' }, overpaid: { share: 'remaining' } };
const DEBTS = 'debtFees>bank 5, debtPrincipal>bank 500';
const DELAYED_SALE = 'bank>seller 90, bank>fees 10, seller>bank 9 90d, seller>bank 81 7d';
const [PENDING, KEEP] = [{ pending: true }, { keep_rest: true }];


const logs: Record<string, object> = {};

async function keep(name: string, shop: Shop): Promise<void> {
  await shop.untilIdle();
  const entries = shop.groups.flatMap(({ batches }, partition) =>
    batches.map(({ kind, payload, outcomes, time }) => [partition, kind, outcomes.length / 64, payload.toString('base64'), time]),
  );
  logs[`${name} ${shop.groups.length}`] = { rules: 8, partitions: shop.groups.length, entries };
  await shop.finish();
}

afterAll(() => writeFileSync(join(__dirname, 'rules-8.json.gz'), gzipSync(JSON.stringify(logs), { level: 9 })));

describe.each(SHAPES)('$partitions', (shape) => {
  test('refunds', async () => {
    const shop = await Shop.open(shape, 8);
    const old = new Books(shop, '-old');
    await old.book('sale', 'bank>shop 100, shop>fees 15');
    await old.book('delayed', DELAYED_SALE);
    await old.book('loan', DEBTS);
    await old.send('pay', 520, 'bank', REPAYMENT);
    expect([
      await old.follow('Reverse', 'sale', 115, { id: 'gross' }),
      await old.follow('Reverse', 'delayed', 40, { id: 'refused' }),
      await old.follow('Reverse', 'delayed', 40, { id: 'forced', force: true }),
      await old.follow('Reverse', 'pay', 104, { id: 'returned' }),
    ]).toEqual([
      'fees>shop 15, shop>bank 100',
      'insufficient_funds',
      'seller>bank 36, fees>bank 4',
      'debtFees>bank 1, debtPrincipal>bank 100, overpaid>bank 3',
    ]);
    await keep('refunds', shop);
  });

  test('grants', async () => {
    const credits = await CreditShop.open(shape, 8);
    await credits.shop.openAccounts(['seller'], { min_balance: '-9' });
    expect([
      paidBy(await credits.spend(130, { force: true, from: [{ account: MAY }] })),
      paidBy(await credits.spend('all', { from: [{ account: 'seller' }] })),
    ]).toEqual([[`${MAY} 130`], ['seller 9']]);
    await credits.shop.expireAfter(DAY_MS);
    await credits.shop.openAccounts([`${OWNER}:pack`], { grant: { of: OWNER }, no_min_balance: true });
    await keep('grants', credits.shop);
    jest.restoreAllMocks();
  });

  test('settlements', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ledger-settlements-'));
    buildRelease('7700932', folder);
    const { LedgerClient } = createRequire(join(folder, 'package.json'))('./dist/client');
    const shop = await Shop.open(shape, 8);
    const [first] = shop.groups;
    const server = await new GrpcTestServer({ backend: { ...first!.backend, ledger: shop.ledger } }).listen();
    first!.servers = () => [{ id: 'node-1', rpcAddr: server.address, isLeader: true }];
    const client = await LedgerClient.connect({ addresses: [server.address], timeoutMs: 30_000 });
    const jobs = [
      ...['send', 'shares', 'hold', 'expired', 'empty'].flatMap((kind) => ['0', '70', '150'].map((cost) => ['settled', kind, cost])),
      ...['shares', 'expired', 'empty'].map((kind) => ['refunded', kind, '150']),
      ...['send', 'shares', 'hold'].map((kind) => ['posted', kind, '150']),
      ...['send', 'expired'].map((kind) => ['refused', kind, '150']),
    ];
    const answers: Record<string, object> = {};
    for (const [step, kind, cost] of jobs) {
      const id = `${step}-${kind}-${cost}`;
      const [owner, seller, platform] = ['owner', 'seller', 'platform'].map((name) => `{${id}-${name}}`);
      await shop.openAccounts([owner, seller, platform]);
      await shop.openAccounts([`${owner}:may`], { grant: { of: owner } });
      const shares = [{ account: seller, share: '70%' }, { account: platform, share: 'remaining' }];
      const parties = { from: [{ account: owner, grants: true }], to: kind === 'shares' ? shares : [{ account: seller }] };
      if (kind === 'empty') await client.send({ id, amount: 'all', ...parties, pending: true });
      await shop.pay([
        { debit_account: 'mint', credit_account: `${owner}:may`, amount: '60' },
        { debit_account: 'mint', credit_account: owner, amount: '500' },
      ]);
      const timeoutMs = kind === 'expired' ? 60_000 : 0;
      if (kind === 'hold') await client.hold({ id, debitAccount: owner, creditAccount: seller, amount: '100' });
      else if (kind !== 'empty') await client.send({ id, amount: '100', ...parties, pending: true, timeoutMs, labels: { job: id } });
      if (kind === 'expired') expect(await shop.expireAfter(120_000)).toBe(2);
      await shop.untilIdle();
      if (step === 'posted') jest.spyOn(client, 'send').mockRejectedValueOnce(new Error('ended'));
      if (step === 'refused') await shop.call('UpdateAccounts', { accounts: [{ account: seller, closed: true }] });
      answers[id] = await client.settle(id, { cost, labels: { team: 'a' }, ...(kind !== 'hold' && parties) }).then(
        ({ result, posted, sent, transactions }) => ({ result, posted, sent, ids: transactions.map((one) => one.id) }),
        ({ message }) => ({ result: message }),
      );
      jest.restoreAllMocks();
      expect([id, answers[id]]).toMatchObject([id, { result: { posted: 'ended', refused: 'credit_account_closed' }[step] ?? 'ok' }]);
    }
    await client.close();
    await server.close();
    await keep('settlements', shop);
    Object.assign(logs[`settlements ${shape.partitions}`]!, { answers });
    rmSync(folder, { recursive: true });
  });
});
