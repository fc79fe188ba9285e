/** Follows docs/recovery.md. The procedures build on each other, and each ends with an audit. */
import { closeSync, copyFileSync, openSync, readdirSync, readFileSync, renameSync, rmSync, writeSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { isCompressedFile, middleOfBlock } from '../../row-store/stored-blocks';
import { recoverBeforeFailingEntry } from '../failing-entry';
import { Operator, patiently, payment, THREE, WAIT_MS } from '../operator';
import { testSize } from '../../support/test-size';
import { eventually } from '../../support/until';

/** With this much metadata, so many payments fill a run. */
const [PAYMENTS, METADATA_BYTES] = [16_500, 1_024];
let operator: Operator;

function files(name: string, folder: string, suffix: string): string[] {
  const directory = join(operator.disk(name), 'groups/0', folder);
  return readdirSync(directory)
    .filter((file) => file.endsWith(suffix))
    .map((file) => join(directory, file));
}

function damage(path: string, position: number): void {
  const file = openSync(path, 'r+');
  writeSync(file, Buffer.alloc(16, 0xa5), 0, 16, position);
  closeSync(file);
}

/** Damages the same block of rows on all nodes, and waits until health names it. */
async function loseRowsEverywhere(): Promise<Buffer> {
  const runs = THREE.map((name) => files(name, 'ids', '.rows')[0]!);
  await patiently('the runs to be compressed', async () => runs.every(isCompressedFile));
  const intact = readFileSync(runs[0]!);
  for (const run of runs) damage(run, middleOfBlock(run, 1));
  // The scrub would find the block too, but may take minutes.
  const lookUp = (slot: number) =>
    fetch(`http://${operator.address(slot, 'http')}/api/v1/transfers/pay-100?consistency=stale`);
  expect((await Promise.all([0, 1, 2].map(lookUp))).map(({ status }) => status)).toEqual([503, 503, 503]);
  const isNamed = async () => (await operator.attempt(['ledger', 'health'])).stdout.includes('no good copy of rows 64');
  await patiently('health to name the block', isNamed);
  return intact;
}

async function expectRowsRepaired(intact: Buffer): Promise<void> {
  const isIntact = (name: string) => files(name, 'ids', '.rows').some((path) => readFileSync(path).equals(intact));
  await patiently('all nodes to have the rows', async () => THREE.every(isIntact));
  const retry = await operator.withClient((client) => client.transfer(payment(100, METADATA_BYTES)));
  expect(retry).toMatchObject({ result: 'ok', replayed: true });
}

async function snapshotAll(): Promise<void> {
  for (const name of THREE) await operator.run(['ledger', 'snapshot', name]);
}

describe('damaged files', () => {
  beforeAll(async () => {
    operator = await Operator.create({ SEGMENT_BYTES: '8MiB' });
    operator.ownProcesses = [];
    await operator.follow('members.md', 'Three nodes by hand');
    await operator.untilVoters(...THREE);
    await operator.pay(PAYMENTS, METADATA_BYTES);
    await eventually('a run', () => THREE.every((name) => files(name, 'ids', '.index').length > 0), WAIT_MS);
    await snapshotAll();
    // After a restart, the rows of the run are only on disk.
    await operator.killAll();
    await operator.startAll(THREE);
  });
  afterAll(() => operator.close());
  afterEach(() => operator.expectWholeBooks());

  test('Damaged files: stable/', async () => {
    await operator.stop('node-2');
    rmSync(join(operator.disk('node-2'), 'stable'), { recursive: true });
    await operator.join('node-2');
    await operator.untilVoters(...THREE);
  });

  test('A block has no good copy: rows from a backup', async () => {
    await operator.follow('backup.md', 'Take a backup');
    const intact = await loseRowsEverywhere();
    await operator.run(['ledger-node', 'restore', '--from', 'ledger.backup', '--data-dir', operator.disk('spare')]);
    const damaged = files('node-2', 'ids', '.rows')[0]!;
    copyFileSync(join(operator.disk('spare'), 'groups/0/ids', basename(damaged)), damaged);
    await expectRowsRepaired(intact);
  });

  test('A block has no good copy: rows from the log', async () => {
    const intact = await loseRowsEverywhere();
    await operator.stop('node-1');
    const damaged = files('node-1', 'ids', '.rows')[0]!;
    renameSync(damaged, `${damaged}.damaged`);
    await operator.start('node-1');
    await expectRowsRepaired(intact);
  });

  test('A block has no good copy: log entries', async () => {
    for (const name of THREE) {
      const [oldest] = files(name, 'log', '.log');
      damage(oldest!, readFileSync(oldest!).indexOf('EUR'));
    }
    await snapshotAll();
    for (const name of THREE) {
      await operator.stop(name);
      const [oldest] = files(name, 'log', '.log');
      const directory = operator.disk(name);
      await operator.run([
        'ledger-node',
        'quarantine',
        '--data-dir',
        directory,
        '--segment',
        relative(directory, oldest!),
      ]);
      await operator.start(name);
    }
    await operator.pay();
  });

  // partitions.ts always runs this procedure on the harder layout.
  if (testSize(0, 1) > 0) {
    test('Every node ends at the same entry: of a single partition, with rows on disk', async () => {
      operator.ownProcesses = 'all';
      operator.hasFaults = true;
      await operator.rollingRestart();
      await recoverBeforeFailingEntry(operator, 1);
    });
  }
});
