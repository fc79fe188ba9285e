/** Imports and copies between a cluster with one partition and one with four. Each test has its own ledger. */
import { readFileSync } from 'node:fs';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { expectSame, four, newLedger, one, type Site } from './copy-sites';

const seed = testSeed('COPY_SEED');
process.stderr.write(`to repeat: COPY_SEED=${seed} ./scripts/test test/accounting/copies.test.ts\n`);

let code: string;

describe('imports and copies', () => {
  beforeEach(async () => {
    code = await newLedger();
  });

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
    expect(await four.run('import', four.file(transfers), '--yes')).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('spending_used'),
    });
    // An import that was killed leaves this limit behind.
    await four.client.updateAccounts([
      { account: card, spendingLimits: [{ count: 2 ** 32 - 1, per: 'day', timeZone }] },
    ]);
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
    expect(await four.run('import', four.file(transfers), '--yes')).toMatchObject({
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
    await expectSame(async ({ client }) =>
      (await client.reverseTransaction(id)).transfers.map((leg) => leg.amountMoved),
    );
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
});
