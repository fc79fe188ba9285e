/**
 * A worker consumes commands, pays and produces outcomes, on three nodes whose groups have different clocks. Meanwhile the
 * archive is copied and backups are taken. Whatever is restored, the worker must be able to go on.
 */
import { cpSync, existsSync, linkSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { Archive } from '../../src/archive/archive';
import { ArchivedLog } from '../../src/archive/archived-log';
import { timeText } from '../../src/archive/restore-point';
import { planRestore } from '../../src/archive/restore-source';
import { restoreFromArchive } from '../../src/cli/offline/archive-restore';
import { writeBackupToTarget } from '../../src/cli/offline/backup-file';
import { onlineBackup } from '../../src/cli/offline/online-backup';
import { Printer } from '../../src/cli/offline/printer';
import { type LedgerClient, partitionOfKey } from '../../src/client';
import { Rules } from '../../src/ledger/rules-versions';
import { MOMENTS_FILE, readRecordedMoments } from '../../src/node/data/recorded-moments';
import { NodeFiles } from '../../src/platform/node-files';
import { LogTime } from '../../src/raft/replica/log-time';
import { NodesInProcess } from '../node/node-in-process';
import { runOffline } from '../offline/run-offline';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { eventually, until } from '../support/until';

type Client = LedgerClient<'return'>;

const SEED = testSeed('LEDGER_SEED');
const [COPIES, BACKUPS] = [testSize(4, 50), testSize(2, 6)];
/** A restore mostly waits for small reads and writes, which are slow on a busy machine. */
const RESTORES_AT_ONCE = 14;
/** Every restored worker repeats the backlog, which would grow without a limit on a busy machine. */
const MAX_BACKLOG = 5;
const MAX_SKEW_MICROS = 600_000;
const NAMES = ['a', 'b', 'c'];
const ACCOUNTS = Array.from({ length: 20 }, (_, i) => `account-${i}`);
/** The payer is in another partition than the positions. */
const [PAYEE = '', PAYER = ''] = [0, 1].map((number) => ACCOUNTS.find((name) => partitionOfKey(name, 2) === number));

const random = new SeededRandom(SEED);
const scratch = new NodesInProcess();
const live = join(scratch.folder, 'archive');
/** The directory of a member that is behind in the outcomes, and those of two others that have everything. */
const [BEHIND = '', ...MAJORITY] = ['behind', 'a', 'b'].map((name) => join(scratch.folder, name));
const copies: string[] = [];
const backups: string[] = [];
let clusterId: string;
let producedCount = 0;
let handledCount = 0;
/** A time of group 0 at which the outcomes had records that the copy "lagging" lacks. */
let laggingTime: number;
let midTime: number;
let outcomesGroup: number;
let finalPaidCount: number;

const open = (path: string): Promise<Archive> =>
  Archive.open({ location: { kind: 'folder', path }, keyFile: undefined }, {});

async function work(client: Client, signal: AbortSignal, onDone: (id: string) => void): Promise<void> {
  for await (const { value } of client.stream('commands').join('worker', { signal })) {
    const id = String(value);
    const { result } = await client.transfer({ id, debitAccount: PAYER, creditAccount: PAYEE, amount: '1' });
    expect(result).toBe('ok');
    await client.stream('outcomes').produce(id, { idempotencyKey: id });
    onDone(id);
  }
}

async function valuesOf(client: Client, stream: string): Promise<string[]> {
  const values: string[] = [];
  const end = (await client.describeStream(stream)).partitions[0]!.nextOffset;
  if (end > 0) for await (const { value } of client.stream(stream).consume({ until: end })) values.push(String(value));
  return values;
}

const paidCountOf = async (client: Client): Promise<number> => -Number((await client.balance(PAYER)).posted) + 0;

async function positionOf(client: Client): Promise<number> {
  return (await client.describeStream('commands')).positions[0]?.nextOffset ?? 0;
}

/** Objects never change, so links are enough. An upload that is in progress may rename its file meanwhile. */
function copyFolder(from: string, to: string): void {
  mkdirSync(to);
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const [source, target] = [join(from, entry.name), join(to, entry.name)];
    try {
      if (entry.isDirectory()) copyFolder(source, target);
      else linkSync(source, target);
    } catch (error) {
      if (existsSync(source)) throw error;
    }
  }
}

