/**
 * Runs the blocks that the clients' pages mark with `run`, outside the checkout. The blocks of one language form one
 * program, which must print the page's `output` blocks.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { DevNode } from '../docs/dev-node';
import { fences, read } from '../docs/documents';
import { testUnless } from '../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { CLIENTS_SCRIPT, MISSING_GO, MISSING_PYTHON, ROOT, run } from './toolchains';

const LATER_GO_IMPORTS = ['errors', 'fmt', 'os', 'time', 'google.golang.org/protobuf/proto'];

let cwd: string;
let postgres: TestPostgres | undefined;

const blocks = (page: string, info: string): string[] =>
  fences(read(page)).flatMap((fence) => (fence.info === info ? [`${fence.text}\n`] : []));
const outputOf = (page: string): string => blocks(page, 'output').join('');

beforeEach(() => {
  cwd = mkdtempSync(join(tmpdir(), 'ledger-manual-'));
  mkdirSync(join(cwd, 'node_modules/.bin'), { recursive: true });
  symlinkSync(join(ROOT, 'dist/cli/ledger-node.js'), join(cwd, 'node_modules/.bin/ledger-node'));
  symlinkSync(ROOT, join(cwd, 'node_modules/ledger-node-client'));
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

const runPython = (parts: string[]): Promise<string> => run(CLIENTS_SCRIPT, ['python', '-c', parts.join('')], { cwd });

async function go(command: string, file: string, source: string): Promise<string> {
  writeFileSync(join(cwd, file), source);
  writeFileSync(join(cwd, 'go.mod'), `module shop\nreplace ledger-node/clients/go => "${join(ROOT, 'clients/go')}"\n`);
  await run('go', ['mod', 'tidy'], { cwd });
  return run('go', [command, '.'], { cwd });
}

function runGo([first, ...later]: string[]): Promise<string> {
  const imports = later.length === 0 ? [] : LATER_GO_IMPORTS.map((name) => `\n"${name}"`);
  const start = first!.replace('import (', `import (${imports.join('')}`).replace(/}\n$/, '');
  return go('run', 'main.go', `${start}${later.join('')}}\n`);
}

async function checkPages(language: string, execute: (parts: string[]) => Promise<string>): Promise<void> {
  const node = await DevNode.start({ hasDatabase: true, flags: [await databaseFlag()] });
  try {
    // On a busy machine, the projection takes longer to start than the examples wait.
    const client = await LedgerClient.connect({ addresses: [node.rpc], timeoutMs: 240_000 });
    await client.accounting.trialBalance('USD').finally(() => client.close());
    for (const page of [`docs/${language}.md`, `clients/${language}/README.md`]) {
      const parts = blocks(page, `${language} run`).map((part) => part.replaceAll('localhost:8300', node.rpc));
      expect(await execute(parts)).toBe(outputOf(page));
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
  expect(await runPython(parts)).toBe(outputOf('docs/recipes.md'));
});

describe("an application's test passes", () => {
  const example = (language: string): string => blocks('docs/testing.md', `${language} run`).join('');

  testUnless(MISSING_PYTHON, 'with pytest, which finds the fixtures of the installed client', async () => {
    const python = (await runPython(['import sys; print(sys.executable)'])).trim();
    const packages = join(cwd, 'packages');
    const offline = ['--no-index', '--no-deps', '--no-build-isolation'];
    await run(python, ['-m', 'pip', 'install', ...offline, '--target', packages, join(ROOT, 'clients/python')]);
    writeFileSync(join(cwd, 'test_wallet.py'), example('python'));
    const env = { ...process.env, PYTHONPATH: packages };
    expect(await run(python, ['-m', 'pytest', 'test_wallet.py'], { cwd, env })).toContain('2 passed');
  });

  testUnless(MISSING_GO, 'in Go', async () => {
    expect(await go('test', 'shop_test.go', example('go'))).toMatch(/^ok\s+shop\s+[\d.]+s$/m);
  });

  test('in JavaScript', async () => {
    writeFileSync(join(cwd, 'shop.test.mjs'), example('js'));
    expect(await run(process.execPath, ['shop.test.mjs'], { cwd })).toContain('pass 1');
  });
});
