/** Imports and copies between a cluster with one partition and one with four. Each test has its own ledger. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { dateText } from '../../src/text/time-text';
import { ledger } from '../cli/ledger/run-command';
import { ClusterProcess, STEADY } from '../support/cluster-process';
import { start, type TestPostgres } from '../support/postgres';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { RandomOrder } from './random-order';
import { RandomHistory } from './random-history';

const seed = testSeed('COPY_SEED');
process.stderr.write(`to repeat: COPY_SEED=${seed} ./scripts/test test/accounting/copies.test.ts\n`);
jest.setTimeout(600_000);

class Site {
  client!: LedgerClient;
  private postgres!: TestPostgres;
  private cluster!: ClusterProcess;
  private files = 0;

  constructor(readonly partitions: number) {
    beforeAll(async () => {
      this.postgres = await start();
      const flags = [...STEADY, '--partitions', String(partitions)];
      this.cluster = await ClusterProcess.start({ nodes: 1, flags, database: this.postgres.url });
      this.client = await LedgerClient.connect({ addresses: this.cluster.addresses, timeoutMs: 120_000 });
    });
    afterAll(async () => {
      await this.client?.close();
      await this.cluster?.close();
      await this.postgres?.stop();
    });
  }

  run(...args: string[]) {
    return ledger(['--addr', this.cluster.addresses.join(','), '--timeout=120s', '--quiet', ...args]);
  }

  async csv(args: string): Promise<string> {
    const result = await this.run('--output=csv', ...args.split(' '));
    expect(result).toEqual({ ...result, exitCode: 0 });
    return result.stdout;
  }

  file(text: string): string {
    const path = join(this.cluster.folder, `file-${++this.files}`);
    writeFileSync(path, text);
    return path;
  }

  async load(text: string, ...flags: string[]): Promise<void> {
    const result = await this.run('import', this.file(text), ...flags);
    expect(result).toEqual({ ...result, exitCode: 0 });
    expect(result.stdout + result.stderr).not.toContain('how holds ended');
  }

  async statement(account: string) {
    return (await this.client.listTransfers({ account, by: 'effective', pageSize: 1000 })).transfers;
  }
}

const [one, four] = [new Site(1), new Site(4)];
let code = 'C';
beforeEach(async () => {
  code += 'X';
  for (const { client } of [one, four]) await client.createLedgers([{ code, scale: 2, defaultMaxBalance: '1000' }]);
});

async function expectSame(read: (site: Site) => Promise<unknown>): Promise<void> {
  expect(await read(four)).toEqual(await read(one));
}

async function booksOf(site: Site, { accounts, transactions }: RandomHistory, end: number): Promise<unknown[]> {
  const books: unknown[] = [];
  for (const report of ['trial-balance', 'balance-sheet', 'income --from=2024-01-01'])
    books.push(await site.csv(`report ${report} --ledger=${code} --to=${end}`));
  for (const name of accounts) {
    const { account, balance } = await site.client.account(name);
    books.push({ ...account, ...balance, handle: 0, openedAt: 0, version: 0 });
    // In the copy, a hold expires during the import, after an adjustment of its timeout.
    const rows = (await site.statement(name)).filter(({ id }) => !id.startsWith('expiry-'));
    books.push(
      rows.flatMap(({ kind, pendingId, entry }) => (kind === 'expiry' ? `${pendingId} ${entry?.pendingChange}` : [])),
    );
    const entries = rows
      .filter(({ kind }) => kind !== 'expiry')
      .map(({ id, kind, entry, labels, effectiveTime, timestamp }) => ({
        id,
        kind,
        labels,
        ...entry,
        time: effectiveTime || timestamp,
      }));
    books.push(entries);
  }
  for (const id of transactions) {
    const { held, posted, reversed, netTotals, labels } = await site.client.getTransaction(id);
    books.push({ id, held, posted, reversed, netTotals, labels });
  }
  return books;
}

test.each([
  { source: one, target: four },
  { source: four, target: one },
])('a copy of a random history into $target.partitions partitions has the same books', async ({ source, target }) => {
  const history = new RandomHistory(source.client, new SeededRandom(seed + source.partitions), code);
  await history.make(testSize(2, 25));
  const [bank, sales, frozen, closed] = history.accounts as [string, string, string, string];
  const chart = {
    accounts: [
      { pattern: bank, type: 'asset' },
      { pattern: sales, type: 'income' },
      { pattern: `${code}:*`, type: 'liability' },
    ],
  } as const;
  await source.client.accounting.setChart(code, chart);
  const lines = (await source.statement(bank)).map(
    (t) => `${dateText(t.effectiveTime || t.timestamp)},${t.id},${t.entry!.change}`,
  );
  const reconcile = async ({ client }: Site, rows: string[]) => {
    const file = Buffer.from(['Date,Description,Amount', ...rows].join('\n'));
    const { matched, onlyAtBank, balances, applied } = await client.accounting.reconcile(bank, file, {
      apply: true,
      book: sales,
      moneyIn: 'credit',
    });
    return { matched, onlyAtBank, balances, applied };
  };
  expect(
    (
      await reconcile(
        source,
        lines.filter((_, i) => i % 4 > 0),
      )
    ).applied?.labelled,
  ).toBeGreaterThan(0);
  await source.client.updateAccounts([
    { account: frozen, frozen: 'credits', spendingLimits: [{ amount: '5', per: 'transaction' }] },
    { account: closed, closed: true, locked: true },
    { account: frozen, frozen: 'credits', locked: true },
    { account: sales, minBalance: null, locked: true },
  ]);
  const end = (Date.now() + 1) * 1000;
  const [accounts, transfers] = [
    await source.csv(`account list --ledger=${code}`),
    await source.csv(`transfers --ledger=${code}`),
  ];
  await target.load(accounts);
  await target.load(transfers);
  await target.client.accounting.setChart(code, chart);
  await target.load(accounts, '--controls');
  await target.load(transfers);
  // Like a copy of version 0.3, the source has the transfers without the dates that the import adds.
  await source.load(transfers.replace(/.*,expiry,.*\n/g, ''));
  await expectSame((site) => booksOf(site, history, end));
  await expectSame((site) => reconcile(site, lines));
  for (const { client } of [source, target]) await client.updateAccounts([{ account: closed, closed: false }]);
  for (const id of history.transactions)
    for (const [i, part] of [{ amount: '1.01' }, { share: '1/3' }, {}].entries())
      await expectSame(async ({ client }) => {
        const { result, transfers: legs } = await client.reverseTransaction(id, {
          id: `${id}-refund-${i}`,
          force: true,
          ...part,
        });
        return [id, result, legs.map((leg) => [leg.from, leg.to, leg.amountMoved])];
      });
});

test.each([
  { source: one, target: four },
  { source: four, target: one },
])(
  'a copy into $target.partitions partitions answers random follow-ups like its source',
  async ({ source, target }) => {
    const random = new SeededRandom(seed + source.partitions);
    const orders = Array.from(
      { length: testSize(30, 600) },
      (_, i) => new RandomOrder(code, i, new SeededRandom(random.below(2 ** 31))),
    );
    await Promise.all(orders.map((order) => order.makeHistory(source.client)));
    await target.load(await source.csv(`account list --ledger=${code}`));
    const { stdout, stderr } = await source.run('--output=csv', 'transfers', `--ledger=${code}`);
    expect(stderr).toBe('');
    for (const flags of [['--dry-run'], [], [], ['--dry-run']]) await target.load(stdout, ...flags);
    for (let round = 0; round < 4; round++) {
      const followUps = orders.map((order) => order.followUp(round === 0));
      await expectSame(({ client }) => Promise.all(followUps.map((send) => send(client))));
    }
    await expectSame((site) => site.csv(`report trial-balance --ledger=${code}`));
  },
);

test('a card cannot spend the limit of its chart entry again in a copy', async () => {
  const [card, shop] = [`${code}:card`, `${code}:shop`];
  const timeZone = new Date().getUTCHours() % 23 === 0 ? 'Asia/Tokyo' : 'UTC';
  const chart = {
    accounts: [{ pattern: card, type: 'liability', spendingLimits: [{ amount: '100', per: 'day', timeZone }] }],
  } as const;
  const pay = async ({ client }: Site, amount: string, more = {}) =>
    (await client.transfer({ debitAccount: card, creditAccount: shop, amount, ...more })).result;
  await one.client.openAccounts([card, shop].map((name) => ({ name, ledger: code, minBalance: null })));
  await pay(one, '500');
  await one.client.accounting.setChart(code, chart);
  await pay(one, '60', { effectiveTime: Date.parse('2024-01-01') * 1000 });
  await pay(one, '30', { kind: 'pending', id: `${code}-hold` });
  await four.load(await one.csv(`account list --ledger=${code}`));
  const transfers = await one.csv(`transfers --ledger=${code} --details`);
  await four.client.updateAccounts([{ account: card, spendingLimits: [] }]);
  expect(await four.run('import', four.file(transfers))).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('spending_used'),
  });
  // An import that was killed leaves this limit behind.
  await four.client.updateAccounts([{ account: card, spendingLimits: [{ count: 2 ** 32 - 1, per: 'day', timeZone }] }]);
  await four.load(transfers);
  await four.client.accounting.setChart(code, chart);
  expect(await pay(four, '10.01')).toBe('spending_limit_exceeded');
  await four.client.transfer({ kind: 'void', pendingId: `${code}-hold` });
  expect([await pay(four, '40.01'), await pay(four, '40')]).toEqual(['spending_limit_exceeded', 'ok']);
});

test('a limit that was tightened stops a copy before it uses an id, and --force completes it', async () => {
  const [a, b] = [`${code}:a`, `${code}:b`];
  await one.client.openAccounts([a, b].map((name) => ({ name, ledger: code, minBalance: '-50' })));
  const { id: pendingId } = await one.client.transfer({
    debitAccount: a,
    creditAccount: b,
    amount: '30',
    kind: 'pending',
  });
  await one.client.transfer({ kind: 'adjust', pendingId, amount: '40' });
  await one.client.transfer({ reverses: (await one.client.transfer({ kind: 'post', pendingId })).id });
  await one.client.updateAccounts([{ account: a, minBalance: '0' }]);
  await four.load(await one.csv(`account list --ledger=${code}`));
  const transfers = await one.csv(`transfers --ledger=${code}`);
  expect(await four.run('import', four.file(transfers))).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('--force'),
  });
  await four.load(transfers, '--force');
  await four.load(transfers);
  await expectSame((site) => site.csv(`report trial-balance --ledger=${code}`));
  expect(await four.run('import', four.file(transfers.replace(',30.00,', ',31.00,')))).toMatchObject({ exitCode: 1 });
});

test('every row of a file has the same result with four partitions as with one', async () => {
  const random = new SeededRandom(seed);
  const accounts = Array.from({ length: 12 }, (_, i) => ({
    name: `${code}:${i}`,
    ledger: code,
    minBalance: i < 2 ? null : '-20',
    maxBalance: i % 2 ? '30' : '9000',
    ...(i === 0 && { spendingLimits: [{ count: 9, per: 'month' } as const] }),
  }));
  const rows = Array.from({ length: testSize(250, 3000) }, (_, i) => {
    const [id, earlier, payer] = [`${code}-${i}`, `${code}-${i - 1 - random.below(4)}`, random.below(12)];
    const payment = {
      from: `${code}:${payer}`,
      to: `${code}:${(payer + 1 + random.below(11)) % 12}`,
      amount: `${1 + random.below(30)}`,
    };
    const variants = [
      ...[{ kind: 'pending' }, { kind: 'pending' }, { balancing: true }, { force: true }].map((more) => ({
        ...payment,
        ...more,
      })),
      ...[{ kind: 'post' }, { kind: 'void' }, { kind: 'adjust', amount: '9' }].map((more) => ({
        pending_id: earlier,
        ...more,
      })),
      { reverses: earlier },
    ];
    return { id, ...(variants[random.below(20)] ?? payment) };
  });
  await expectSame(async (site) => {
    await site.client.openAccounts(accounts);
    const path = site.file(rows.map((row) => JSON.stringify(row)).join('\n'));
    const { stdout } = await site.run('import', path);
    expect(stdout).toMatch(/exceeds_max_balance/);
    const refused = readFileSync(`${path}.refused`, 'utf8').match(/"line":\d+,"result":"\w+"/g);
    return [stdout, refused, await site.csv(`report trial-balance --ledger=${code}`)];
  });
});

test("a copy keeps the order of one payer's payments of one day", async () => {
  const [bank = '', ...payees] = Array.from({ length: 13 }, (_, i) => `${code}:${i}`);
  await one.client.openAccounts([bank, ...payees].map((name) => ({ name, ledger: code, minBalance: null })));
  const common = { debitAccount: bank, effectiveTime: Date.parse('2024-06-10') * 1000 };
  await one.client.transfers(
    payees.map((creditAccount, i) => ({ ...common, id: `${code}-${i}`, creditAccount, amount: `${i + 1}` })),
  );
  await four.load(await one.csv(`account list --ledger=${code}`));
  await four.load(await one.csv(`transfers --ledger=${code}`));
  await expectSame(async (site) => (await site.statement(bank)).map(({ id, entry }) => [id, entry?.balance]));
});

test('a refund in a copy takes the posts of a transaction in the order of its source', async () => {
  const [id, names] = [`${code}-order`, Array.from({ length: 16 }, (_, i) => `${code}:${i}`)];
  await one.client.openAccounts(names.map((name) => ({ name, ledger: code, minBalance: null })));
  // The holds have no account in common, so only the times of their posts order them.
  const holds = names.slice(0, 8).map((debitAccount, i) => ({
    id: `${id}-${i}`,
    kind: 'pending' as const,
    debitAccount,
    creditAccount: names[8 + i]!,
    amount: `${i + 1}`,
  }));
  await one.client.transaction({ id, transfers: holds });
  for (const hold of holds.toReversed()) await one.client.post(hold.id);
  await four.load(await one.csv(`account list --ledger=${code}`));
  await four.load(await one.csv(`transfers --ledger=${code}`));
  await expectSame(async ({ client }) => (await client.reverseTransaction(id)).transfers.map((leg) => leg.amountMoved));
});

test('a statement keeps its order with four partitions, although its rows share calls', async () => {
  const names = ['bank', 0, 1, 2, 3, 4].map((name) => `${code}:${name}`);
  await four.client.openAccounts(names.map((name) => ({ name, ledger: code, minBalance: null })));
  const ids = Array.from({ length: 120 }, (_, i) => `${code}-${i}`);
  const file = [
    'Transaction ID,Date,Amount,Payee',
    ...ids.map((id, i) => `${id},2025-05-14,${i % 2 ? -1 : 2},${i % 5}`),
  ];
  const flags = ['--profile=bank', `--own-account=${names[0]}`, `--set=counter_account=${code}:{Payee}`];
  for (let round = 0; round < 2; round++) await four.load(file.join('\n'), ...flags);
  const transfers = await four.statement(names[0]!);
  expect(transfers.map(({ id }) => id)).toEqual(ids);
  // The transfers of a round have the same timestamp.
  expect(new Set(transfers.map(({ timestamp }) => timestamp)).size).toBeLessThan(ids.length / 2);
});
