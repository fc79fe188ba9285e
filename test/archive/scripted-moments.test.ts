/** What a restore or a recovery finds after events that depend on timing in a real cluster. */
import { positionsSince } from '../../src/archive/restore-moment';
import { planRestore } from '../../src/archive/restore-source';
import { verifyArchive } from '../../src/archive/verify-archive';
import { type Moment, type Moments } from '../../src/group/moments';
import { type Command, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { FIRST_STREAM_GROUP } from '../../src/ledger/metadata/catalog-table';
import { BatchKind } from '../../src/log/batch';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { MomentRecorder, MOMENTS_FILE, readRecordedMoments } from '../../src/node/data/recorded-moments';
import { replaceFile } from '../../src/platform/files';
import { MemoryFiles } from '../../src/platform/memory-files';
import { ArchivingNode, INTERVAL_MS, ScriptedGroup } from './archiving-node';

class Cluster {
  readonly groups = [new ScriptedGroup(), new ScriptedGroup(FIRST_STREAM_GROUP)] as const;
  readonly node: ArchivingNode;
  hasOlderMember = false;
  isStopping = false;
  /** The difference of the clocks that the next moment measures. */
  lead = 0;

  constructor() {
    const stream = { name: 'outcomes', partitions: [{ group: FIRST_STREAM_GROUP }], createdAt: 1 };
    Object.assign(this.groups[0].machine.reader.catalog, { streams: () => [stream] });
    const appliedEnds = (): Moment['ends'] =>
      this.groups.map(({ id, end }) => ({
        group: id,
        lastIndex: end.index,
        nextOffset: end.nextOffset,
        ...(id > 0 && { lead: this.lead }),
      }));
    const take = async (): Promise<Moment | undefined> =>
      this.hasOlderMember
        ? undefined
        : { time: this.groups[0].replica.logMicros(), ends: appliedEnds(), positions: [], hasOneClock: false };
    const moments = { appliedEnds, take, isClusterStopping: async () => this.isStopping } as unknown as Moments;
    this.node = new ArchivingNode([...this.groups], undefined, undefined, false, 1, { moments });
  }

  write(): void {
    for (const group of this.groups) group.append(1);
  }

  async writeAndArchive(): Promise<void> {
    this.write();
    await this.node.pass(INTERVAL_MS, 3);
  }

  plan(until?: Parameters<typeof planRestore>[2]): ReturnType<typeof planRestore> {
    return planRestore(this.node.archive, this.node.clusterId, until);
  }
}

test.each([
  [true, [3, 3]],
  [false, [2, 2]],
])('the writes after the last moment are restored only if the whole cluster stops: %s', async (isStopping, ends) => {
  const cluster = new Cluster();
  await cluster.writeAndArchive();
  cluster.write();
  cluster.isStopping = isStopping;
  await cluster.node.archiver.beginStop();
  await cluster.node.archiver.stop();
  expect((await cluster.plan()).map(({ end }) => end.lastIndex)).toEqual(ends);
});

test('a time is refused if a stream misses an earlier moment, whatever the clocks say', async () => {
  const cluster = new Cluster();
  await cluster.writeAndArchive();
  cluster.groups[1].replica.isLeader = false;
  await cluster.writeAndArchive();
  const time = cluster.groups[0].replica.logMicros() + 1;
  cluster.lead = -1_000_000;
  await cluster.writeAndArchive();
  await expect(cluster.plan({ time })).rejects.toThrow('may lack records');
});

test('while a member runs 0.8.0, a restore does not go back to an earlier moment, and says that it has none', async () => {
  const cluster = new Cluster();
  await cluster.writeAndArchive();
  for (const hasOlderMember of [true, false]) {
    cluster.hasOlderMember = hasOlderMember;
    await cluster.writeAndArchive();
    const plan = await cluster.plan();
    expect(plan.map(({ end }) => end.lastIndex)).toEqual(cluster.groups.map(({ end }) => end.index));
    expect([plan.lacksMoment, plan.momentTime === undefined]).toEqual([hasOlderMember, hasOlderMember]);
  }
});

test('a consumer or webhook that has begun since a moment goes back to its start, even under an old name', async () => {
  const commit = (consumer: string, stream: string, nextOffset: number): Command => ({
    kind: 'commit_positions',
    consumer,
    stream,
    positions: [{ partition: 0, epoch: 1, nextOffset }],
  });
  const webhook = { url: 'https://shop.example/', secret: Buffer.alloc(32), filter: Buffer.alloc(0), createdBy: '' };
  const commands: Command[] = [
    commit('old', 'orders', 90),
    { kind: 'delete_consumer', consumer: 'again', stream: 'orders' },
    ...[5, 70].flatMap((offset) => [commit('again', 'orders', offset), commit('new', 'orders', offset)]),
    { kind: 'create_webhook', name: 'shop', from: undefined, others: [7], ...webhook },
    commit('webhook.shop', '', 0),
  ];
  const group = new ScriptedGroup();
  const payload = encodeValues(RecordType.Ledger, commands.map(encodeCommand));
  group.append(1, { kind: BatchKind.System, count: 0, payload });
  async function* entries(): AsyncGenerator<{ batch: Buffer }> {
    yield { batch: group.batches[1]! };
  }
  const positions = ['old', 'again'].map((consumer) => ({ consumer, stream: 'orders', offsets: [50] }));
  const found = await positionsSince({ positions }, entries());
  expect(Object.fromEntries(found.map(({ consumer, offsets }) => [consumer, offsets]))).toEqual({
    old: [50],
    again: [5],
    new: [5],
    'webhook.shop': [2, 7],
  });
});

test('a member that falls behind keeps the moments that it has reached, and replaces a damaged file', async () => {
  const files = new MemoryFiles(1 << 20);
  await files.makeDirectory('/data');
  await replaceFile(files, `/data/${MOMENTS_FILE}`, Buffer.from('{"moments":[],"checksum":""}'));
  let time = 0;
  const ownPositions = (): Moment => ({
    time,
    ends: [],
    positions: [{ consumer: 'worker', stream: '', offsets: [time] }],
    hasOneClock: false,
  });
  const events = { debug: jest.fn(), info: jest.fn(), warn: jest.fn(), error: jest.fn() };
  const recorder = new MomentRecorder({
    data: { files, path: '/data' },
    moments: {
      mayLagUnevenly: true,
      ownPositions,
      takePositions: async () => ownPositions(),
      hasApplied: (moment) => moment.time <= 3,
    },
    now: () => time * 60_000,
    events,
  });
  for (time = 1; time <= 9; time++) await recorder.step();
  expect(await readRecordedMoments(files, '/data')).toMatchObject([{ time: 2 }, { time: 3 }, { time: 9 }]);
  expect(events.warn).toHaveBeenCalledTimes(1);
});

test('an archive that begins late fails both checks if only a Postgres server has the older history', async () => {
  const group = new ScriptedGroup();
  group.append(3);
  group.takeSnapshot();
  group.firstIndex = 3;
  const historySource = async () => ({ kind: 'server' as const });
  const node = new ArchivingNode([group], undefined, undefined, false, 1, { historySource });
  await node.pass(INTERVAL_MS, 3);
  group.append(1);
  await node.pass(INTERVAL_MS, 3);
  expect([node.archiver.status().state, node.archivedIndex()]).toEqual([
    expect.stringMatching(/^failing.*Postgres server/),
    5,
  ]);
  const [onGap, onDamage] = [jest.fn(), jest.fn()];
  await verifyArchive(node.archive, node.clusterId, { onGap, onDamage, onProgress: () => undefined });
  expect([onGap.mock.calls.length, onDamage.mock.calls]).toEqual([1, []]);
});
