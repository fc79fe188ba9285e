import { ChangeSignal } from '../../src/platform/change-signal';
import { type AssignedPartition, type ConsumerChange, type ConsumerMembership } from '../../src/group/node-port';
import { PEER_CALLS } from '../../src/group/peers/peer-calls';
import { type Command, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { type ConsumerFilter } from '../../src/ledger/commands/commands';
import { encodeValues } from '../../src/log/chunk';
import { ConsumerCoordinator } from '../../src/streams/consumer-coordinator';
import { ALL_RECORDS, eventsFilter } from '../../src/streams/consumer-filter';
import { type GroupZeroReplica } from '../../src/streams/consumer-sessions';
import { PartitionAssignor } from '../../src/streams/partition-assignor';
import { EntryKind } from '../../src/raft/core';
import { ReplicaError } from '../../src/raft/replica/errors';
import { type Applied } from '../../src/raft/replica/proposal-queue';
import { CallError } from '../../src/raft/transport';
import { LedgerUnderTest } from '../ledger/ledger-under-test';
import { MILLISECOND, SECOND, VirtualTime } from '../simulator/virtual-time';

const PARTITIONS = 5;
const { signal } = new AbortController();

/** Nodes that share one log, with a leader that the test chooses. */
class World {
  readonly time = new VirtualTime();
  readonly ledger: LedgerUnderTest;
  readonly desks = ['a', 'b'].map((id) => this.desk(id));
  leader = 'a';
  term = 1;
  /** Nodes that are cut off from all others. */
  readonly cut = new Set<string>();
  /** Nodes whose processes are known to have exited. */
  readonly ended = new Set<string>();
  /** The delay of each node's timers, in milliseconds. */
  readonly late = new Map<string, number>();
  /** The nodes that ran a linearizable barrier, in order. */
  readonly caughtUp: string[] = [];
  private names = 0;

  constructor(rulesVersion?: number) {
    this.ledger = new LedgerUnderTest(undefined, rulesVersion);
    this.system({ kind: 'create_stream', name: 'orders', partitions: PARTITIONS });
  }

  system(command: Command): void {
    this.ledger.apply(encodeValues(1, [encodeCommand(command)]), 'system');
  }

  join(at: number, stream = 'orders'): Promise<ConsumerMembership> {
    return this.finish(this.desks[at]!.join('billing', stream, 2_000));
  }

  /** Advances the clock until `work` settles. */
  async finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const done = (): void => void (isDone = true);
    work.then(done, done);
    for (;;) {
      // First let everything run that does not wait for a timer.
      await new Promise((resolve) => setImmediate(resolve));
      if (isDone) return work;
      if (!(await this.time.step())) throw new Error('Nothing will ever happen again.');
    }
  }

  async pass(seconds: number): Promise<void> {
    await this.finish(this.time.sleep(seconds * SECOND));
  }

  /** Returns the partitions of each member. */
  async shares(...members: ConsumerMembership[]): Promise<number[][]> {
    const all = await Promise.all(members.map((member) => member.assigned(undefined, signal)));
    return all.map((assigned) => assigned.map(({ partition }) => partition));
  }

  offsets(): number[] {
    return [...(this.ledger.state.reader.catalog.consumer('billing', 'orders')?.offsets ?? [])];
  }

  private desk(id: string): ConsumerCoordinator {
    return new ConsumerCoordinator({
      replica: new OneReplica(this, id),
      rulesVersion: () => this.ledger.state.rulesVersion,
      catalog: () => this.ledger.state.reader.catalog,
      others: () => ['a', 'b'].filter((other) => other !== id),
      hasEnded: (node) => this.ended.has(node),
      call: async (to, method, body) => {
        await this.time.sleep(MILLISECOND);
        if (this.cut.has(id) || this.cut.has(to))
          throw new CallError('UNAVAILABLE', 'NO_ANSWER', 'cut', { sent: true });
        const desk = this.desks[to === 'a' ? 0 : 1]!;
        if (method === PEER_CALLS.consumerMembers) return desk.serveMembers();
        const served = method === PEER_CALLS.consumerChange ? desk.serveChange(body) : desk.serve(body);
        return served.catch((error: CallError) => {
          throw new CallError(error.code, error.reason, error.message, { sent: true, remote: true });
        });
      },
      now: () => this.time.now / MILLISECOND,
      after: (ms, task) => void this.time.after((ms + (this.late.get(id) ?? 0)) * MILLISECOND, task),
      signal: () => new ChangeSignal((ms, task) => this.time.after(ms * MILLISECOND, task)),
      sessionTimeoutMs: 6_000,
      newName: () => `member ${(this.names += 1)}`,
    });
  }
}

