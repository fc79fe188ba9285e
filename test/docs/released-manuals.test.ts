/**
 * Runs the examples of the last release's manual, which git supplies, against today's server, command and clients. A page
 * is left out if today's manual has the same examples, except at night.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../src/client';
import { MISSING_GO, MISSING_PYTHON } from '../languages/toolchains';
import { DevNode } from '../support/dev-node';
import { HttpReceiver } from '../support/http-receiver';
import { reportSkipped, testUnless } from '../support/optional-tests';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { missingCommit } from '../support/released-build';
import { testSize } from '../support/test-size';
import { CommandServer } from './command-server';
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
import { FIRST_PAGES, PROGRAMS_PAGE } from './examples/pages';

/** The text of each page, by its path. */
type Manual = ReadonlyMap<string, string>;
type OwnSetting = Setting & { readonly manual: Manual };

/** The last release. */
const COMMIT = '61de4370';
/** These pages start clusters or run test frameworks, and their own tests cover today's versions of them. */
const LEFT_OUT = /^examples\/.+\/|^docs\/testing\.md$/;

/** The changelog's required actions, as what a reader replaces in the examples of a released manual. */
const UPGRADE_STEPS: readonly (readonly [string, string])[] = [
  ['LedgerClient.connect({ addresses', "LedgerClient.connect({ refusals: 'return', addresses"],
  ['ListTransfersRequest{Account: "fees"}', 'ListTransfersRequest{Account: new("fees")}'],
  ['ListTransfersRequest{Account: "seller"}', 'ListTransfersRequest{Account: new("seller")}'],
  ['Request{Account: "wallets", Ledger: "EUR"}', 'Request{Account: new("wallets"), Ledger: new("EUR")}'],
];

const upgraded = (text: string): string => UPGRADE_STEPS.reduce((page, [from, to]) => page.replaceAll(from, to), text);
const git = (...args: string[]): Buffer => execFileSync('git', args, { cwd: ROOT, maxBuffer: 1 << 28 });

function releasedManual(): Manual {
  const names = git('grep', '-lE', '^```[a-z]+ (run|http)$', COMMIT, '--', '*.md').toString().trim().split('\n');
  return new Map(names.map((name) => [name.slice(COMMIT.length + 1), upgraded(git('show', name).toString())]));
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

function blocksOf(markdown: string | undefined, info: string): Example[] {
  return examplesIn(markdown ?? '', info, info === 'sh http' ? 'json' : 'output');
}

function pagesToRun(manual: Manual, info: string): string[] {
  const textOf = (markdown: string | undefined): string =>
    JSON.stringify(blocksOf(markdown, info).map(({ block, output }) => [block.text, output]));
  const isDue = (page: string): boolean =>
    testSize(0, 1) === 1 ||
    !existsSync(join(ROOT, page)) ||
    textOf(manual.get(page)) !== textOf(read(page)) ||
    (page === PROGRAMS_PAGE && git('diff', '--name-only', COMMIT, '--', ':(glob)examples/*.mjs').length > 0);
  return [...new Set([...FIRST_PAGES, ...manual.keys()])].filter(
    (page) => !LEFT_OUT.test(page) && blocksOf(manual.get(page), info).length > 0 && isDue(page),
  );
}

function describePages(manual: Manual, language: Language, pages: readonly string[]): void {
  const receiver = new HttpReceiver();
  const commands = new CommandServer();
  let postgres: TestPostgres;
  let node: DevNode;
  let setting: OwnSetting;

  beforeAll(async () => {
    const cwd = projectFolder();
    git('archive', '--output', join(cwd, 'examples.tar'), COMMIT, 'examples');
    execFileSync('tar', ['-xf', 'examples.tar'], { cwd });
    for (const program of globSync(join(cwd, 'examples', '*.mjs')))
      writeFileSync(program, upgraded(readFileSync(program, 'utf8')));
    symlinkSync(join(ROOT, 'dist'), join(cwd, 'dist'));
    await receiver.listen();
    await commands.listen();
    postgres = await startPostgres();
    const flags = [`--database-url=${postgres.url}`, '--webhook-allow=127.0.0.1'];
    node = await DevNode.start({ hasDatabase: true, flags });
    setting = { node, cwd, manual, commands, receiver: receiver.address };
    const client = await LedgerClient.connect({ addresses: [node.rpc], timeoutMs: EXAMPLE_TIMEOUT_MS });
    await client.accounting.trialBalance('USD').finally(() => client.close());
  });

  afterAll(async () => {
    await node.stop();
    await postgres.stop();
    receiver.close();
    commands.close();
    rmSync(setting.cwd, { recursive: true });
  });

  for (const page of pages)
    testUnless(language.missing, page, () => language.check(blocksOf(manual.get(page), language.info), setting, page));
}

const missing = missingCommit(COMMIT);
if (missing) reportSkipped('the released manual', missing);
else {
  const manual = releasedManual();
  // A jest file must have a test, also when no example has changed.
  test('the released manual has examples in every language', () => {
    for (const { info } of LANGUAGES)
      expect([...manual.values()].flatMap((page) => blocksOf(page, info))).not.toEqual([]);
  });
  for (const language of LANGUAGES) {
    const pages = pagesToRun(manual, language.info);
    if (pages.length > 0) describe(`${language.info}:`, () => describePages(manual, language, pages));
  }
}
