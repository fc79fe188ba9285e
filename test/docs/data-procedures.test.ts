/** Follows the procedures that restore, trim or upgrade stored data. Each has its own cluster, and ends with an audit. */
import { cpSync, existsSync, renameSync, rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from 'pg';
import { testUnless } from '../support/optional-tests';
import { start, type TestPostgres } from '../support/postgres';
import { buildRelease, missingCommit } from '../support/released-build';
import { mountSmallDisk } from '../support/small-disk';
import { eventually } from '../support/until';
import { FAULTY_PROGRAM, Operator, payment, THREE, WAIT_MS } from './operator';

jest.setTimeout(4 * WAIT_MS);
const RELEASE = '7700932';
let operator: Operator;
let postgres: TestPostgres | undefined;

const probe = mountSmallDisk(1 << 20);
if (typeof probe !== 'string') probe.unmount();
const missingMount = typeof probe === 'string' ? probe : undefined;

const offline = (line: string) => operator.run(['ledger-node', ...line.split(' ')]);

async function startOne(settings: Record<string, string> = {}): Promise<void> {
  Object.assign(operator.settings, settings);
  await operator.start('node-1', '--bootstrap');
  await operator.pay(10);
}

function fillDisk(): void {
  const disk = operator.disks.get('node-1')!;
  const { blocks, bfree, bsize } = statfsSync(disk.path);
  disk.resize((blocks - bfree) * bsize);
}

async function expectAuditToFind(cause: string): Promise<void> {
  expect(await operator.attempt(['ledger', 'audit'])).toMatchObject({
    status: 1,
    output: expect.stringContaining(cause),
  });
}

beforeEach(async () => {
  operator = await Operator.create();
});
afterEach(() => operator.expectWholeBooks().finally(() => operator.close()));
afterAll(() => postgres?.stop());

testUnless(missingCommit(RELEASE), 'Stop, restart, upgrade: from the last release', async () => {
  const { program } = operator;
  operator.program = buildRelease(RELEASE, join(operator.folder, 'release'));
  await operator.startThree();
  operator.program = program;
  await operator.rollingRestart();
  await operator.pay();
});

testUnless(missingMount, 'Disk full: a restart with a retention limit', async () => {
  await startOne({ SEGMENT_BYTES: '4MiB' });
  await operator.withClient(async (client) => {
    for (let i = 0; i < 64; i++) await client.produce(Buffer.alloc(500_000));
  });
  await eventually('the ballast', () => existsSync(join(operator.disk('node-1'), 'ballast')), WAIT_MS);
  await operator.stop('node-1');
  fillDisk();
  await operator.start('node-1', '--retention-bytes', '4MiB');
  const oldest = join(operator.disk('node-1'), 'groups/0/log/00000000000000000001.log');
  await eventually('the log to be trimmed', () => !existsSync(oldest), WAIT_MS);
  await operator.untilMetric('node-1', 'ledger_disk_full', 0);
  await operator.pay();
});

testUnless(missingMount, 'Recover from a lost majority: the disk is full', async () => {
  await startOne();
  await operator.join('node-2');
  await operator.untilVoters('node-1', 'node-2');
  await operator.killAll();
  fillDisk();
  cpSync(operator.disk('node-1'), operator.disk('larger'), { recursive: true });
  await offline('recover --force-new-cluster --data-dir data/larger');
  await operator.start('node-1', '--data-dir', 'data/larger');
});

test('Bound the log: a consumer that has fallen behind is reset', async () => {
  await startOne({ SEGMENT_BYTES: '1MiB', SNAPSHOT_BYTES: '1MiB', RETENTION_BYTES: '1MiB' });
  await operator.withClient(async (client) => {
    const log = client.stream();
    const records = log.join('billing');
    await records.next();
    await records.return();
    const isTrimmed = () => log.produce(Buffer.alloc(500_000)).then(async () => (await log.range()).firstOffset > 1);
    await eventually('the log to be trimmed', isTrimmed, WAIT_MS);
  });
  await operator.untilHealth('reports', 'records_lost');
  await operator.run(['ledger', 'stream', 'reset-consumer', 'billing', '--to', 'latest']);
  await operator.untilHealth('lacks', 'records_lost');
});

test('Backup: of a stopped node', async () => {
  await startOne();
  await operator.stop('node-1');
  await offline('backup --data-dir data/node-1 --to ledger.backup');
  operator.disk('restored');
  await operator.follow('operations.md', 'Restore');
});

test('Backup: of several stopped nodes', async () => {
  operator.settings['PARTITIONS'] = '2';
  await operator.startThree();
  await operator.stop('node-1');
  await operator.pay();
  await operator.killAll();
  await offline('backup --data-dir data/node-1 --to ledger.backup --partitions-from data/node-2 data/node-3');
  operator.disk('restored');
  await operator.follow('operations.md', 'Restore');
});

test('Readers after a restore: an old id is refused, and a time before the restore point works', async () => {
  const url = `http://${operator.address(0, 'http')}/api/v1/records/events`;
  const startedAt = new Date().toISOString();
  const readUntil = async (id: string) => {
    let text = '';
    for await (const part of (await fetch(`${url}?from_time=${startedAt}`)).body!)
      if ((text += Buffer.from(part).toString()).includes(id)) break;
    return text;
  };
  await startOne();
  await offline('backup --addr 127.0.0.1:8300 --to ledger.backup');
  await operator.withClient((client) => client.transfer({ ...payment(0), id: 'lost', creditAccount: 'other' }));
  const lastId = [...(await readUntil('"lost"')).matchAll(/^id: (.*)$/gm)].at(-1)![1]!;
  await operator.killAll();
  operator.disk('restored');
  await operator.follow('operations.md', 'Restore');
  await operator.pay(2);
  const resumed = await fetch(url, { headers: { 'last-event-id': lastId } });
  expect(await resumed.json()).toMatchObject({ code: 'event_id_invalid' });
  expect(await readUntil('pay-11')).toContain('pay-10');
});

test('When something fails: the data directory is moved, and put back', async () => {
  // A mount point cannot be renamed, so the directory is a folder on the disk.
  const directory = join(operator.disk('node-1'), 'ledger');
  await operator.start('node-1', '--bootstrap', '--data-dir', directory);
  await operator.pay(10);
  renameSync(directory, `${directory}.moved`);
  expect(await operator.untilExit('node-1')).toBe(1);
  renameSync(`${directory}.moved`, directory);
  await operator.start('node-1', '--data-dir', directory);
});

test('Test a backup: the copy becomes a real cluster', async () => {
  await startOne();
  await offline('backup --addr 127.0.0.1:8300 --to ledger.backup');
  await operator.killAll();
  for (const name of ['test', 'restored']) operator.disk(name);
  await operator.follow('operations.md', 'Test a backup');
  await offline(`backup --addr ${operator.address(3, 'rpc')} --to copy.backup`);
  await operator.killAll();
  await operator.follow('operations.md', 'Restore', { 'ledger.backup': 'copy.backup' });
});

test('The audit fails: projection_differs', async () => {
  postgres = await start();
  await startOne({ DATABASE_URL: postgres.url });
  await operator.expectWholeBooks();
  const connection = new Client(postgres.url);
  await connection.connect();
  await connection
    .query('UPDATE ledger.balances SET credits_posted = credits_posted + 3')
    .finally(() => connection.end());
  await expectAuditToFind('projection_differs');
  await operator.stop('node-1');
  await offline(`rebuild-projection --data-dir data/node-1 --database-url ${postgres.url}`);
  await operator.start('node-1');
});

test('The audit fails: on all replicas', async () => {
  const archive = operator.disk('archive');
  operator.program = FAULTY_PROGRAM;
  await startOne({ ARCHIVE_URL: archive, AUDIT_INTERVAL: 'off' });
  await operator.expectWholeBooks();
  operator.inject('node-1', 'flip', 20);
  await operator.pay();
  await operator.run(['ledger', 'snapshot', 'node-1']);
  await expectAuditToFind('ledger_unbalanced');
  const response = await fetch(`http://${operator.address(0, 'http')}/api/v1/cluster/health`);
  const health = (await response.json()) as { audit_passed_at: number };
  await operator.stop('node-1');
  operator.empty('node-1');
  const values = { '"$ARCHIVE"': archive, '2026-03-02T09:30:00Z': String(health.audit_passed_at) };
  await operator.follow('archive.md', 'Drill: lose all nodes and come back', values);
  await operator.run(['ledger', 'audit']);
  const outcomes = await operator.withClient((client) => client.transfers([payment(9), payment(10)]));
  expect(outcomes).toMatchObject([{ replayed: true }, { result: 'ok', replayed: false }]);
});

test('A partition has lost entries', async () => {
  // Of two partitions, a is in 0 and b is in 1.
  const payAcross = (id: string) =>
    operator.withClient((client) => client.transfer({ ...payment(0), id, debitAccount: 'b', creditAccount: 'a' }));
  const whileStopped = async (step: (partition: string, image: string) => void) => {
    await operator.killAll();
    for (const name of THREE) step(join(operator.disk(name), 'groups/1'), join(operator.folder, `${name}.image`));
    await Promise.all(THREE.map((name) => operator.start(name)));
  };
  operator.settings['PARTITIONS'] = '2';
  await operator.startThree();
  await payAcross('early');
  await whileStopped((partition, image) => cpSync(partition, image, { recursive: true }));
  await payAcross('late');
  await whileStopped((partition, image) => {
    // With an older vote than its database has, the node would rejoin with a new identity.
    cpSync(join(partition, 'vote'), join(image, 'vote'));
    rmSync(partition, { recursive: true });
    cpSync(image, partition, { recursive: true });
  });
  await operator.untilHealth('reports', 'entries_lost');
  for (const name of THREE) await operator.stop(name);
  await operator.follow('recovery.md', 'A partition has lost entries');
  await operator.addWithEmptyDisks('node-2', 'node-3');
  expect([await payAcross('early'), await payAcross('late')]).toMatchObject([{ replayed: true }, { replayed: false }]);
});