/** A running node may rename or delete a file meanwhile. */
function copyDirectory(from: string, to: string): void {
  cpSync(from, to, { recursive: true, filter: (path) => !/(\/lock|\/ballast|\.new|\.spare)$/.test(path) });
}

/** Gives each replica a clock of its own, and so each leader. */
function skewClocks(): jest.SpyInstance {
  const skews = new WeakMap<LogTime, number>();
  const original = Reflect.get(LogTime.prototype, 'at');
  return jest.spyOn(LogTime.prototype, 'at').mockImplementation(function (this: LogTime, wallMicros) {
    if (!skews.has(this)) skews.set(this, random.below(MAX_SKEW_MICROS));
    return original.call(this, wallMicros === undefined ? undefined : wallMicros - skews.get(this)!);
  });
}

/** The time at which a restore would end, and the numbers of records that it would have. */
interface Point {
  readonly time: number;
  readonly commands: number;
  readonly outcomes: number;
}

/** Waits until the newest moment that an archive has of all groups meets a condition. */
function pointOf(path: string, what: string, condition: (point: Point) => boolean): Promise<Point> {
  return eventually(what, async () => {
    const plan = await planRestore(await open(path), clusterId, undefined);
    const [commands = 0, outcomes = 0] = plan.slice(3).map(({ end }) => end.nextOffset);
    const point = { time: plan.momentTime ?? 0, commands, outcomes };
    return point.time > 0 && condition(point) ? point : undefined;
  });
}

async function saveUnderLoad(nodes: NodesInProcess, client: Client): Promise<void> {
  await pointOf(live, 'the first outcome', ({ outcomes }) => outcomes > 0);
  for (let i = 0; i < COPIES; i++) {
    await setTimeout(random.below(testSize(700, 300)));
    if (i === COPIES - 1) {
      const first = await pointOf(copies[0]!, 'the first copy', () => true);
      const isLater = ({ time, commands }: Point): boolean =>
        commands > first.commands && time > first.time + 2 * MAX_SKEW_MICROS;
      await pointOf(live, 'a later moment, although one stream is idle', isLater);
    }
    copyFolder(live, copies[copies.push(join(scratch.folder, `copy-${i}`)) - 1]!);
    if (backups.length >= BACKUPS) continue;
    const file = backups[backups.push(join(scratch.folder, `backup-${i}`)) - 1]!;
    await writeBackupToTarget(
      file,
      onlineBackup(nodes.address(NAMES[i % NAMES.length]!), () => undefined),
    );
  }
  const member = join(nodes.folder, 'c');
  await until('recorded positions', async () => {
    const moments = await readRecordedMoments(new NodeFiles(), member);
    return moments !== 'damaged' && moments.slice(0, -1).length > 0 && moments.at(-1)!.positions.length > 0;
  });
  copyDirectory(member, BEHIND);
  outcomesGroup = (await client.describeStream('outcomes')).partitions[0]!.group;
  const countAtCopy = handledCount;
  await saveLaggingArchive();
  await until('a position beyond the copied outcomes', async () => (await positionOf(client)) > countAtCopy + 2);
}

/** The copy "lagging" has the outcomes of the last copy, and the later uploads of all other groups. */
async function saveLaggingArchive(): Promise<void> {
  const [old, outcomes] = [copies.at(-1)!, join(clusterId, String(outcomesGroup))];
  const extentOf = async (path: string, group: number) =>
    (await new ArchivedLog(await open(path), clusterId, group).extent())!;
  const oldCount = (await extentOf(old, outcomesGroup)).last.nextOffset;
  // More than the backlog, so that the ledger and the commands are certainly ahead too.
  const point = await pointOf(live, 'later outcomes', (later) => later.outcomes > oldCount + MAX_BACKLOG + 2);
  [laggingTime, midTime] = [point.time + 1, point.time + 300_000];
  for (const group of [0, 1])
    await until('the partitions', async () => (await extentOf(live, group)).completeUntil >= midTime);
  mkdirSync(join(scratch.folder, 'lagging', clusterId), { recursive: true });
  for (const name of readdirSync(join(live, clusterId), { withFileTypes: true })) {
    const path = join(clusterId, name.name);
    const source = join(path === outcomes ? old : live, path);
    (name.isDirectory() ? copyFolder : cpSync)(source, join(scratch.folder, 'lagging', path));
  }
}

