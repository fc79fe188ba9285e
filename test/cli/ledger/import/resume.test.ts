import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { InMemoryCluster } from '../../../client/in-memory-cluster';
import { type CommandOptions, type CommandResult, ledger, matching } from '../run-command';

let cluster: InMemoryCluster;
let folder: string;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-import-'));
  cluster = await InMemoryCluster.start(1);
  await run('account open funds --min-balance none');
  await run('account open Alice Bob --min-balance 0');
  await run('transfer funds Alice 1000 --id seed');
});

afterEach(async () => {
  await cluster.close();
  rmSync(folder, { recursive: true });
  expect(cluster.unexpectedErrors).toEqual([]);
});

const run = (args: string, options?: CommandOptions): Promise<CommandResult> =>
  ledger(['--addr', cluster.addresses.join(','), '--timeout', '120s', ...args.split(' ')], options);
const at = (name: string): string => join(folder, name);
const hash = (): string => cluster.shared.stateHash();
const records = (): number => cluster.shared.position().offset + 1;

function file(name: string, ...lines: string[]): string {
  writeFileSync(at(name), lines.map((line) => `${line}\n`).join(''));
  return at(name);
}

const uuid = (n: number): string => `a0eebc99-9c0b-4ef8-bb6d-${n.toString(16).padStart(12, '0')}`;

