/**
 * Runs the blocks that the clients' pages mark with `run`, outside the checkout. The blocks of one language form one
 * program, which must print the page's `output` blocks.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fences, read } from '../docs/documents';
import { projectFolder, runGo, runPython } from '../docs/example-runners';
import { startReaderNode, useDatabases } from '../docs/reader-node';
import { testUnless } from '../support/optional-tests';
import { MISSING_GO, MISSING_PYTHON } from './toolchains';

let cwd: string;
const newDatabase = useDatabases();

const blocks = (page: string, info: string): string[] =>
  fences(read(page)).flatMap((fence) => (fence.info === info ? [`${fence.text}\n`] : []));
const outputOf = (page: string): string => blocks(page, 'output').join('');

beforeEach(() => {
  cwd = projectFolder();
});

afterEach(() => rmSync(cwd, { recursive: true }));

async function checkPages(language: string, execute: typeof runGo): Promise<void> {
  const node = await startReaderNode(await newDatabase());
  try {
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
  const node = `TemporaryNode("--database-url=${await newDatabase()}")`;
  const parts = blocks('docs/recipes.md', 'python run').map((part) => part.replace('TemporaryNode()', node));
  expect(await runPython(parts, cwd)).toBe(outputOf('docs/recipes.md'));
});
