/**
 * Runs the blocks that the clients' pages mark with `run`, outside the checkout. The blocks of one language form one
 * program, which must print the page's `output` blocks.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { fences, read } from '../docs/documents';
import { goCommand, projectFolder, runGo, runPython } from '../docs/example-runners';
import { DevNode } from '../support/dev-node';
import { testUnless } from '../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { runProgram } from '../support/run-program';
import { MISSING_GO, MISSING_PYTHON, ROOT } from './toolchains';

let cwd: string;
let postgres: TestPostgres | undefined;

const blocks = (page: string, info: string): string[] =>
  fences(read(page)).flatMap((fence) => (fence.info === info ? [`${fence.text}\n`] : []));
const outputOf = (page: string): string => blocks(page, 'output').join('');

beforeEach(() => {
  cwd = projectFolder();
});

afterEach(async () => {
  rmSync(cwd, { recursive: true });
  await postgres?.stop();
  postgres = undefined;
});

/** The embedded Postgres has a low priority, so it can take minutes to start beside other tests. */
async function databaseFlag(): Promise<string> {
  postgres = await startPostgres();
  return `--database-url=${postgres.url}`;
}

async function checkPages(language: string, execute: typeof runGo): Promise<void> {
  const node = await DevNode.start({ hasDatabase: true, flags: [await databaseFlag()] });
  try {
    // On a busy machine, the projection takes longer to start than the examples wait.
    const client = await LedgerClient.connect({ addresses: [node.rpc], timeoutMs: 240_000 });
    await client.accounting.trialBalance('USD').finally(() => client.close());
    for (const page of [`docs/${language}.md`, `clients/${language}/README.md`]) {
      const parts = blocks(page, `${language} run`).map((part) => part.replaceAll('localhost:8300', node.rpc));
      expect(await execute(parts, cwd)).toBe(outputOf(page));
    }
    expect(readFileSync(join(cwd, 'books.journal'), 'utf8')).toContain('top-up-1');
  } finally {
    await node.stop();
  }
}

testUnless(MISSING_PYTHON, "Python's page and README print what they show", () => checkPages('python', runPython));

testUnless(MISSING_GO, "Go's page and README print what they show", () => checkPages('go', runGo));

testUnless(MISSING_PYTHON, 'the recipes print what they show', async () => {
  const node = `TemporaryNode("${await databaseFlag()}")`;
  const parts = blocks('docs/recipes.md', 'python run').map((part) => part.replace('TemporaryNode()', node));
  expect(await runPython(parts, cwd)).toBe(outputOf('docs/recipes.md'));
});

describe("an application's test passes", () => {
  const example = (language: string): string => blocks('docs/testing.md', `${language} run`).join('');

  testUnless(MISSING_PYTHON, 'with pytest, which finds the fixtures of the installed client', async () => {
    const python = (await runPython(['import sys; print(sys.executable)'], cwd)).trim();
    const packages = join(cwd, 'packages');
    const offline = ['--no-index', '--no-deps', '--no-build-isolation'];
    await runProgram(python, ['-m', 'pip', 'install', ...offline, '--target', packages, join(ROOT, 'clients/python')]);
    writeFileSync(join(cwd, 'test_wallet.py'), example('python'));
    const env = { ...process.env, PYTHONPATH: packages };
    expect(await runProgram(python, ['-m', 'pytest', 'test_wallet.py'], { cwd, env })).toContain('2 passed');
  });

  testUnless(MISSING_GO, 'in Go', async () => {
    expect(await goCommand('test', 'shop_test.go', example('go'), cwd)).toMatch(/^ok\s+shop\s+[\d.]+s$/m);
  });

  test('in JavaScript', async () => {
    writeFileSync(join(cwd, 'shop.test.mjs'), example('js'));
    expect(await runProgram(process.execPath, ['shop.test.mjs'], { cwd })).toContain('pass 1');
  });
});
