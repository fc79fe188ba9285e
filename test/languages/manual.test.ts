/**
 * Runs the blocks that the clients' pages mark with `run`, outside the checkout. The blocks of one language form one
 * program, which must print the page's `output` blocks.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { fences, read } from '../docs/documents';
import { projectFolder, runGo, runPython } from '../docs/example-runners';
import { DevNode } from '../support/dev-node';
import { testUnless } from '../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { MISSING_GO, MISSING_PYTHON } from './toolchains';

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
    expect(readFileSync(join(cwd, 'trial-balance.csv'), 'utf8')).toMatch(/^account,.*\nbank,.*\n\(end of \d+ rows\),/s);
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
