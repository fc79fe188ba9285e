/** Follows docs/backup.md and docs/recovery.md to back up a running cluster, and to restore it beside the original. */
import { copyFileSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { LedgerClient } from '../../../src/client';
import { flipBit } from '../../offline/written-directory';
import { expectKept, type Holdings, holdings, SMALL_SEGMENTS, writeRecords } from '../holdings';
import { commandsOf, Operator, STEADY_LEADER, THREE, WAIT_MS } from '../operator';

let operator: Operator;
let restored: Operator;
let before: Holdings;

const offline = (line: string) => operator.attempt(['ledger-node', ...line.split(' ')]);

describe('a backup of a running cluster', () => {
  beforeAll(async () => {
    operator = await Operator.create({ ...SMALL_SEGMENTS, ...STEADY_LEADER, PARTITIONS: '2' });
    operator.ownProcesses = [];
    await operator.startThree();
    await writeRecords(operator, 40);
    before = await holdings(operator, 'node-3');
    restored = await operator.forNewCluster();
  });
  afterAll(() => Promise.all([operator.close(), restored.close()]));

  test('Backup: from a follower during writes, with all earlier acknowledged writes', async () => {
    const [backup] = commandsOf('backup.md', 'Take a backup');
    await operator.lead('node-1');
    let isWriting = true;
    const writing = operator.ask('node-1', async (client) => {
      while (isWriting) await client.produce('meanwhile');
    });
    const summary = await operator.summary(backup!).finally(() => (isWriting = false));
    await writing;
    expect(summary).toMatchObject({ nodeName: 'node-2', firstIndex: 1 });
    expect(summary['nextOffset']).toBeGreaterThanOrEqual(before.nextOffset);
    expect(readdirSync(operator.folder).filter((name) => name.endsWith('.part'))).toEqual([]);
    // An existing backup file is never overwritten.
    expect(await operator.attempt(backup!)).toMatchObject({ status: 2 });
    await operator.expectWholeBooks();
  });

  test('a damaged backup is refused with the position, and leaves no files', async () => {
    const spoilt = join(operator.folder, 'spoilt.backup');
    copyFileSync(join(operator.folder, 'ledger.backup'), spoilt);
    flipBit(spoilt, 1_000_000);
    const { status, stderr } = await offline('restore --from spoilt.backup --data-dir from-spoilt');
    expect(status).toBe(1);
    expect(Number(/at byte (\d+),/.exec(stderr)?.[1])).toBeLessThanOrEqual(1_000_000);
    expect(readdirSync(operator.folder).filter((name) => name.startsWith('from-spoilt'))).toEqual([]);
  });

  test.each([
    ['backup --data-dir data/node-1 --to never', ''],
    ['verify --data-dir data/node-1', /is in use by process \d+\. This command needs the directory to itself/],
    ['dump --data-dir data/node-1', ''],
    ['recover --force-new-cluster --yes --data-dir data/node-1', ''],
    ['restore --from ledger.backup --data-dir data/node-1', ''],
    ['restore --from never --data-dir new', ''],
    ['backup --to never', ''],
    ['backup --to never --addr 127.0.0.1:8300 --data-dir data/node-1', ''],
    ['recover --data-dir data/node-1', ''],
  ])('"%s" is refused while the node runs', async (line, reason) => {
    const ended = await offline(line);
    expect(ended).toEqual({ status: 2, stdout: '', stderr: expect.stringMatching(/^ledger-node: [^\n]{10,}\n$/) });
    expect(ended.stderr).toMatch(reason);
    expect(existsSync(join(operator.folder, 'never'))).toBe(false);
  });

  test('a backup fails if no node responds', async () => {
    const ended = await offline(`backup --addr ${operator.address('never started', 'rpc')} --to never`);
    expect(ended).toMatchObject({ status: 1, stdout: '' });
    expect(existsSync(join(operator.folder, 'never'))).toBe(false);
  });

  test('Rehearse a recovery', async () => {
    operator.disk('test');
    await operator.follow('recovery.md', 'Rehearse a recovery');
    await operator.expectWholeBooks([operator.address('test-1', 'rpc')]).finally(() => operator.stop('test-1'));
  });

  test('Restore: a new cluster has the same records, offsets, balances and ids, and others join it', async () => {
    const [restore, start] = commandsOf('recovery.md', 'Restore a backup');
    copyFileSync(join(operator.folder, 'ledger.backup'), join(restored.folder, 'ledger.backup'));
    restored.disk('restored');
    const summary = await restored.summary(restore!);
    expect(summary).toMatchObject({ nodeName: 'node-1', verified: { clean: true } });
    expect(summary['clusterId']).not.toBe(summary['oldClusterId']);
    await restored.run(start!);
    await restored.addWithEmptyDisks('node-2', 'node-3');
    expect(before.firstOffset).toBe(0);
    for (const name of THREE) await expectKept(restored, name, before);
    await restored.expectWholeBooks();
    // The old cluster is unaffected.
    for (const cluster of [restored, operator]) expect([...(await cluster.members()).keys()].sort()).toEqual(THREE);
    expect((await holdings(operator, 'node-1')).balances).toEqual(before.balances);
  });

  test('a client keeps to the old cluster when a restored node takes one of its addresses', async () => {
    const values = Array.from({ length: 200 }, (_, i) => `beside-${i}`);
    const written = async (client: LedgerClient<'return'>) => {
      const found: string[] = [];
      for await (const { type, value } of client.consumeStream(0, { until: (await client.logRange()).nextOffset }))
        if (type === 0 && String(value).startsWith('beside-')) found.push(String(value));
      return found;
    };
    const addresses = THREE.map((name) => operator.address(name, 'rpc'));
    const client = await LedgerClient.connect({
      addresses,
      refreshIntervalMs: 100,
      timeoutMs: WAIT_MS,
      refusals: 'return',
    });
    try {
      await Promise.all([operator.stop('node-3'), restored.stop('node-3')]);
      await restored.start('node-3', '--rpc-addr', operator.address('node-3', 'rpc'));
      for (const value of values) await client.produce(value);
    } finally {
      await client.close();
    }
    expect(await operator.ask('node-1', written)).toEqual(values);
    expect(await restored.ask('node-1', written)).toEqual([]);
    await restored.stop('node-3');
    await operator.start('node-3');
    await operator.expectWholeBooks();
  });
});
