/** Follows the manual after failures of disks and nodes. Each procedure ends with three voters and an audit. */
import { cpSync, readdirSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../support/until';
import { FAULTY_PROGRAM, Operator, payment, THREE, WAIT_MS } from './operator';

jest.setTimeout(4 * WAIT_MS);
let operator: Operator;

/** Leaves node-2 down, node-3 without the end of its log, and node-1 without a majority. */
async function withholdVote(): Promise<void> {
  const id = `last-${Date.now()}`;
  await operator.stop('node-2');
  await operator.withClient((client) => client.transfer({ ...payment(0), id, creditAccount: 'other' }));
  await operator.killAll();
  const log = join(operator.disk('node-3'), 'groups/0/log');
  const segment = readdirSync(log)
    .filter((file) => file.endsWith('.log'))
    .map((file) => join(log, file))
    .at(-1)!;
  truncateSync(segment, readFileSync(segment).indexOf(id));
  for (const name of ['node-1', 'node-3']) operator.launch(['--node-name', name]);
  await operator.untilHealth('reports', 'vote_withheld on node-3');
}

beforeAll(async () => {
  operator = await Operator.create();
  operator.program = FAULTY_PROGRAM;
  await operator.startThree();
});
afterAll(() => operator.close());
afterEach(async () => {
  for (const name of THREE) await operator.untilReady(name);
  await operator.pay();
  await operator.expectWholeBooks();
});

test('When something fails: a majority is down', async () => {
  for (const name of THREE.slice(1)) await operator.stop(name, 'SIGKILL');
  await operator.untilHealth('reports', 'no_leader');
  const stale = await fetch(`http://${operator.address(0, 'http')}/api/v1/accounts/shop?consistency=stale`);
  expect(stale.status).toBe(200);
  for (const name of THREE.slice(1)) await operator.start(name);
});

test('When something fails: a sync fails', async () => {
  const repair = operator.inject('node-2', 'sync');
  await operator.pay();
  expect(await operator.untilExit('node-2')).toBe(1);
  repair();
  await operator.start('node-2');
});

test('When something fails: a sync hangs', async () => {
  await operator.restart('node-2', '--data-dir', 'data/node-2');
  const repair = operator.inject('node-2', 'hung');
  // The first syncs may run on the main thread, where they are only slow.
  const isStalled = () =>
    operator.pay().then(async () => (await operator.metric('node-2', 'ledger_disk_stalled')) === 1);
  await eventually('the disk to stall', isStalled, WAIT_MS);
  await operator.untilHealth('reports', 'disk_stalled on node-2');
  repair();
  await operator.untilHealth('lacks', 'disk_stalled');
});

test('When something fails: a copy of a node starts', async () => {
  await operator.stop('node-2');
  cpSync(operator.disk('node-2'), operator.disk('copy'), { recursive: true });
  await operator.start('node-2');
  await operator.untilHealth('lacks', 'node-2');
  const flags = Object.entries({
    '--node-name': 'node-2',
    '--data-dir': 'data/copy',
    '--cluster-name': operator.settings['CLUSTER_NAME']!,
    '--rpc-addr': operator.address(3, 'rpc'),
    '--bind-addr': operator.address(3, 'gossip'),
    '--http-addr': 'off',
    '--database-url': 'off',
  });
  expect((await operator.attempt(['ledger-node', ...flags.flat()])).output).toContain('is already running at');
  operator.empty('copy');
});

test('When something fails: the data directory is deleted', async () => {
  const directory = operator.disk('node-2');
  for (const entry of readdirSync(directory))
    rmSync(join(directory, entry), { recursive: true, force: true, maxRetries: 10 });
  expect(await operator.untilExit('node-2')).toBe(1);
  await operator.untilFailed('node-2');
  await operator.addWithEmptyDisks('node-2');
});

test('Remove a node: it returns with an empty directory', async () => {
  await operator.follow('operations.md', 'Remove a node');
  expect(await operator.untilExit('node-3')).toBe(1);
  await operator.addWithEmptyDisks('node-3');
});

test('Every node ends at the same entry: a fix exists', async () => {
  const fixes = THREE.map((name) => operator.inject(name, 'apply', 'fatal'));
  const fatal = { ...payment(0), id: 'fatal', creditAccount: 'other' };
  const haveAllFailed = () => {
    if (THREE.every((name) => operator.logOf(name).includes('a planted bug'))) return true;
    for (const name of THREE) if (!operator.isRunning(name)) operator.launch(['--node-name', name]);
    return false;
  };
  await operator.withClient(async (client) => {
    const outcome = Promise.allSettled([client.transfer(fatal)]);
    await eventually('every node to fail', haveAllFailed, WAIT_MS);
    await client.close();
    await outcome;
  });
  await operator.killAll();
  for (const fix of fixes) fix();
  await Promise.all(THREE.map((name) => operator.start(name)));
  expect(await operator.withClient((client) => client.transfer(fatal))).toMatchObject({ replayed: true });
});

test('A node withholds its vote: the other member returns', async () => {
  await withholdVote();
  await operator.start('node-2');
  await operator.untilHealth('lacks', 'vote_withheld');
});

test('A node withholds its vote: the other member is gone', async () => {
  await withholdVote();
  for (const name of THREE) await operator.stop(name);
  const recover = ['ledger-node', 'recover', '--force-new-cluster', '--data-dir', 'data/node-1'];
  expect(await operator.attempt([...recover, '--partitions-from', 'data/node-3'])).toMatchObject({
    status: 1,
    output: expect.stringMatching(/node-3 may have had the newest log/),
  });
  await operator.run(recover);
  await operator.start('node-1');
  await operator.addWithEmptyDisks('node-2', 'node-3');
});
