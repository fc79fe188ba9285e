/** A file of transfers with ids of its own sends nothing if one of them stands for another payment. */
import { writeFileSync } from 'node:fs';
import { ImportState } from '../../../../src/cli/ledger/import/import-state';
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';
import { matching } from '../run-command';
import { StatementNode } from './statement-node';

const node = new StatementNode();
const SEED = testSeed('IMPORT_SEED');
const ROUNDS = Number(process.env['IMPORT_ROUNDS'] ?? testSize(20, 500));
const USD = ['--ledger', 'USD'];

interface Row {
  readonly id: string;
  readonly amount: number;
}

function csvOf(payee: string, rows: readonly Row[], isGrouped = false): string {
  const lines = rows.map(
    ({ id, amount }) => `${payee}-${id},${isGrouped ? `${payee}-t${id}` : ''},payer,${payee},${amount}`,
  );
  return ['id,transaction,from,to,amount', ...lines].join('\n');
}

test('a random file pays each of its new rows once, or nothing at all', async () => {
  for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
    const random = new SeededRandom(seed);
    const [payee, isGrouped, isPiped] = [node.newName(), random.chance(0.5), random.chance(0.5)];
    const paid = new Map<string, number>();
    for (let step = 0; step < 3; step++) {
      const rows = Array.from({ length: 3 }, () => ({ id: `${random.below(9)}`, amount: 1 + random.below(2) }));
      const [stdin, offset, amounts] = [csvOf(payee, rows, isGrouped), node.offset, new Map(paid)];
      for (const { id, amount } of rows) if (!amounts.has(id)) amounts.set(id, amount);
      const hasConflict = rows.some(({ id, amount }) => amounts.get(id) !== amount);
      // A copy of a row within one transaction is no retry.
      if (isGrouped && new Set(rows.map(({ id }) => id)).size < rows.length && !hasConflict) continue;
      const input = isPiped ? ['-', '--refused', `${node.file('')}.refused`] : [node.file(stdin)];
      const { exitCode, stderr } = await node.runWith({ stdin }, 'import', ...input, ...USD);
      if (!hasConflict) for (const [id, amount] of amounts) paid.set(id, amount);
      const repeat = `IMPORT_SEED=${seed} IMPORT_ROUNDS=1 npm test -- test/cli/ledger/import/bank-statements.test.ts`;
      expect({ repeat, exitCode, stderr, posted: Number(node.posted(payee)), offset: node.offset }).toMatchObject({
        repeat,
        posted: [...paid.values()].reduce((sum, amount) => sum + amount, 0),
        ...(hasConflict ? { exitCode: 1, stderr: matching(/line \d: (exists|the id)/), offset } : { exitCode: 0 }),
      });
    }
  }
});

test('--row-by-row pays the other rows', async () => {
  const payee = node.newName();
  await node.run('import', node.file(csvOf(payee, [{ id: 'a', amount: 1 }])), ...USD);
  const path = node.file(
    csvOf(payee, [
      { id: 'b', amount: 2 },
      { id: 'a', amount: 4 },
    ]),
  );
  expect(await node.run('import', path, ...USD)).toMatchObject({ stderr: matching(/line 3: [^]*--row-by-row/) });
  expect(await node.run('import', path, ...USD, '--row-by-row')).toMatchObject({ exitCode: 1 });
  expect(node.posted(payee)).toBe('3.00');
});

test.each([
  ['the ledger', 'a', /line 3: exists_with_different_amount/],
  ['an earlier row', 'b', /line 3: the id .* is also in line 2/],
])('a resumed import finds a conflict with %s', async (_, id, message) => {
  const payee = node.newName();
  await node.run('import', node.file(csvOf(payee, [{ id: 'a', amount: 1 }])), ...USD);
  const path = node.file(
    csvOf(payee, [
      { id: 'b', amount: 2 },
      { id, amount: 4 },
    ]),
  );
  const state = new ImportState(`${path}.import-state`);
  const [place, reading] = [{ bytes: 0, line: 1, sha256: '' }, '["csv","","USD",""]'];
  state.write({ clusterId: node.client.clusterId, reading, place, results: {}, repeats: 0, refusedBytes: 0 });
  expect(await node.run('import', path, ...USD, '--resume')).toMatchObject({ exitCode: 1, stderr: matching(message) });
  expect(node.posted(payee)).toBe('1.00');
  writeFileSync(path, csvOf(payee, [{ id: 'b', amount: 2 }]));
  expect(await node.run('import', path, ...USD, '--resume')).toMatchObject({ exitCode: 0 });
  expect(node.posted(payee)).toBe('3.00');
});
