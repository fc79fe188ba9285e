import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../docs/documents';
import { FIRST_LEADER } from '../support/cluster-process';
import { describeUnless, missingProgram } from '../support/optional-tests';
import { runProgram } from '../support/run-program';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { balancesOf, MONTH_TIMEOUT_MS, runWithKills, shownLines, withThreeNodes } from './killed-month';

const SEED = testSeed('LEDGER_SEED');
const FOLDER = join(ROOT, 'examples/lender');

/** Keeps the same books in cents, without a ledger. As in the ledger, a payer's balance falls. */
function expectedBalances(): Record<string, string> {
  const cents: Record<string, bigint> = {};
  const move = (from: string, to: string, amount: bigint): void => {
    cents[from] = (cents[from] ?? 0n) - amount;
    cents[to] = (cents[to] ?? 0n) + amount;
  };
  const lend = (loan: string, principal: bigint, fee: bigint): void => {
    move(`loans:${loan}:principal`, 'bank', principal);
    move(`loans:${loan}:fees`, 'income:fees', fee);
  };
  const repay = (loan: string, amount: bigint): [string, bigint][] =>
    ['fees', 'interest', 'principal', 'overpaid'].flatMap((kind) => {
      const account = `loans:${loan}:${kind}`;
      const part = kind === 'overpaid' || amount < -cents[account]! ? amount : -cents[account]!;
      if (part === 0n) return [];
      move('bank', account, part);
      amount -= part;
      return [[account, part]];
    });
  let returned: [string, bigint][] = [];
  const days: Record<number, () => unknown> = {
    1: () => [move('bank', 'capital', 20_000_00n), lend('ada', 10_000_00n, 50_00n)],
    5: () => lend('bob', 500_00n, 5_00n),
    10: () => (returned = repay('ada', 1_000_00n)),
    13: () => returned.map(([account, part]) => move(account, 'bank', part)),
    16: () => repay('ada', 60_00n),
    20: () => repay('bob', 520_00n),
    21: () => move('loans:bob:overpaid', 'bank', 10_00n),
    23: () => move('loans:bob:overpaid', 'bank', cents['loans:bob:overpaid']!),
    27: () => repay('ada', 2_000_00n),
  };
  for (let day = 1; day <= 30; day++) {
    days[day]?.();
    for (const loan of ['ada', 'bob']) {
      const tenthsOfACent = (-(cents[`loans:${loan}:principal`] ?? 0n) * 12n * 10n) / (100n * 365n);
      move(`loans:${loan}:interest`, 'income:interest', (tenthsOfACent + 5n) / 10n);
    }
  }
  const text = (amount: bigint): string =>
    amount < 0n ? `-${text(-amount)}` : `${amount / 100n}.${String(amount % 100n).padStart(2, '0')}`;
  return Object.fromEntries(Object.entries(cents).map(([account, amount]) => [account, text(amount)]));
}

describeUnless(missingProgram('curl') ?? missingProgram('jq'), 'the lender', () => {
  test.each([1, 4].slice(0, testSize(1, 2)))(
    `has exact books after kills, with %d partitions (LEDGER_SEED=${SEED})`,
    (partitions) =>
      withThreeNodes({ partitions }, async (cluster, client) => {
        const expected = shownLines('lender');
        const plan = {
          expected,
          closeAt: expected.indexOf('June is closed with this balance sheet'),
          random: new SeededRandom(SEED),
          // A month starts curl and jq hundreds of times.
          isCostly: true,
        };
        // A killed script leaves its response file behind.
        const TMPDIR = mkdtempSync(join(tmpdir(), 'ledger-lender-'));
        const envFor = (node: number) => ({ TMPDIR, LEDGER_URL: `http://${cluster.node(node).addresses.http}` });
        try {
          // The first killed leader is the script's own node. At the later kills, the script uses a follower.
          await runWithKills(cluster, client, plan, (killedLeaders) => ({
            command: [join(FOLDER, 'month.sh')],
            env: envFor(killedLeaders === 0 ? FIRST_LEADER : 1),
          }));
          const late = ['-c', 'source lender.sh; repay 2025-06-30 payment-5 ada 1.00'];
          const options = { cwd: FOLDER, env: { ...process.env, ...envFor(0) } };
          await expect(runProgram('bash', late, options)).rejects.toThrow(/failed with status 422.*period_closed/);
        } finally {
          rmSync(TMPDIR, { recursive: true });
        }
        const balances = expectedBalances();
        expect(await balancesOf(client, 'EUR')).toEqual(balances);
        const june = await client.accounting.trialBalance('EUR', { from: '2025-06-01', to: '2025-07-01' });
        expect(Object.fromEntries(june.rows.map(({ name, closing }) => [name, closing]))).toEqual(balances);
        const seal = { accounts: Object.keys(balances).length };
        expect(await client.accounting.closedPeriods('EUR')).toMatchObject([{ seal }]);
      }),
    MONTH_TIMEOUT_MS,
  );
});
