/** Follows docs/recovery.md. The procedures build on each other, and each ends with an audit. */
import {
  closeSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { blockPosition } from '../../src/row-store/run-format';
import { commandsOf, Operator, payment, THREE, WAIT_MS } from './operator';
import { eventually } from '../support/until';

jest.setTimeout(4 * WAIT_MS);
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

/** Like `mv`, which copies between disks. */
function moveAway(path: string): void {
  const folder = join(operator.folder, 'set-aside');
  mkdirSync(folder, { recursive: true });
  copyFileSync(path, join(folder, basename(path)));
  rmSync(path);
}

/** Damages the same block of rows on all nodes, and waits until health names it. */
async function loseRowsEverywhere(): Promise<Buffer> {
  const intact = readFileSync(files('node-1', 'ids', '.rows')[0]!);
  for (const name of THREE) damage(files(name, 'ids', '.rows')[0]!, blockPosition(64) + 9);
  // The scrub would find the block too, but may take minutes.
  const lookUp = (slot: number) =>
    fetch(`http://${operator.address(slot, 'http')}/api/v1/transfers/pay-100?consistency=stale`);
  expect((await Promise.all([0, 1, 2].map(lookUp))).map(({ status }) => status)).toEqual([503, 503, 503]);
  const isNamed = async () => (await operator.attempt(['ledger', 'health'])).output.includes('no good copy of rows 64');
  await eventually('health to name the block', isNamed, WAIT_MS);
  return intact;
}

async function expectRowsRepaired(intact: Buffer): Promise<void> {
  const isIntact = (name: string) => files(name, 'ids', '.rows').some((path) => readFileSync(path).equals(intact));
  await eventually('all nodes to have the rows', () => THREE.every(isIntact), WAIT_MS);
  const retry = await operator.withClient((client) => client.transfer(payment(100, METADATA_BYTES)));
  expect(retry).toMatchObject({ result: 'ok', replayed: true });
}

async function snapshotAll(): Promise<void> {
  for (const name of THREE) await operator.run(['ledger', 'snapshot', name]);
}

beforeAll(async () => {
  operator = await Operator.create();
  operator.program = join(__dirname, '../support/failing-entry.cjs');
  operator.settings['SEGMENT_BYTES'] = '8MiB';
  for (const words of commandsOf('operations.md', 'Three nodes by hand')) await operator.run(words);
  await operator.untilVoters(...THREE);
  await operator.pay(PAYMENTS, METADATA_BYTES);
  await eventually('a run', () => THREE.every((name) => files(name, 'ids', '.index').length > 0), WAIT_MS);
  await snapshotAll();
  // After a restart, the rows of the run are only on disk.
  await operator.killAll();
  await Promise.all(THREE.map((name) => operator.start(name)));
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
  for (const words of commandsOf('operations.md', 'Backup')) await operator.run(words);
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
    for (const path of [oldest!, `${oldest}.outcomes`].filter(existsSync)) moveAway(path);
    await operator.start(name);
  }
  await operator.pay();
});

test('Every node ends at the same entry', async () => {
  const reportOf = (name: string) => /"entry":"(\d+):(\d+)".*?"offset":(\d+).*a planted bug/.exec(operator.logOf(name));
  const haveAllFailed = () => {
    if (THREE.every(reportOf)) return true;
    for (const name of THREE) if (!operator.isRunning(name)) operator.launch(['--node-name', name]);
    return false;
  };
  await operator.withClient(async (client) => {
    const outcome = Promise.allSettled([
      client.transfer({ ...payment(-1), metadata: Buffer.from('fails-when-applied') }),
    ]);
    await eventually('every node to name the entry', haveAllFailed, WAIT_MS);
    await client.close();
    expect(await outcome).toMatchObject([{ status: 'rejected' }]);
  });
  await operator.killAll();
  const [, group, index, offset] = reportOf('node-1')!;
  const values: Record<string, string> = { '2': group!, '90412': offset!, '2:5817': `${group}:${index}` };
  for (const words of commandsOf('recovery.md', 'Every node ends at the same entry'))
    await operator.run(words.map((word) => values[word] ?? word));
  for (const name of ['node-2', 'node-3']) {
    operator.empty(name);
    await operator.join(name);
  }
  await operator.untilVoters(...THREE);
});
