/** Follows the manual after failures of disks and nodes. Each procedure ends with three voters and an audit. */
import { cpSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../support/until';
import { Operator, THREE, WAIT_MS } from '../operator';

let operator: Operator;

/** Waits until a node has exited by itself and has named its directory as the reason. */
async function untilDirectoryIsMissed(name: string): Promise<void> {
  expect(await operator.untilExit(name)).toBe(1);
  expect(operator.lastLogOf(name)).toContain('was deleted or replaced while this node was using it');
}

describe('failures of disks and nodes', () => {
  beforeAll(async () => {
    operator = await Operator.create();
    operator.hasFaults = true;
    operator.ownProcesses = ['node-2', 'node-3'];
    operator.plainDirectory('node-3');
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
    await operator.startAll(THREE.slice(1));
  });

  test('When something fails: a sync fails', async () => {
    const repair = operator.inject('node-2', 'sync');
    await operator.pay();
    expect(await operator.untilExit('node-2')).toBe(1);
    repair();
    // The next fault needs the directory as a flag.
    await operator.start('node-2', '--data-dir', 'data/node-2');
  });

  test('When something fails: a sync hangs', async () => {
    const repair = operator.inject('node-2', 'hung');
    // The first syncs may run on the main thread, where they are only slow.
    const isStalled = () =>
      operator.pay().then(async () => (await operator.metric('node-2', 'ledger_disk_stalled')) === 1);
    await eventually('the disk to stall', isStalled, WAIT_MS);
    await operator.untilHealth('reports', 'disk_stalled on node-2');
    repair();
    await operator.untilHealth('lacks', 'disk_stalled');
  });

  test('When something fails: the files on the disk of a follower are deleted', async () => {
    await operator.lead('node-1');
    const directory = operator.disk('node-2');
    for (const entry of readdirSync(directory))
      rmSync(join(directory, entry), { recursive: true, force: true, maxRetries: 10 });
    await untilDirectoryIsMissed('node-2');
    await operator.untilFailed('node-2');
    operator.ownProcesses = ['node-3'];
    await operator.addWithEmptyDisks('node-2');
  });

  test('Copies and moved nodes: a copy never replaces its original by itself, even while that is down', async () => {
    const refusalOfCopy = async (): Promise<string> => {
      operator.launchOutsider('copy', 'node-2');
      await operator.untilExit('copy');
      return operator.lastLogOf('copy');
    };
    await operator.stop('node-2');
    cpSync(operator.disk('node-2'), operator.disk('copy'), { recursive: true });
    expect(await refusalOfCopy()).toMatch(/may be a copy, because its files .* "ledger-node confirm --data-dir /);
    await operator.start('node-2');
    await operator.untilHealth('lacks', 'node-2');
    await operator.follow('recovery.md', 'Confirm a node', { 'data/node-1': 'data/copy' });
    expect(await refusalOfCopy()).toContain('is already running at');
    await operator.stop('node-2');
    expect(await refusalOfCopy()).toContain('it has met another process with its id');
    await operator.start('node-2');
  });

  test.each(['moved', 'replaced by a copy'])(
    'When something fails: the data directory of an idle follower is %s, and put back',
    async (fault) => {
      await operator.lead('node-1');
      const directory = operator.disk('node-3');
      renameSync(directory, `${directory}.moved`);
      if (fault !== 'moved') cpSync(`${directory}.moved`, directory, { recursive: true });
      await untilDirectoryIsMissed('node-3');
      rmSync(directory, { recursive: true, force: true });
      renameSync(`${directory}.moved`, directory);
      await operator.start('node-3');
    },
  );

  test("When something fails: the leader's directory is deleted, and nothing acknowledged is missing", async () => {
    await operator.lead('node-3');
    const directory = operator.disk('node-3');
    const acknowledged = new Map<number, string>();
    const writing = operator.ask('node-3', async (client) => {
      for (let n = 0; n < 100_000; n++) acknowledged.set(await client.produce(`value ${n}`), `value ${n}`);
    });
    const outcome = Promise.allSettled([writing]);
    await eventually('some records', () => acknowledged.size >= 20, WAIT_MS);
    rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
    await untilDirectoryIsMissed('node-3');
    expect(await outcome).toMatchObject([{ status: 'rejected', reason: expect.any(Error) }]);

    await operator.ask(await operator.leader(), async (client) => {
      for (const [offset, value] of acknowledged) expect(String((await client.consume(offset)).value)).toBe(value);
    });
    await operator.untilFailed('node-3');
    operator.ownProcesses = [];
    await operator.addWithEmptyDisks('node-3');
  });
});
