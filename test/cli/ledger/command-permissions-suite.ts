/** Runs every command that calls a node as every kind of caller. The list of commands comes from `ledger --help`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type GuardedCluster, guardedCluster, type Subject } from '../../client/guarded-cluster';
import { subcommandsIn } from '../../support/help-entries';
import { type CommandResult, ledger } from './run-command';

const PUBLIC_KEY = Buffer.alloc(32).toString('base64');
const FILES: Readonly<Record<string, string>> = {
  'rows.csv': 'name,min_balance\nCarol,none\n',
  'chart.yaml': 'ledger: USD\naccounts: [{ pattern: Alice, type: asset }]\n',
  'bank.csv': 'Date,Description,Amount\n2025-11-03,Top-up,200.00\n',
  'policy.csv': 'p, root, *, admin\n',
  'transaction.json': '{"transfers":[{"from":"Alice","to":"Bob","amount":"1","ledger":"USD"}]}',
  'head.json': JSON.stringify({
    cluster: '0'.repeat(31) + '1',
    group: 0,
    node: '00000000000000a1',
    size: 1,
    root: '0'.repeat(64),
    offset: 0,
    time: 1,
    publicKey: PUBLIC_KEY,
    signature: Buffer.alloc(64).toString('base64'),
  }),
  'balances.csv': 'account,balance\nAlice,0\n',
  'checkpoint.txt': `log\n2\n${PUBLIC_KEY}\n\n— log AAAA\n`,
};

/** Commands that don't call a node. */
const LOCAL = ['context add', 'context list', 'context remove', 'completion', 'errors', 'shell', 'verify-proof'];
/** Commands that any authenticated caller may run. */
const FOR_ANY_AUTHENTICATED: Readonly<Record<string, string>> = {
  health: '',
  keys: '',
  members: '',
  'partition list': '',
  'proof checkpoint': '',
  'proof consistency': 'head.json',
  'proof head': '',
  'proof witness-request': 'checkpoint.txt --old 1',
  status: '',
  top: '--count 1',
};
/** Commands that require permissions, with their arguments. */
const WITH_PERMISSIONS: Readonly<Record<string, string>> = {
  'account close': 'Alice',
  'account freeze': 'Alice',
  'account get': 'Alice',
  'account label': 'Alice tier=gold',
  'account limits': 'Alice --max-balance 5',
  'account list': '',
  'account lock': 'Alice',
  'account open': 'Alice --ledger USD',
  'account reopen': 'Alice',
  'account unfreeze': 'Alice',
  'account unlock': 'Alice',
  adjust: 't1 2',
  audit: '',
  balance: 'Alice',
  bench: '--seconds 1 --only packed-1',
  'chart set': 'chart.yaml',
  'chart show': '--ledger USD',
  'compare-balances': 'balances.csv',
  consume: '--from 0',
  'create-ledger': 'EUR --scale 2',
  'daily-balances': 'Alice --from 2025-01-01 --to 2025-01-03',
  export: '--format hledger --ledger USD',
  hold: 'Alice Bob 1 --ledger USD',
  holds: 'Alice',
  events: '',
  import: 'rows.csv --ledger USD',
  label: 't1 order=1',
  'label-transaction': 't1 order=1',
  'leader transfer': '',
  ledgers: '',
  lookup: 't1',
  'lookup-transaction': 't1',
  'member add': 'node-2',
  'member remove': 'node-2',
  'partition replicas': 'all',
  'period close': '--ledger USD --before 2020-01-01',
  'period list': '--ledger USD',
  'policy get': '',
  'policy remove': '',
  'policy set': 'policy.csv',
  post: 't1',
  'post-transaction': 't1',
  produce: 'value',
  'proof balance': 'Alice --close 2020-01-01',
  'proof transfer': 't1',
  reconcile: 'bank.csv --account Alice',
  relay: '--group g --subject s --to BROKER',
  'report balance-sheet': '--ledger USD --accept uncovered_accounts --accept unswept_grants',
  'report income': '--ledger USD --accept uncovered_accounts --accept unswept_grants',
  'report trial-balance': '--ledger USD',
  reverse: 't1',
  'reverse-transaction': 't1',
  send: '1 --from Alice --to Bob',
  'set-time-zone': 'USD UTC',
  settle: 't1 1',
  signup: 'bob --ledger USD',
  'saga list': '',
  'saga show': 't1',
  snapshot: '',
  sql: 'SELECT',
  statement: 'Alice',
  sweep: '--to Alice',
  'stream create': 'orders',
  'stream delete': 'orders',
  'stream delete-consumer': 'billing',
  'stream describe': 'orders',
  'stream list': '',
  'stream reset-consumer': 'billing --to earliest',
  'stream update-consumer': 'billing --max-age off',
  'stream set-retention': 'orders --retention-age 1d',
  'token create': 'till',
  'token list': '',
  'token revoke': 'till',
  totals: 'Alice --ledger USD',
  transaction: 'transaction.json',
  transfer: 'Alice Bob 1 --ledger USD',
  transfers: '',
  'used-ids': '--output csv',
  void: 't1',
  'void-transaction': 't1',
  watch: 'Alice',
  'webhook create': 'shop http://127.0.0.1/',
  'webhook delete': 'shop',
  'webhook describe': 'shop',
  'webhook list': '',
  'webhook update': 'shop --batch-size 2',
  'webhook pause': 'shop',
  'webhook resume': 'shop',
  'webhook rotate-secret': 'shop',
};
const COMMANDS = Object.entries({ ...FOR_ANY_AUTHENTICATED, ...WITH_PERMISSIONS });
const REFUSED =
  /^ledger: (\w+_(?:required|invalid|refused)|not_permitted|unauthenticated|permission_denied|no_cluster):/m;

