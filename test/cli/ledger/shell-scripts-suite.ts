import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { StatementReader } from '../../../src/cli/ledger/shell/statement-reader';
import { type LedgerClient } from '../../../src/client';
import { InMemoryCluster } from '../../client/in-memory-cluster';
import { type CommandResult, ledger, matching } from './run-command';

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;
let home: string;
let payees = 0;

/** Runs the script with `@` replaced by a new account. The address option is passed after the word `shell`. */
async function shell(text: string, isTTY = false): Promise<CommandResult & { readonly posted: string }> {
  const name = `payee${++payees}`;
  await client.openAccounts([{ name, ledger: 'USD', minBalance: '0' }]);
  const stdin = Object.assign(Readable.from([Buffer.from(text.replaceAll('@', name))]), { isTTY });
  const result = await ledger(['shell', '--addr', cluster.addresses.join(',')], { stdin, environment: { HOME: home } });
  return { ...result, posted: (await client.balance(name)).posted };
}

describe('scripts of the shell', () => {
  beforeAll(async () => {
    cluster = await InMemoryCluster.start(1);
    client = await cluster.connect();
    await client.openAccounts(['bank', 'start'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    home = mkdtempSync(join(tmpdir(), 'ledger-shell-'));
  });

  afterAll(async () => {
    await client.close();
    await cluster.close();
    rmSync(home, { recursive: true });
    expect(cluster.unexpectedErrors).toEqual([]);
  });

  test.each([
    ['BEGIN;\ntransfer bank @ 10\nROLLBACK;', '0.00'],
    ['start transaction;\nbank @ 10;\nAbort Work;', '0.00'],
    ['\ufeffBegin Transaction ;\r\nbank @ 1 USD;\r\nTRANSFER bank @ 2 --code 7\r\nEND;\r\n', '3.00'],
    ['BEGIN; transfer bank @ 1; transfer bank @ 2; COMMIT; -- done', '3.00'],
    ["-- it's a comment\n# so's this\ntransfer bank @ 1 # and that's one", '1.00'],
    ['begin\nhold bank @ 5 --id h-@ --expires-in 1h\npost h-@ 4 --id p-@\nreverse p-@ 1\ncommit', '3.00'],
    ['begin\nstart @ 5\ncommit', '5.00'],
    ['begin\nbank @ 1\ncommit --id t-@\nbegin\nbank @ 1\ncommit --id t-@', '1.00'],
    ['begin\nbank @ 1\ncommit --dry-run\nbegin\ncommit', '0.00'],
    ['transfer bank \\\n@ 1\nexit;\ntransfer bank @ 2', '1.00'],
  ])('the script %j leaves %s', async (script, posted) => {
    expect(await shell(script)).toMatchObject({ exitCode: 0, posted });
  });

  test.each([
    ['transfer @ bank 10', 'insufficient_funds'],
    ['tranfer bank @ 1', 'unknown command'],
    ['begin\nbank @ 100\nbank @ 3 --cod 7\ncommit', 'unknown option'],
    ['begin\nbank @ 100\nbank @ 3 USD now\ncommit', 'too many arguments'],
    ['begin\nbank @ 100\nbank @ 3,50\ncommit', 'is not an amount'],
    ['begin\nbank @ 100\nbank @ 3 --dry-run\ncommit', 'commit --dry-run'],
    ['begin\nbank @ 100\nbalance @\ncommit', 'expected FROM TO AMOUNT'],
    ['begin\nbank @ 100\nSELECT 1;\ncommit', 'inside a transaction'],
    ['begin\nbank @ 100\nbegin\ncommit', 'already open'],
    ['begin\nbank @ 100\n@ bank 101\ncommit', 'insufficient_funds'],
    ['begin\nbank @ 100\ncommit and chain', 'too many arguments'],
    ['begin\nbank @ 100\nrollback to savepoint\ncommit', 'does not take "to"'],
    ['begin read only', 'does not take "read"'],
    ['rollback', 'no transaction is open'],
    ['exit 3', 'does not take "3"'],
    ["transfer bank '@ 1", 'not finished'],
  ])('the script %j stops with status 1 and moves nothing', async (script, message) => {
    const result = await shell(`${script}\ntransfer bank @ 7`);
    expect(result).toMatchObject({ exitCode: 1, posted: '0.00', stderr: matching(message) });
    expect(result.stderr).toMatch(/the script stopped at line \d/);
  });

  test.each(['begin\nbank @ 1', 'begin\nbank @ 1\nexit'])(
    'the script %j fails, since it does not commit',
    async (script) => {
      expect(await shell(script)).toMatchObject({ exitCode: 1, posted: '0.00', stderr: matching('was not committed') });
    },
  );

  test.each([
    'begin\nbank @ 100\noops\nbank @ 3\ncommit',
    'begin\nbank @ 100\noops\ntransfer bank @ 3\nrollback',
    'begin isolation level serializable\ntransfer bank @ 100\ncommit',
    'BEGIN;transfer bank @ 3\ntransfer bank @ 100\ncommit',
  ])('on a terminal, %j is aborted and the shell continues', async (typed) => {
    const result = await shell(`${typed}\ntransfer bank @ 7\n`, true);
    expect(result).toMatchObject({ exitCode: 0, posted: '7.00', stderr: matching('the transaction is aborted') });
  });

  test.each([
    ['SELECT 1\nSELECT 2', ['SELECT 1', 'SELECT 2']],
    ["select ';', $x$;$x$, e'\\';' -- it's;\n;select\n2;", ["select ';', $x$;$x$, e'\\';' -- it's;\n", 'select\n2']],
    ['SELECT a,\n b\nFROM t\nWHERE a\nbegni', ['SELECT a,\n b\nFROM t\nWHERE a', ['begni']]],
    [
      'WITH t AS (\nSELECT 1\n)\nSELECT * FROM t; balance x',
      ['WITH t AS (\nSELECT 1\n)\nSELECT * FROM t', ['balance', 'x']],
    ],
    ['table:1 bank 5', [['table:1', 'bank', '5']]],
  ])('%j has the statements %j', async (text, expected) => {
    const reader = new StatementReader(Readable.from(text.split('\n'))[Symbol.asyncIterator](), () => undefined);
    const found: unknown[] = [];
    for (let one = await reader.read(); one; one = await reader.read()) found.push('sql' in one ? one.sql : one.words);
    expect(found).toEqual(expected);
  });
});