class OneReplica implements GroupZeroReplica {
  constructor(
    private readonly world: World,
    readonly id: string,
  ) {}

  get isLeader(): boolean {
    return this.world.leader === this.id;
  }

  get leaderId(): string {
    return this.world.leader;
  }

  status(): { readonly term: number } {
    return this.world;
  }

  async linearizable(): Promise<void> {
    this.world.caughtUp.push(this.id);
    if (this.world.cut.has(this.id)) throw new ReplicaError('NO_LEADER', 'This node is cut off.');
  }

  async submit(kind: number, chunk: Buffer): Promise<Applied> {
    const { world, id, isLeader } = this;
    if (!isLeader || world.cut.has(id)) throw new ReplicaError('NOT_LEADER', 'This node does not lead.');
    expect(kind).toBe(EntryKind.system);
    world.ledger.apply(chunk, 'system');
    const { outcomes, time, baseOffset } = world.ledger.batches.at(-1)!;
    return { index: world.ledger.batches.length, term: world.term, baseOffset, time, outcomes };
  }
}

test('members share the partitions, and resume where the others stopped', async () => {
  const world = new World();
  const first = await world.join(0);
  expect(await world.shares(first)).toEqual([[0, 1, 2, 3, 4]]);
  for (let partition = 0; partition < PARTITIONS; partition++) first.done(partition, 10 + partition);
  const second = await world.join(1);
  expect(await world.shares(second)).toEqual([[]]);
  await world.pass(3);
  expect(await world.shares(first, second)).toEqual([
    [0, 1, 2],
    [3, 4],
  ]);
  const [third] = await second.assigned(undefined, signal);
  expect(third).toMatchObject({ partition: 3, nextOffset: 13, epoch: 2 });
  second.done(4, 99);
  first.done(4, 50);
  await world.finish(first.leave());
  await world.pass(3);
  expect(await world.shares(second)).toEqual([[3, 4, 0, 1, 2]]);
  expect(world.offsets()).toEqual([10, 11, 12, 13, 99]);
});

test.each([
  ['under one leader', 'a', 1],
  ['across a leader change', 'b', 2],
])('a retained partition moves only after its release, %s', async (_when, leader, term) => {
  const world = new World();
  const first = await world.join(0);
  expect(first.isAlone).toBe(true);
  const releases = (await first.assigned(undefined, signal)).map((assignment) => first.retain(assignment));
  const second = await world.join(1);
  await world.pass(3);
  Object.assign(world, { leader, term });
  await world.pass(20);
  expect(await world.shares(first, second)).toEqual([[0, 1, 2], []]);
  expect([first.isAlone, second.isAlone]).toEqual([false, false]);
  first.done(4, 17);
  releases[4]!();
  await world.pass(3);
  expect(await second.assigned(undefined, signal)).toEqual([{ partition: 4, epoch: 2, nextOffset: 17 }]);
});

test('a revoked partition that a new leader assigns back resumes at its final position', async () => {
  const world = new World();
  const first = await world.join(0);
  const release = first.retain((await first.assigned(undefined, signal))[4]!);
  const second = await world.join(1);
  await world.pass(3);
  await world.finish(second.leave());
  Object.assign(world, { leader: 'b', term: 2 });
  await world.pass(3);
  expect(await world.shares(first)).toEqual([[0, 1, 2, 3]]);
  first.done(4, 17);
  release();
  await world.pass(3);
  expect((await first.assigned(undefined, signal))[4]).toMatchObject({ partition: 4, nextOffset: 17 });
});

test('a member that waits for partitions is woken when it gets them', async () => {
  const world = new World();
  const first = await world.join(0);
  const second = await world.join(0);
  const known = await second.assigned(undefined, signal);
  const assigned = await world.finish(second.assigned(known, signal));
  expect(assigned.length).toBeGreaterThan(0);
  const aborted = new AbortController();
  const waiting = second.assigned(assigned, aborted.signal);
  aborted.abort();
  await expect(world.finish(waiting)).rejects.toThrow();
  await world.finish(Promise.all([first.leave(), second.leave()]));
});

