import { readFileSync } from 'node:fs';
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';
import { type CommandResult } from '../run-command';
import { damaged, decimal, firstPartOf, randomStatement, type Statement } from './random-statement';
import { randomLayout } from './statement-layouts';
import { StatementNode } from './statement-node';

const node = new StatementNode();
const SEED = testSeed('IMPORT_SEED');
const ROUNDS = Number(process.env['IMPORT_ROUNDS'] ?? testSize(25, 1500));

async function round(seed: number, onFile: (path: string) => void): Promise<void> {
  const random = new SeededRandom(seed);
  const own = node.newName();
  const layout = randomLayout(random);
  const statement = randomStatement(random, own, layout);
  const { opening, closing, payments } = statement;
  const [debitAccount, creditAccount] = opening < 0 ? [own, 'equity'] : ['equity', own];
  const amount = decimal(Math.abs(opening));
  if (opening !== 0) await node.client.transfer({ debitAccount, creditAccount, amount, ledger: 'USD' });
  const imported = async (content: Statement, ...options: string[]): Promise<CommandResult> => {
    const path = node.file('');
    await layout.write(path, content);
    onFile(path);
    const accounts = ['--own-account', own, '--set', 'counter_account=other', '--ledger', 'USD'];
    return node.run('import', path, ...layout.options, ...accounts, '--derive-ids', `${own}-${path}`, ...options);
  };
  const firstPart = firstPartOf(statement, 1 + random.below(payments.length));
  if (layout.statesBalance && random.chance(0.4)) {
    const before = node.offset;
    const wrong = damaged(random, statement);
    const done = await imported(wrong, ...(layout.checksItself ? [] : ['--check-balance']));
    if (done.exitCode === 0) {
      // A running balance cannot reveal that the newest booked row is missing, because the file then looks like an
      // earlier export. The account must then have the last balance that the file states.
      const withBalance = wrong.payments.filter(({ isBooked }) => isBooked || layout.pendingRowsHaveBalance);
      const last = withBalance.at(-1)?.balance ?? opening;
      expect([layout.checksItself, node.posted(own)]).toEqual([false, decimal(last)]);
      return;
    }
    expect(done.stderr).toMatch(/line \d+|would hold|opens with|no closing balance/);
    expect(node.offset).toBe(before);
  }
  for (const content of random.chance(0.4) ? [firstPart, statement] : [statement]) {
    const first = await imported(content);
    // This node has no history, so only a balance could tell the rows from the opening transfer and the first part.
    const answers = [...first.stderr.matchAll(/line (\d+): (the account has other|a row with the same)/g)].map(
      ([, line, doubt]) => `--overlap=${doubt === 'a row with the same' ? 'skip' : 'take'}=${line}`,
    );
    if (first.stderr.includes('the file has no balance')) answers.push(`--closing-balance=${decimal(content.closing)}`);
    if (layout.statesBalance) expect(answers).toEqual([]);
    const { exitCode, stderr } = answers.length > 0 ? await imported(content, ...answers) : first;
    expect(`status ${exitCode}: ${stderr}`).toMatch(/^status 0: (?!.*warning(?!: these columns are not used))/s);
  }
  expect(node.posted(own)).toBe(decimal(closing));
}

test(
  'a random statement gives its exact closing balance, or stops with a reason and moves nothing',
  async () => {
    for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
      let file = '';
      await round(seed, (path) => (file = path)).catch((error: Error) => {
        const command = `IMPORT_SEED=${seed} IMPORT_ROUNDS=1 npm test -- test/cli/ledger/import/bank-statements.test.ts`;
        const text = file === '' ? '' : readFileSync(file, 'utf8').replaceAll('\0', '').slice(0, 2000);
        throw new Error(`${error.message}\n${text}\nRepeat it with: ${command}`, { cause: error });
      });
    }
  },
  60_000 + ROUNDS * 3000,
);
