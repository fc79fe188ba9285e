/** The moments that a restore finds after events that depend on timing in a real cluster. */
import { planRestore } from '../../src/archive/restore-source';
import { type Moment, type Moments } from '../../src/group/moments';
import { FIRST_STREAM_GROUP } from '../../src/ledger/metadata/catalog-table';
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