describe('an import that stops', () => {
  const LINES = 20_000;
  const big = (): string =>
    file(
      'big.csv',
      'id,from,to,amount',
      ...Array.from({ length: LINES }, (_, i) => `${uuid(i + 1)},${i === 9_000 ? 'nobody' : 'Alice'},Bob,0.01`),
    );

  test('resumes with the same totals and refused rows as an uninterrupted import', async () => {
    const path = big();
    // On a busy machine a write may be sent twice, so count what was applied and not how many requests were sent.
    cluster.api(0).beforeAnswer = () => {
      if (Number(cluster.shared.posted('Bob')) > 81.9) throw new Error('the answer to the second part is lost');
    };
    const stopped = await run(`import ${path} --row-by-row`);
    expect(stopped.exitCode).not.toBe(0);
    expect(stopped.stderr).toMatch(/stopped after 8190 rows\. To continue it, run the same command with --resume\.$/m);
    cluster.unexpectedErrors.splice(0);
    cluster.api(0).beforeAnswer = () => undefined;
    const state = JSON.parse(readFileSync(`${path}.import-state`, 'utf8')) as { results: Record<string, number> };
    expect(state.results).toEqual({ ok: 8190 });
    // Without --resume, the import refuses to start while the state file exists.
    expect(await run(`import ${path} --row-by-row`)).toMatchObject({
      exitCode: 2,
      stderr: matching(/go on with --resume/),
    });
    const before = records();
    const resumed = await run(`--output json import ${path} --row-by-row --resume`);
    expect(resumed).toMatchObject({ exitCode: 1 });
    expect(records() - before).toBeLessThan(LINES);
    expect(resumed.json().at(-1)).toMatchObject({
      done: true,
      rows: LINES,
      refused: 1,
      results: { ok: LINES - 1, debit_account_not_found: 1 },
    });
    expect(readFileSync(`${path}.refused`, 'utf8').split('\n')).toHaveLength(3);
    expect(cluster.shared.posted('Bob')).toBe(((LINES - 1) / 100).toFixed(2));
    expect(existsSync(`${path}.import-state`)).toBe(false);
  });

  test('finishes in-flight rows after Ctrl-C, and preserves the order', async () => {
    const path = big();
    const stop = new AbortController();
    let writes = 0;
    cluster.api(0).beforeWrite = () => {
      if (++writes === 2) stop.abort();
    };
    const stopped = await run(`import ${path} --row-by-row`, { signal: stop.signal });
    expect(stopped).toMatchObject({
      exitCode: 1,
      stderr: matching(/interrupted: stopped after \d+ rows; go on with --resume/),
    });
    expect(await run(`import ${path} --row-by-row --resume`)).toMatchObject({ exitCode: 1 });
    // Check lines on both sides of the interruption: their offsets are consecutive and in file order.
    const lines = [1, 2, 8_190, 8_191, 9_000, LINES - 1, LINES];
    const offsets: number[] = [];
    for (const n of lines) offsets.push(Number((await run(`--output json lookup ${uuid(n)}`)).json()[0]!['offset']));
    expect(offsets.map((offset) => offset - offsets[0]!)).toEqual(lines.map((n) => n - 1));
    expect(cluster.shared.posted('Bob')).toBe(((LINES - 1) / 100).toFixed(2));
  });

  test.each(['nobody', 'Alice'])("does not cut off a file of the user's own (first payer %s)", async (payer) => {
    const path = big();
    writeFileSync(path, readFileSync(path, 'utf8').replace('Alice', payer));
    const stop = new AbortController();
    cluster.api(0).beforeWrite = () => stop.abort();
    await run(`import ${path} --row-by-row`, { signal: stop.signal });
    cluster.api(0).beforeWrite = () => undefined;
    const text = 'a row of my own\n'.repeat(100);
    writeFileSync(at('mine.csv'), text);
    expect(await run(`import ${path} --row-by-row --resume --refused ${at('mine.csv')}`)).toMatchObject({
      exitCode: 2,
      stderr: matching(/mine\.csv.*--refused/),
    });
    expect(readFileSync(at('mine.csv'), 'utf8')).toBe(text);
    expect(await run(`import ${path} --row-by-row --resume`)).toMatchObject({ exitCode: 1 });
    expect(readFileSync(`${path}.refused`, 'utf8').match(/nobody,Bob/g)).toHaveLength(payer === 'nobody' ? 2 : 1);
  });

  test('does not resume with a different input, interpretation or cluster', async () => {
    const path = big();
    const stop = new AbortController();
    cluster.api(0).beforeWrite = () => stop.abort();
    // The input is compared only as far as it was imported, so the checks below need the first chunk to be saved.
    const stopped = await run(`import ${path} --row-by-row`, { signal: stop.signal });
    expect(stopped.stderr).toMatch(/interrupted: stopped after 8190 rows/);
    cluster.api(0).beforeWrite = () => undefined;
    const text = readFileSync(path, 'utf8');
    writeFileSync(path, text.replace('0.01', '0.02'));
    const before = hash();
    expect(await run(`import ${path} --row-by-row --resume`)).toMatchObject({
      exitCode: 2,
      stderr: matching(/not the one/),
    });
    writeFileSync(path, text.slice(0, 1000));
    expect(await run(`import ${path} --row-by-row --resume`)).toMatchObject({
      exitCode: 2,
      stderr: matching(/not the one/),
    });
    writeFileSync(path, text);
    expect(await run(`import ${path} --row-by-row --resume --ledger USD`)).toMatchObject({
      exitCode: 2,
      stderr: matching(/as before/),
    });
    const state = readFileSync(`${path}.import-state`, 'utf8');
    writeFileSync(`${path}.import-state`, state.replace('"clusterId":"0', '"clusterId":"1'));
    expect(await run(`import ${path} --row-by-row --resume`)).toMatchObject({
      exitCode: 2,
      stderr: matching(/another cluster/),
    });
    writeFileSync(`${path}.import-state`, '{}');
    expect(await run(`import ${path} --row-by-row --resume`)).toMatchObject({
      exitCode: 2,
      stderr: matching(/not a valid import state/),
    });
    expect(hash()).toBe(before);
  });
});

test('a refused row can succeed on a second import only if its id was not burned', async () => {
  const path = file('late.csv', 'id,kind,pending_id,from,to,amount', 'p,post,h,,,all', 't,,,Bob,Alice,5');
  const refused = { pending_transfer_not_found: 1, insufficient_funds: 1 };
  expect((await run(`--output json import ${path} --row-by-row`)).json().at(-1)).toMatchObject({ results: refused });
  await run('hold Alice Bob 7 --id h');
  const again = (await run(`--output json import ${path} --row-by-row --refused ${at('second')}`)).json().at(-1);
  expect(again).toMatchObject({ results: { ok: 1, insufficient_funds: 1 }, repeats: 1, refused: 1 });
  expect(cluster.shared.posted('Bob')).toBe('7.00');
});

test('an import goes on if a refresh of the server list fails after it has connected', async () => {
  // Its first connection only asks for the time zone.
  const lists = [cluster.servers(), cluster.servers()];
  cluster.servers = () => lists.pop() ?? [];
  const path = file('two.csv', 'id,from,to,amount', 'a,Alice,Bob,1', 'b,Alice,Bob,2');
  expect(await run(`import ${path} --row-by-row`)).toMatchObject({ exitCode: 0 });
  expect(cluster.shared.posted('Bob')).toBe('3.00');
});