let cluster: GuardedCluster;
let folder: string;
/** A fake broker that closes every connection immediately. */
const broker = createServer((socket) => socket.destroy());

async function run(who: Subject | undefined, ...args: string[]): Promise<CommandResult> {
  const token = who === undefined ? undefined : cluster.keys[who];
  const ended = new AbortController();
  return ledger(['--addr', cluster.apiCluster.addresses.join(','), ...args], {
    environment: token === undefined ? {} : { LEDGER_ACCESS_TOKEN: token },
    signal: ended.signal,
    // Abort after the first output, because streaming commands would otherwise never end.
    onOutput: () => ended.abort(),
  });
}

/** Each file gets a new directory, because an import leaves a file next to its input. */
function newFile(name: string): string {
  const path = join(mkdtempSync(join(folder, 'run-')), name);
  writeFileSync(path, FILES[name]!);
  return path;
}

/** Returns the runnable subcommands of a command, as listed in its help. */
async function commandsOf(...parents: string[]): Promise<string[]> {
  const { stdout } = await ledger([...parents, '--help']);
  const names = subcommandsIn(stdout);
  if (names.length === 0 || !stdout.startsWith(`Usage: ${['ledger', ...parents].join(' ')} `))
    return [parents.join(' ')];
  return (await Promise.all(names.map((name) => commandsOf(...parents, name)))).flat();
}

describe('permissions', () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'commands-'));
    cluster = await guardedCluster();
    await new Promise<void>((resolve) => broker.listen(0, '127.0.0.1', resolve));
    expect(await run('leaver', 'account', 'open', 'Alice', 'Bob', '--ledger', 'USD')).toMatchObject({ exitCode: 0 });
    expect(await run('root', 'token', 'revoke', 'leaver')).toMatchObject({ exitCode: 0 });
  });

  afterAll(async () => {
    await cluster.apiCluster.close();
    rmSync(folder, { recursive: true });
    broker.close();
    expect(cluster.apiCluster.unexpectedErrors).toEqual([]);
  });

  test('these tests cover every command', async () => {
    expect((await commandsOf()).sort()).toEqual([...LOCAL, ...COMMANDS.map(([command]) => command)].sort());
  });

  test.each(COMMANDS)('%s %s', async (command, values) => {
    const reasonFor = async (who?: Subject): Promise<unknown[]> => {
      const given = values.split(' ').filter((value) => value !== '');
      const to = `nats://127.0.0.1:${(broker.address() as AddressInfo).port}`;
      const args = given.map((value) => (value in FILES ? newFile(value) : value === 'BROKER' ? to : value));
      const { exitCode, stderr } = await run(who, ...command.split(' '), ...args);
      const reason = REFUSED.exec(stderr)?.[1];
      // Status 1 is also accepted, because a single in-memory node refuses the operations that it does not support.
      return reason === undefined && exitCode <= 1 ? [] : [exitCode, reason ?? stderr];
    };
    expect(await reasonFor()).toEqual([1, 'credentials_required']);
    expect(await reasonFor('leaver')).toEqual([1, 'credentials_invalid']);
    expect(await reasonFor('nobody')).toEqual(command in FOR_ANY_AUTHENTICATED ? [] : [1, 'not_permitted']);
    expect(await reasonFor('root')).toEqual([]);
  });
});