test('others take over from a member that is cut off, and its commits are ignored', async () => {
  const world = new World();
  const [here, there] = [await world.join(0), await world.join(1)];
  await world.pass(3);
  const [[lost]] = (await world.shares(there)) as [[number]];
  there.done(lost, 7);
  await world.pass(2);
  world.cut.add('b');
  there.done(lost, 1_000);
  await world.pass(9);
  expect((await world.shares(here, there)).map((share) => share.length)).toEqual([PARTITIONS, 0]);
  const taken = (await here.assigned(undefined, signal)).find(({ partition }) => partition === lost);
  expect(taken).toMatchObject({ nextOffset: 7 });
  world.cut.clear();
  await world.pass(3);
  expect((await world.shares(here, there)).map((share) => share.length)).toEqual([3, 2]);
  expect(world.offsets()[lost]).toBe(7);
});

test('after a leader change, every member keeps its partitions', async () => {
  const world = new World();
  const members = [await world.join(0), await world.join(1)];
  await world.pass(3);
  const epochs = async (): Promise<AssignedPartition[]> =>
    (await Promise.all(members.map((member) => member.assigned(undefined, signal)))).flat();
  const before = await epochs();
  expect(before).toHaveLength(PARTITIONS);
  world.leader = 'b';
  world.term = 2;
  const late = await world.join(0);
  expect(world.caughtUp).toEqual(['a', 'b']);
  expect(await epochs()).toEqual(before);
  await world.pass(3);
  expect((await world.shares(...members, late)).map((share) => share.length).sort()).toEqual([1, 2, 2]);
});

test('an unwritten assignment is void once another node has been leader', async () => {
  const world = new World();
  world.late.set('a', 3_000);
  const early = world.desks[0]!.join('billing', 'orders', 2_000);
  early.catch(() => undefined);
  await world.pass(0.1);
  world.leader = 'b';
  world.term = 2;
  const member = await world.join(1);
  const assigned = await member.assigned(undefined, signal);
  expect(assigned).toHaveLength(PARTITIONS);
  member.done(0, 7);
  await world.pass(2);
  expect(world.offsets()).toEqual([7, 0, 0, 0, 0]);
  world.leader = 'a';
  world.term = 3;
  await expect(world.finish(early)).rejects.toMatchObject({ reason: 'NO_LEADER' });
  expect(world.offsets()).toEqual([7, 0, 0, 0, 0]);
  expect(await member.assigned(undefined, signal)).toEqual(assigned);
});

test('the members of a leader whose process has ended are not waited for', async () => {
  const world = new World();
  const members = [await world.join(0), await world.join(1)];
  await world.pass(3);
  world.cut.add('a');
  world.ended.add('a');
  world.leader = 'b';
  world.term = 2;
  await world.pass(1.5);
  expect((await world.shares(members[1]!))[0]).toHaveLength(PARTITIONS);
});

test('members of an unresponsive node keep their partitions for one session timeout', async () => {
  const world = new World();
  const members = [await world.join(0), await world.join(1)];
  await world.pass(3);
  world.cut.add('a');
  world.leader = 'b';
  world.term = 2;
  const [before] = await world.shares(members[1]!);
  await world.pass(5);
  expect(await world.shares(members[1]!)).toEqual([before]);
  await world.pass(4);
  expect((await world.shares(members[1]!))[0]).toHaveLength(PARTITIONS);
});

test('a member ends when its stream is deleted, even if there is another one of that name', async () => {
  const world = new World();
  const member = await world.join(1);
  const known = await member.assigned(undefined, signal);
  world.system({ kind: 'delete_stream', name: 'orders' });
  world.system({ kind: 'create_stream', name: 'orders', partitions: 2 });
  expect(await world.finish(member.assigned(known, signal))).toEqual([]);
  await expect(member.assigned([], signal)).resolves.toEqual([]);
  await expect(world.finish(member.assigned(await member.assigned(undefined, signal), signal))).rejects.toMatchObject({
    reason: 'STREAM_NOT_FOUND',
  });
  expect(await world.shares(await world.join(0))).toEqual([[0, 1]]);
});

test('a deletion that the leader does not answer has an unknown outcome', async () => {
  const world = new World();
  world.cut.add('a');
  const deletion = world.desks[1]!.change({ consumer: 'billing', stream: 'orders', to: 'delete' }, 1_000);
  await expect(world.finish(deletion)).rejects.toMatchObject({ reason: 'OUTCOME_UNKNOWN' });
});