beforeAll(async () => {
  mkdirSync(live);
  const clocks = skewClocks();
  const nodes = new NodesInProcess({ partitions: '2', 'archive-url': live, 'archive-interval': '1s' });
  try {
    for (const name of NAMES) await nodes.start(name, new Rules());
    await nodes.untilVoters('a', NAMES.length);
    const client = await nodes.client('a');
    clusterId = client.clusterId!;
    await client.openAccounts([PAYER, PAYEE].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    for (const name of ['idle', 'commands', 'outcomes']) await client.createStream(name, 1);
    await client.stream('idle').produce('nothing follows');
    await until('several leaders', async () => (await nodes.groupsLedBy('a')).length < 4);
    const stop = new AbortController();
    const produce = async (): Promise<void> => {
      for (; !stop.signal.aborted; await setTimeout(testSize(40, 80)))
        if (producedCount - handledCount < MAX_BACKLOG)
          await client.stream('commands').produce(`command-${producedCount++}`);
    };
    const countHandled = (id: string): void => void (handledCount = Number(id.split('-')[1]) + 1);
    const load = Promise.all([produce(), work(client, stop.signal, countHandled)]);
    await Promise.race([load, saveUnderLoad(nodes, client)]).finally(() => stop.abort());
    await load;
    // The last uploads of a stopping node have a time limit, so scripted-moments.test.ts covers them.
    await pointOf(live, 'all commands', ({ commands }) => commands === producedCount);
    finalPaidCount = await paidCountOf(client);
    await until('equal logs', async () => {
      const logs = (await client.status()).map(({ status }) => status?.groups.map(({ appliedIndex }) => appliedIndex));
      return new Set(logs.map(String)).size === 1;
    });
    await client.close();
    await Promise.all(NAMES.map((name) => nodes.stop(name)));
    for (const [i, path] of MAJORITY.entries()) copyDirectory(join(nodes.folder, NAMES[i]!), path);
    for (const group of [0, 1, outcomesGroup - 1]) {
      const path = join('groups', String(group));
      rmSync(join(BEHIND, path), { recursive: true });
      copyDirectory(join(nodes.folder, 'c', path), join(BEHIND, path));
    }
  } finally {
    await nodes.close();
    clocks.mockRestore();
  }
}, 600_000);
afterAll(() => scratch.close());

interface Continued {
  readonly printed: string;
  /** The numbers of commands and payments before the worker goes on. */
  readonly count: number;
  readonly paid: number;
}

async function outputOf(words: readonly string[]): Promise<string> {
  const ended = await runOffline(words);
  expect(ended).toMatchObject({ code: 0 });
  return ended.stdout;
}

function restoreAndGoOn(from: string, ...flags: string[]): Promise<Continued> {
  const restore = async (dataDir: string): Promise<string> => {
    if (!copies.includes(from))
      return outputOf(['restore', '--from', from, '--data-dir', dataDir, '--node-name', 'c', ...flags]);
    // Whole commands take turns, whereas these restores run side by side.
    const { lines } = await restoreFromArchive(
      { from, dataDir, nodeName: 'c' },
      new Printer({ json: true, quiet: true }),
    );
    return lines.join('\n');
  };
  return goOnAfter(restore, { from, isOneMoment: flags.length === 0 && !from.endsWith('.uneven') });
}

/** Creates a directory, and lets the worker finish there. */
async function goOnAfter(
  create: (dataDir: string) => Promise<string>,
  { from, isOneMoment }: { readonly from: string; readonly isOneMoment: boolean },
): Promise<Continued> {
  const nodes = new NodesInProcess();
  try {
    const printed = await create(join(nodes.folder, 'c'));
    await nodes.start('c', new Rules());
    const client = await nodes.client('c');
    const stop = new AbortController();
    try {
      const [commands, outcomes] = [await valuesOf(client, 'commands'), await valuesOf(client, 'outcomes')];
      // The worker takes these steps in this order, so at any one moment no step is ahead of the one before it.
      const steps = [await positionOf(client), outcomes.length, await paidCountOf(client), commands.length];
      if (isOneMoment) expect({ from, steps }).toEqual({ from, steps: steps.toSorted((a, b) => a - b) });
      if (steps[0]! < commands.length)
        await work(client, stop.signal, (id) => void (id === commands.at(-1) && stop.abort()));
      const [finalOutcomes, paid] = [await valuesOf(client, 'outcomes'), await paidCountOf(client)];
      // A cut by time is only as exact as the comparison of the clocks, so it may have the results of later commands.
      const end = isOneMoment ? Infinity : commands.length;
      expect({ from, outcomes: finalOutcomes.slice(0, end), paid: Math.min(paid, end) }).toEqual({
        from,
        outcomes: commands,
        paid: commands.length,
      });
      return { printed, count: commands.length, paid: steps[2]! };
    } finally {
      stop.abort();
      await client.close();
    }
  } finally {
    await nodes.close();
  }
}

describe(`LEDGER_SEED=${SEED}`, () => {
  test('after each restore, every command has exactly one payment and one outcome', async () => {
    const counts: number[] = [];
    const sources = [...copies, ...backups];
    for (let at = 0; at < sources.length; at += RESTORES_AT_ONCE) {
      const restored = await Promise.all(sources.slice(at, at + RESTORES_AT_ONCE).map((from) => restoreAndGoOn(from)));
      counts.push(...restored.map(({ count }) => count));
    }
    // The idle stream has held nothing back.
    expect(counts[COPIES - 1]).toBeGreaterThan(counts[0]!);
  }, 600_000);

  test('a stream that lags moves the restore back, unless the operator asks for the later payments', async () => {
    const lagging = join(scratch.folder, 'lagging');
    const [moment, end, timed, stopped] = await Promise.all([
      restoreAndGoOn(lagging),
      restoreAndGoOn(lagging, '--until', 'end'),
      restoreAndGoOn(live, '--until', timeText(midTime)),
      restoreAndGoOn(live),
    ]);
    expect(moment.printed).toMatch(/leaves out [1-9]\d* later records of the ledger[^]*"--until end"/);
    expect(end.count).toBeGreaterThan(moment.count);
    for (const { printed } of [end, timed]) expect(printed).toContain('go back to their positions at');
    expect(stopped.count).toBe(producedCount);
    await expect(planRestore(await open(lagging), clusterId, { time: laggingTime })).rejects.toThrow(
      /may lack records.*"outcomes"/,
    );
  }, 600_000);

  test('a member that is behind in one stream keeps every payment, and its consumer goes back', async () => {
    const [uneven, whole] = [join(scratch.folder, 'backup.uneven'), join(scratch.folder, 'backup.whole')];
    const backup = (to: string, dataDir: string, ...flags: string[]) =>
      runOffline(['backup', '--to', to, '--data-dir', dataDir, ...flags]);
    expect(await backup(uneven, BEHIND)).toMatchObject({ code: 0 });
    expect(await backup(whole, MAJORITY[0]!, '--partitions-from', MAJORITY[1]!)).toMatchObject({ code: 0 });
    const recover = (dataDir: string): Promise<string> => {
      copyDirectory(BEHIND, dataDir);
      return outputOf(['recover', '--force-new-cluster', '--yes', '--data-dir', dataDir]);
    };
    const [recovered, restored, ofMajority] = await Promise.all([
      goOnAfter(recover, { from: BEHIND, isOneMoment: false }),
      restoreAndGoOn(uneven),
      restoreAndGoOn(whole),
    ]);
    const everything = { count: producedCount, paid: finalPaidCount };
    for (const continued of [recovered, restored])
      expect(continued).toEqual({ ...everything, printed: expect.stringContaining('go back to their positions at') });
    expect(ofMajority).toEqual({ ...everything, printed: expect.not.stringMatching(/go back|reset it/) });

    const divided = join(scratch.folder, 'divided');
    const refused = await runOffline(['repartition', '--from', uneven, '--partitions', '1', '--data-dir', divided]);
    expect(refused).toMatchObject({ code: 1, stderr: expect.stringContaining('Restore it') });
    rmSync(join(BEHIND, MOMENTS_FILE));
    expect(await recover(join(scratch.folder, 'of-0.8.0'))).toContain('reset it to an earlier time');
  }, 600_000);

  test.each(['2026-03-02T09:30:00', '2026-03-02 09:30', '2026-03-02', '20260302T0930'])(
    '--until %s is refused, because it has no zone',
    async (time) => {
      const dataDir = join(scratch.folder, 'never');
      const ended = await runOffline(['restore', '--from', live, '--data-dir', dataDir, '--until', time]);
      expect(ended).toMatchObject({ code: 2, stderr: expect.stringContaining('has no time zone') });
      expect(existsSync(dataDir)).toBe(false);
    },
  );
});
