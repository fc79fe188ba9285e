import { Cluster } from './cluster';
import { configuration, id } from './memory-log';
import { Solo } from './solo';

/** Returns the leader of three voters and of the learner 4. A heartbeat is due every two ticks. */
function leader(): Solo {
  const solo = new Solo([1, 2, 3], {
    snapshotMeta: { index: 0, term: 0, configuration: configuration([1, 2, 3], [4]) },
    maxInflightMessages: 100,
    waitsToAnnounce: true,
  });
  solo.lead();
  solo.hearAccept(4, solo.log.lastIndex);
  solo.forget();
  return solo;
}

function writeInEveryTick(solo: Solo, ticks: number): void {
  for (let i = 0; i < ticks; i++) {
    solo.propose('x'.repeat(5_000));
    solo.tick();
  }
}

function read(solo: Solo): void {
  solo.core.readIndex(7);
  solo.turn();
}

const recipients = (solo: Solo): string[] => solo.sent('heartbeat').map(({ to }) => to);

test('appends replace heartbeats, which resume one interval after the last append', () => {
  const solo = leader();
  writeInEveryTick(solo, 6);
  expect(recipients(solo)).toEqual([]);
  solo.tick();
  expect(recipients(solo)).toEqual([2, 3, 4].map(id));
});

test("a leader that keeps writing stays in office while its followers' disks hang", () => {
  const solo = leader();
  for (let tick = 0; tick < 40; tick++) {
    writeInEveryTick(solo, 1);
    for (const { to, term, context } of solo.sent('heartbeat'))
      solo.hear(Number.parseInt(to, 16), 'heartbeatResp', { term, context });
  }
  expect(solo.core.status().role).toBe('leader');
});

test('the lost heartbeats of a read are repeated although appends keep coming', () => {
  const solo = leader();
  read(solo);
  const [lost] = solo.sent('heartbeat');
  writeInEveryTick(solo, 2);
  expect(solo.sent('heartbeat')).toContainEqual(lost);
});

test('a read asks a majority, and the other voters once that has been silent for a tick', () => {
  const solo = leader();
  read(solo);
  expect(recipients(solo)).toEqual([id(2)]);
  solo.tick();
  expect(recipients(solo)).toEqual([id(3)]);
  solo.hear(3, 'heartbeatResp', { term: 1, context: 1 });
  expect(solo.readies.at(-1)?.readStates).toHaveLength(1);
  solo.hear(2, 'heartbeatResp', { term: 1, context: 1 });
  read(solo);
  expect(recipients(solo)).toEqual([id(3)]);
});

test('a read does not begin with a voter whose connection was lost', () => {
  const solo = leader();
  solo.core.unreachable(id(2));
  read(solo);
  expect(recipients(solo)).toEqual([id(3)]);
});

test('a read asks a majority of both halves of a joint configuration', () => {
  const servers = configuration([1, 2, 3], [4, 5]);
  const solo = new Solo([1, 2, 3], { snapshotMeta: { index: 0, term: 0, configuration: servers } });
  solo.lead();
  for (const learner of [4, 5]) solo.hearAccept(learner, solo.log.lastIndex);
  expect(solo.core.proposeConfiguration({ type: 'setVoters', voters: [1, 4, 5].map(id) })).toHaveProperty('index');
  solo.sync();
  solo.forget();
  read(solo);
  const asked = recipients(solo);
  for (const peer of asked) solo.hear(Number.parseInt(peer, 16), 'heartbeatResp', { term: 1, context: 1 });
  expect(solo.readies.flatMap(({ readStates }) => readStates)).toHaveLength(1);
});

test('reads do not delay the regular heartbeats of a learner', () => {
  const solo = leader();
  solo.tick();
  read(solo);
  expect(recipients(solo)).toEqual([id(2)]);
  solo.tick();
  expect(recipients(solo)).toContain(id(4));
});

test.each([3, 4])('node %i gets the commit index that it lacks when it reads, and not before', (reader) => {
  const solo = leader();
  solo.propose('a');
  solo.sync();
  for (const peer of [2, 3, 4]) solo.hearAccept(peer, solo.log.lastIndex);
  read(solo);
  expect(recipients(solo)).toEqual([id(2)]);
  solo.hear(reader, 'readIndex', { term: 1, context: 8 });
  const commit = solo.log.lastIndex;
  expect(solo.sent('heartbeat')).toContainEqual(expect.objectContaining({ to: id(reader), commit }));
});

test('a commit is announced without a response, and a heartbeat recovers an acknowledgement that was lost', () => {
  const cluster = new Cluster(3);
  cluster.makeLeader(1);
  cluster.converge();
  const lag = (): number | undefined => cluster.status(1).peers.find((peer) => peer.id === id(3))?.lag;
  cluster.sent.length = 0;
  cluster.passes = ({ type, from }) => type !== 'heartbeatResp' && from !== id(3);
  cluster.propose(1, 'a');
  cluster.runUntil(() => cluster.applied.get(id(3))?.length === 1, 'the commit is announced');
  cluster.run(2);
  const responses = cluster.sent.filter(({ type, from }) => type === 'appendResp' && from === id(3));
  expect([responses.length, lag()]).toEqual([1, 1]);
  cluster.passes = () => true;
  cluster.runUntil(() => lag() === 0, 'the leader knows that the entry has arrived');
});