test('the default stream has consumers too; unknown streams and odd names are refused', async () => {
  const world = new World();
  const member = await world.join(1, '');
  expect(await member.assigned(undefined, signal)).toEqual([{ partition: 0, epoch: 1, nextOffset: 0 }]);
  await expect(world.join(1, 'other')).rejects.toMatchObject({ reason: 'STREAM_NOT_FOUND' });
  const odd = world.desks[0]!.join('a b', 'orders', 1_000);
  await expect(odd).rejects.toMatchObject({ reason: 'CONSUMER_NAME_INVALID' });
  world.leader = '';
  await expect(world.join(0)).rejects.toMatchObject({ reason: 'NO_LEADER' });
});

test("a member's claim is remembered even if it leaves at once, so that its epoch is not reused", () => {
  const sharing = new PartitionAssignor([1, 1], 0, 6_000);
  const of = { consumer: 'billing', stream: 'orders', createdAt: 1, member: 'first', holds: [], gaveBack: [] };
  const { claims } = sharing.handleHeartbeat({ ...of, round: 1, leaves: false }, 1);
  expect(claims.map(({ epoch }) => epoch)).toEqual([2, 2]);
  sharing.handleHeartbeat({ ...of, round: 2, leaves: true }, 2);
  expect(sharing.isIdle).toBe(false);
  const next = sharing.handleHeartbeat({ ...of, member: 'second', round: 1, leaves: false }, 3);
  expect(next.claims.map(({ epoch }) => epoch)).toEqual([3, 3]);
  sharing.resolveClaims(claims, true);
  sharing.resolveClaims(next.claims, true);
  sharing.handleHeartbeat({ ...of, member: 'second', round: 2, leaves: true }, 4);
  expect(sharing.isIdle).toBe(true);
});

test('a consumer is reset and deleted through a follower, but not while it has members', async () => {
  const world = new World();
  const change = (to: ConsumerChange['to']) =>
    world.finish(world.desks[1]!.change({ consumer: 'billing', stream: 'orders', to }, 2_000));
  await expect(change('delete')).rejects.toMatchObject({ code: 'NOT_FOUND', reason: 'CONSUMER_NOT_FOUND' });
  const member = await world.join(0);
  member.done(0, 7);
  member.done(1, 9);
  await expect(change('delete')).rejects.toMatchObject({ code: 'FAILED_PRECONDITION', reason: 'CONSUMER_ACTIVE' });
  await world.finish(member.leave());
  // A member that joins during the reset begins at the new position.
  const reset = world.desks[0]!.change(
    { consumer: 'billing', stream: 'orders', to: [{ partition: 1, nextOffset: 3 }] },
    2_000,
  );
  const next = await world.join(0);
  await reset;
  expect((await next.assigned(undefined, signal)).map(({ nextOffset }) => nextOffset)).toEqual([7, 3, 0, 0, 0]);
  await world.finish(next.leave());
  await change([{ partition: 0, nextOffset: 20 }]);
  expect(world.offsets()).toEqual([20, 3, 0, 0, 0]);
  await change('delete');
  expect(world.offsets()).toEqual([]);
  expect(await world.shares(await world.join(1))).toEqual([[0, 1, 2, 3, 4]]);
  expect(world.offsets()).toEqual([0, 0, 0, 0, 0]);
});

test('a member that was cut off does not undo a reset when it comes back', async () => {
  const world = new World();
  const member = await world.join(1);
  world.cut.add('b');
  member.done(0, 50);
  await world.pass(8);
  await world.finish(
    world.desks[0]!.change({ consumer: 'billing', stream: 'orders', to: [{ partition: 0, nextOffset: 3 }] }, 2_000),
  );
  world.cut.clear();
  await world.pass(3);
  expect(world.offsets()[0]).toBe(3);
  expect((await member.assigned(undefined, signal))[0]).toMatchObject({ partition: 0, nextOffset: 3 });
});

test('the consumers of one stream leave positions for other streams, even if they join at the same time', async () => {
  const world = new World();
  world.system({ kind: 'create_stream', name: 'wide', partitions: 1000 });
  const joins = Array.from({ length: 52 }, (_, i) => world.desks[0]!.join(`c${i}`, 'wide', 2_000));
  const refused = (await world.finish(Promise.allSettled(joins))).filter(({ status }) => status === 'rejected');
  expect(refused).toMatchObject(Array(2).fill({ reason: { reason: 'TOO_MANY_CONSUMERS' } }));
  expect(await world.shares(await world.join(0))).toEqual([[0, 1, 2, 3, 4]]);
});

