/** Copies random books between a cluster with one partition and one with four. Each test has its own ledger. */
import { dateText } from '../../src/text/time-text';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { expectSame, four, newLedger, one, type Site } from './copy-sites';
import { RandomHistory } from './random-history';
import { RandomOrder } from './random-order';

const seed = testSeed('COPY_SEED');
process.stderr.write(`to repeat: COPY_SEED=${seed} ./scripts/test test/accounting/copies.test.ts\n`);

let code: string;

async function booksOf(site: Site, { accounts, transactions }: RandomHistory, end: number): Promise<unknown[]> {
  const books: unknown[] = [];
  for (const report of ['trial-balance', 'balance-sheet', 'income --from=2024-01-01'])
    books.push(
      await site.csv(
        `report ${report} --ledger=${code} --to=${end} --accept=uncovered_accounts --accept=unswept_grants`,
      ),
    );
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

describe('random books', () => {
  beforeEach(async () => {
    code = await newLedger();
  });

  test.each([
    { source: one, target: four },
    { source: four, target: one },
  ])('a copy of a random history into $target.partitions partitions has the same books', async ({ source, target }) => {
    const history = new RandomHistory(source.client, new SeededRandom(seed + source.partitions), code);
    // Every round has all kinds of requests, and an import into four partitions costs the most.
    await history.make(testSize(target === four ? 1 : 2, 25));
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
        { length: testSize(15, 600) },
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
});
