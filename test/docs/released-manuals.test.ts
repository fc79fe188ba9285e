/**
 * Runs the examples of each released manual, which git supplies, against today's server, command and clients. A page is
 * left out if the next manual has the same examples, except at night.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { MISSING_GO, MISSING_PYTHON } from '../languages/toolchains';
import { DevNode } from '../support/dev-node';
import { HttpReceiver } from '../support/http-receiver';
import { reportSkipped, testUnless } from '../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { missingCommit } from '../support/released-build';
import { testSize } from '../support/test-size';
import { type Example, examplesIn, fences, read, ROOT } from './documents';
import {
  checkHttp,
  checkShell,
  checkTypeScript,
  EXAMPLE_TIMEOUT_MS,
  projectFolder,
  runGo,
  runPython,
  type Setting,
} from './example-runners';

/** The text of each page, by its path. */
type Manual = ReadonlyMap<string, string>;
type OwnSetting = Setting & { readonly manual: Manual };

/** The releases whose manuals must keep working, oldest first. */
const COMMITS = ['7700932'];
/** These pages start clusters or run test frameworks, and their own tests cover today's versions of them. */
const LEFT_OUT = /^examples\/.+\/|^docs\/testing\.md$/;
const PROGRAMS_PAGE = 'examples/README.md';
/** Later pages use the accounts of these. */
const FIRST_PAGES = ['README.md', 'docs/getting-started.md', 'docs/modelling.md', 'docs/controls.md'];

/** The changelog's required actions, as what a reader replaces in the examples of a released manual. */
const UPGRADE_STEPS: readonly (readonly [string, string])[] = [
  ['/transfers/invoice-1/proof', '/transfers/invoice-1/proof?whole_batch=true'],
  ["client.proof('invoice-1')", "client.proof('invoice-1', { wholeBatch: true })"],
];

const upgraded = (text: string): string => UPGRADE_STEPS.reduce((page, [from, to]) => page.replaceAll(from, to), text);
const git = (...args: string[]): Buffer => execFileSync('git', args, { cwd: ROOT, maxBuffer: 1 << 28 });

function manualOf(commit: string): Manual {
  const names = git('grep', '-lE', '^```[a-z]+ (run|http)$', commit, '--', '*.md').toString().trim().split('\n');
  return new Map(names.map((name) => [name.slice(commit.length + 1), upgraded(git('show', name).toString())]));
}

async function checkProgram(page: string, info: string, setting: OwnSetting, execute: typeof runGo): Promise<void> {
  const all = fences(setting.manual.get(page)!);
  const blocks = (wanted: string): string[] => all.flatMap((fence) => (fence.info === wanted ? `${fence.text}\n` : []));
  const parts = blocks(info).map((part) => part.replaceAll('localhost:8300', setting.node.rpc));
  const ownDatabase = parts.some((part) => part.includes('TemporaryNode()')) ? await startPostgres() : undefined;
  const node = `TemporaryNode("--database-url=${ownDatabase?.url}")`;
  const program = parts.map((part) => part.replace('TemporaryNode()', node));
  expect(await execute(program, setting.cwd).finally(() => ownDatabase?.stop())).toBe(blocks('output').join(''));
}

/** A later version may add fields to a JSON object. Offsets depend on the pages that ran before. */
function withRoomToGrow({ block, output }: Example): Example {
  const openObject = (line: string): string => line.replaceAll(',"', ',…"').replace(/\}$/, '…}');
  return { block, output: output?.replace(/^\{".*$/gm, openObject).replace(/\boffset \d+/g, 'offset …') };
}

interface Language {
  readonly info: string;
  readonly missing?: string | undefined;
  check(blocks: Example[], setting: OwnSetting, page: string): Promise<void>;
}

const LANGUAGES: readonly Language[] = [
  {
    info: 'sh run',
    async check(blocks, setting) {
      for (const block of blocks) await checkShell(withRoomToGrow(block), setting);
    },
  },
  { info: 'sh http', check: checkHttp },
  {
    info: 'ts run',
    check: (blocks, setting) =>
      checkTypeScript(blocks, examplesIn(setting.manual.get('docs/client.md')!, 'ts run')[0]!, setting),
  },
  {
    info: 'python run',
    missing: MISSING_PYTHON,
    check: (_, setting, page) => checkProgram(page, 'python run', setting, runPython),
  },
  { info: 'go run', missing: MISSING_GO, check: (_, setting, page) => checkProgram(page, 'go run', setting, runGo) },
];

function blocksOf(manual: Manual, page: string, info: string): Example[] {
  return examplesIn(manual.get(page) ?? '', info, info === 'sh http' ? 'json' : 'output');
}

/** @param next the commit of the next release, or undefined for the working tree */
function pagesToRun(commit: string, next: string | undefined, [manual, nextManual]: Manual[], info: string): string[] {
  const textOf = (one: Manual, page: string): string =>
    JSON.stringify(blocksOf(one, page, info).map(({ block, output }) => [block.text, output]));
  const haveProgramsChanged = (): boolean =>
    git('diff', '--name-only', commit, ...(next ? [next] : []), '--', ':(glob)examples/*.mjs').length > 0;
  const isDue = (page: string): boolean =>
    testSize(0, 1) === 1 ||
    textOf(manual!, page) !== textOf(nextManual!, page) ||
    (page === PROGRAMS_PAGE && haveProgramsChanged());
  return [...new Set([...FIRST_PAGES, ...manual!.keys()])].filter(
    (page) => !LEFT_OUT.test(page) && blocksOf(manual!, page, info).length > 0 && isDue(page),
  );
}

function describePages(commit: string, manual: Manual, language: Language, pages: readonly string[]): void {
  const receiver = new HttpReceiver();
  let postgres: TestPostgres;
  let node: DevNode;
  let setting: OwnSetting;

  beforeAll(async () => {
    const cwd = projectFolder();
    git('archive', '--output', join(cwd, 'examples.tar'), commit, 'examples');
    execFileSync('tar', ['-xf', 'examples.tar'], { cwd });
    symlinkSync(join(ROOT, 'dist'), join(cwd, 'dist'));
    await receiver.listen();
    postgres = await startPostgres();
    const flags = [`--database-url=${postgres.url}`, '--webhook-allow=127.0.0.1'];
    node = await DevNode.start({ hasDatabase: true, flags });
    setting = { node, cwd, manual, receiver: receiver.address };
    const client = await LedgerClient.connect({ addresses: [node.rpc], timeoutMs: EXAMPLE_TIMEOUT_MS });
    await client.accounting.trialBalance('USD').finally(() => client.close());
  });

  afterAll(async () => {
    await node.stop();
    await postgres.stop();
    receiver.close();
    rmSync(setting.cwd, { recursive: true });
  });

  for (const page of pages)
    testUnless(language.missing, page, () => language.check(blocksOf(manual, page, language.info), setting, page));
}

const missing = COMMITS.map(missingCommit).find(Boolean);
if (missing) reportSkipped('the released manuals', missing);
else {
  const released = COMMITS.map(manualOf);
  const keptPages = [...released.at(-1)!.keys()].filter((page) => existsSync(join(ROOT, page)));
  const manuals = [...released, new Map(keptPages.map((page) => [page, read(page)]))];
  for (const [i, commit] of COMMITS.entries()) {
    for (const language of LANGUAGES) {
      const pages = pagesToRun(commit, COMMITS[i + 1], manuals.slice(i), language.info);
      if (pages.length > 0)
        describe(`${language.info} of ${commit}:`, () => describePages(commit, manuals[i]!, language, pages));
    }
  }
}