test('a heartbeat that arrives after its member has left does not move the position back', () => {
  const assignor = new PartitionAssignor([2], 0, 1_000);
  const report = (round: number, nextOffset: number, leaves: boolean) => {
    const gaveBack = [{ partition: 0, epoch: 2, nextOffset }];
    const heartbeat = { consumer: 'c', stream: '', createdAt: 0, member: 'm', round, holds: [], gaveBack, leaves };
    return assignor.handleHeartbeat(heartbeat, 0).done.map((position) => position.nextOffset);
  };
  expect([report(8, 265, true), report(8, 265, true), report(7, 245, false)]).toEqual([[265], [265], []]);
});

describe('the filter of a consumer', () => {
  const of = (...eventTypes: string[]): ConsumerFilter => eventsFilter({ eventTypes, accounts: [], ledgers: [] });
  const [POSTED, REVERSED] = [of('transfer.posted'), of('transfer.reversed')];
  const MISMATCH = { reason: 'CONSUMER_FILTER_MISMATCH', code: 'FAILED_PRECONDITION' };
  const start = (world: World, at: number, filter?: ConsumerFilter) =>
    world.desks[at]!.join('mailer', '', 2_000, filter);
  const join = (world: World, at: number, filter?: ConsumerFilter) => world.finish(start(world, at, filter));
  const stored = (world: World) => world.ledger.state.reader.catalog.consumer('mailer', '');

  test('is that of its first member, also after the member has left and under a new leader', async () => {
    const world = new World();
    await world.finish((await join(world, 0, of('b', 'a'))).leave());
    [world.leader, world.term] = ['b', 2];
    for (const other of [of('a'), of('a', 'b', 'c'), of(), ALL_RECORDS])
      for (const at of [0, 1]) await expect(join(world, at, other)).rejects.toMatchObject(MISMATCH);
    expect(await world.shares(await join(world, 0, of('a', 'b', 'a')))).toEqual([[0]]);
  });

  test('is that of only one of two members that join at once', async () => {
    const world = new World();
    const joined = await world.finish(Promise.allSettled([start(world, 0, POSTED), start(world, 1, REVERSED)]));
    expect(joined).toMatchObject([{ status: 'fulfilled' }, { reason: MISMATCH }]);
    expect(stored(world)?.filter).toEqual(POSTED);
  });

  test('ends the old members when it is replaced, and their later progress is not stored', async () => {
    const world = new World();
    const old = await join(world, 1, POSTED);
    old.done(0, 5);
    await world.pass(2);
    const settings = { filter: REVERSED, isAdoption: false, replacesMaxAge: false, maxAgeMs: undefined };
    world.system({ kind: 'update_consumer', consumer: 'mailer', stream: '', ...settings });
    old.done(0, 9);
    const next = await join(world, 0, REVERSED);
    await world.pass(2);
    await expect(old.assigned(await old.assigned(undefined, signal), signal)).rejects.toMatchObject(MISMATCH);
    expect(await next.assigned(undefined, signal)).toMatchObject([{ partition: 0, nextOffset: 5 }]);
  });

  test('is that of the present members under rules version 9, and is stored after the switch', async () => {
    const world = new World(9);
    await world.finish((await join(world, 0, REVERSED)).leave());
    // A member on a node of the previous release reports no filter.
    await join(world, 1);
    await join(world, 1, POSTED);
    await expect(join(world, 0, REVERSED)).rejects.toThrow(/stop the other members first/);
    [world.leader, world.term] = ['b', 2];
    await expect(join(world, 0, REVERSED)).rejects.toMatchObject(MISMATCH);
    expect(stored(world)?.filter).toBeUndefined();
    world.ledger.state.switchRules(10);
    await expect(join(world, 1, REVERSED)).rejects.toMatchObject(MISMATCH);
    await world.pass(2);
    expect(stored(world)?.filter).toEqual(POSTED);
  });
});

test('the members of all nodes that answer are listed', async () => {
  const world = new World();
  await world.join(0);
  const second = await world.join(1);
  await world.pass(3);
  const listed = () => world.finish(world.desks[0]!.allMembers());
  expect(await listed()).toMatchObject([
    { consumer: 'billing', stream: 'orders', nodeId: 'a', partitions: [0, 1, 2] },
    { nodeId: 'b', partitions: [3, 4] },
  ]);
  world.cut.add('b');
  expect(await listed()).toMatchObject([{ nodeId: 'a' }]);
  await world.finish(second.leave());
  expect(world.desks[1]!.localMembers()).toEqual([]);
});
