/** Follows the procedures that restore, trim or upgrade stored data. Each has its own cluster, and ends with an audit. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Client } from 'pg';
import { testUnless } from '../support/optional-tests';
import { start, type TestPostgres } from '../support/postgres';
import { buildRelease, missingCommit } from '../support/released-build';
import { eventually } from '../support/until';
import { expectFirstPayment, holdings, SMALL_SEGMENTS, writeRecords } from './holdings';
import { Operator, payment, WAIT_MS } from './operator';

jest.setTimeout(4 * WAIT_MS);
const RELEASE = '61de4370';
let operator: Operator;
let postgres: TestPostgres | undefined;

const offline = (line: string) => operator.run(['ledger-node', ...line.split(' ')]);

async function startOne(settings: Record<string, string> = {}): Promise<void> {
  Object.assign(operator.settings, settings);
  await operator.start('node-1', '--bootstrap');
  await operator.pay(10);
}

async function expectAuditToFind(cause: string): Promise<void> {
  expect(await operator.attempt(['ledger', 'audit'])).toMatchObject({
    status: 1,
    stdout: expect.stringContaining(cause),
  });
}

beforeEach(async () => {
  operator = await Operator.create();
  operator.ownProcesses = [];
});
afterEach(() => operator.expectWholeBooks().finally(() => operator.close()));
afterAll(() => postgres?.stop());

testUnless(missingCommit(RELEASE), 'Stop, restart, upgrade: from the last release', async () => {
  const { program } = operator;
  operator.program = buildRelease(RELEASE, join(operator.folder, 'release'));
  operator.ownProcesses = 'all';
  await operator.startThree();
  operator.program = program;
  operator.ownProcesses = [];
  await operator.rollingRestart();
  await operator.pay();
});

test('Bound the log: a consumer that has fallen behind is reset', async () => {
  await startOne({ ...SMALL_SEGMENTS, RETENTION_BYTES: '1MiB' });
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

test('Backup: of a stopped node whose log was trimmed', async () => {
  const oldestSegment = (name: string) =>
    readdirSync(join(operator.disk(name), 'groups/0/log')).find((file) => file.endsWith('.log'));
  await startOne({ ...SMALL_SEGMENTS, RETENTION_BYTES: '1MiB' });
  await writeRecords(operator, 60);
  const before = await holdings(operator, 'node-1');
  expect(before.firstOffset).toBeGreaterThan(0);
  await operator.stop('node-1');
  await offline('backup --data-dir data/node-1 --to ledger.backup');
  operator.disk('restored');
  await operator.follow('recovery.md', 'Restore a backup', { 'node-1': 'node-9' });
  expect(oldestSegment('restored')).toBe(oldestSegment('node-1'));
  expect(await holdings(operator, 'node-9')).toEqual(before);
  await expectFirstPayment(operator, 'node-9');
  await operator.stop('node-9');
  // The node that the backup was taken from starts normally.
  await operator.start('node-1');
  expect(await holdings(operator, 'node-1')).toEqual(before);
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
  await operator.follow('recovery.md', 'Restore a backup');
  await operator.pay(2);
  const resumed = await fetch(url, { headers: { 'last-event-id': lastId } });
  expect(await resumed.json()).toMatchObject({ code: 'event_id_invalid' });
  expect(await readUntil('pay-11')).toContain('pay-10');
});

test('Rehearse a recovery: the copy becomes a real cluster', async () => {
  await startOne();
  await offline('backup --addr 127.0.0.1:8300 --to ledger.backup');
  await operator.killAll();
  for (const name of ['test', 'restored']) operator.disk(name);
  await operator.follow('recovery.md', 'Rehearse a recovery');
  await offline(`backup --addr ${operator.address('test-1', 'rpc')} --to copy.backup`);
  await operator.killAll();
  await operator.follow('recovery.md', 'Restore a backup', { 'ledger.backup': 'copy.backup' });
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
  operator.ownProcesses = 'all';
  operator.hasFaults = true;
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
  await operator.follow('recovery.md', 'Restore from the archive', values);
  await operator.run(['ledger', 'audit']);
  const outcomes = await operator.withClient((client) => client.transfers([payment(9), payment(10)]));
  expect(outcomes).toMatchObject([{ replayed: true }, { result: 'ok', replayed: false }]);
});
