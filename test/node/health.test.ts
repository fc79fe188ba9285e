import { WebhookState } from '../../src/ledger/metadata/webhook-table';
import { ConsumerWatch } from '../../src/node/consumer-watch';
import { combineReports, type MemberAnswer } from '../../src/node/health/combine-reports';
import { checkMeasuring, checkWaitingRecords } from '../../src/node/health/consumer-checks';
import { groupsText } from '../../src/node/health/finding';
import { checkReplicas } from '../../src/node/health/replica-checks';
import { checkArchive, checkCertificates, checkMemory, checkProjection } from '../../src/node/health/resource-checks';
import { StallClock } from '../../src/node/stall-clock';
import { STANDBY_REASON } from '../../src/projection/source';
import { firstSafeOffset } from '../../src/raft/replica/unread-log';
import { clusterProblems } from '../../src/service/cluster/health';
import { budgetOf } from '../../src/service/deadline';
import { configurationOf, leaderStatus } from './membership/members';

const DAY = 86_400_000;
const NODES = ['a', 'b', 'c'];
const causes = (found: Iterable<{ cause: string }>) => [...found].map(({ cause }) => cause).join(' ');
const memory = (use: object) => checkMemory([{ kind: 'container', level: 'enough', used: 80, limit: 100, ...use }]);
const certificate = (expiresAt: number) => checkCertificates([{ file: 'node.crt', expiresAt }], DAY);

/** Checks a leader of two partitions, whose second one has these changes of its status and of one peer. */
function replicas(status: object, peer: object = {}, rounds: object = {}) {
  const healthy = leaderStatus(configurationOf([1, 2, 3]), [2, 3]);
  const changed = { ...healthy, peers: [{ ...healthy.peers[0], ...peer }], ...status };
  const machine = { reader: { rounds: { status: () => rounds } } };
  return checkReplicas(
    [healthy, changed].map((one, id): any => ({ id, quarantine: {}, machine, replica: { status: () => one } })),
    2,
  );
}

function waiting(ageMs: number, maxAgeMs?: number, webhookState?: WebhookState) {
  const consumer = webhookState === undefined ? 'billing' : 'webhook.shop';
  const positions: any = { consumer, stream: '', maxAgeMs };
  return checkWaitingRecords([{ positions, partition: 0, ageMs }], [{ name: 'shop', state: webhookState } as any]);
}

test.each([
  ['a follower that is a little behind', '', replicas({}, { lag: 10_000 })],
  ['a follower that is far behind', 'replica_behind', replicas({}, { lag: 10_001 })],
  ['a silent follower of an idle group', '', replicas({}, { lag: 0, recentActive: false })],
  ['a silent follower that lacks an entry', 'replica_behind', replicas({}, { lag: 1, recentActive: false })],
  ['a partition that has refused a delivery', 'delivery_refused', replicas({}, {}, { refusedDelivery: 3 })],
  ['a node that applies slowly', 'replica_behind', replicas({ commit: 20_000, applied: 1 })],
  ['a voter that has left the cluster', 'too_few_replicas', replicas({ configuration: configurationOf([1, 2, 4]) })],
  ['a record that has waited five minutes', '', waiting(300_000)],
  ['a record that has waited longer', 'consumer_behind', waiting(300_001)],
  ['a nightly job', '', waiting(DAY, 1.1 * DAY)],
  ['a nightly job that has missed a night', 'consumer_behind', waiting(2 * DAY, 1.1 * DAY)],
  ['a consumer without a threshold', '', waiting(100 * DAY, 0)],
  ['a webhook that does not advance', 'webhook_behind', waiting(DAY, undefined, WebhookState.ACTIVE)],
  ['a paused webhook', '', waiting(DAY, undefined, WebhookState.PAUSED)],
  ['enough memory', '', memory({})],
  ['a nearly full container', 'memory_low', memory({ level: 'low' })],
  ['a nearly full heap', 'heap_low', memory({ kind: 'heap', level: 'low' })],
  ['a full heap', 'memory_full', memory({ kind: 'heap', level: 'full' })],
  ['a certificate with a month left', '', certificate(30 * DAY)],
  ['a certificate with a week left', 'certificate_expires', certificate(8 * DAY)],
  ['an old certificate', 'certificate_expired', certificate(0)],
  ['a standby projection', '', checkProjection(`paused: ${STANDBY_REASON}`, 5, 0)],
  [
    'a standby projection whose writer hangs',
    'projection_stalled',
    checkProjection(`paused: ${STANDBY_REASON}`, 5, 60_000),
  ],
  ['a late projection', 'projection_behind', checkProjection('running', 200_000, 0)],
  ['an hourly archive', '', checkArchive({ state: 'running', lagMs: 600_000 }, 3_600_000)],
  ['a late archive', 'archive_behind', checkArchive({ state: 'running', lagMs: 600_000 }, 30_000)],
])('%s is reported as "%s"', (_name, expected, found) => expect(causes(found)).toBe(expected));

test.each([
  ['all follow a leader', 'a a a', ''],
  ['the followers name a dead leader', 'down a a', 'no_leader node_down'],
  ['the leader has lost its majority', 'a down down', 'no_leader node_down node_down'],
  ['a starting node leads', 'unchecked a a', 'node_unchecked'],
  ['no replica answers', 'down down down', 'no_leader node_down node_down node_down'],
])('the quorum is judged correctly when %s', (_name, leaders, expected) => {
  const answers = leaders.split(' ').map((leader, i): MemberAnswer => {
    const report =
      leader === 'down' || leader === 'unchecked'
        ? leader
        : { problems: [], groups: [{ group: 1, leader, voters: NODES }] };
    return { nodeId: NODES[i]!, name: NODES[i]!, report };
  });
  expect(causes(combineReports(answers, new Map([[1, NODES]]), 2))).toBe(expected);
});

test('a reader is stalled only while records wait and it does not advance', () => {
  const clock = new StallClock();
  const stalledAt = (now: number, position: number, lag: number) => {
    clock.sample(position, lag, now);
    return clock.stalledMs;
  };
  expect([stalledAt(0, 1, 0), stalledAt(50, 1, 2), stalledAt(80, 1, 3), stalledAt(90, 2, 3)]).toEqual([0, 0, 30, 0]);
});

test('a disk error while reading a waiting record is a finding, and does not make health fail', async () => {
  const positions = { consumer: 'billing', stream: '', offsets: [0], epochs: [1] };
  const ledger = { reader: { catalog: { consumers: () => [positions], consumer: () => positions } } };
  const streams = { group: () => ({ readRecords: () => Promise.reject(new Error('EIO')) }) };
  const watch = new ConsumerWatch({ ledger, streams } as any);
  await watch.measure([
    { id: 0, replica: { isLeader: true }, records: { firstOffset: 0 }, machine: { nextOffset: 1 } } as any,
  ]);
  expect([...checkMeasuring(watch.failure)]).toMatchObject([{ message: expect.stringContaining('EIO') }]);
});

test("a tenant does not learn the names of another tenant's consumers", async () => {
  const problem = { check: 'consumers', cause: 'records_lost', node: '', message: 'secret', advice: 'secret' };
  const context: any = { access: { grants: { allowsAll: () => false } }, budget: budgetOf(Infinity, 5_000) };
  const problems = await clusterProblems({ cluster: { health: async () => [problem, problem] } } as any, context);
  expect([problems.length, JSON.stringify(problems)]).toEqual([1, expect.not.stringContaining('secret')]);
});

test.each([
  ['', 'no_leader vote_withheld node_down'],
  ['a', 'node_down'],
])('with the leader "%s", a node that has lost entries is reported as "%s"', (leader, expected) => {
  const answers = NODES.map((name): MemberAnswer => {
    const groups = [{ group: 0, leader, voters: NODES, mayHaveLost: name === 'c' }];
    return { nodeId: name, name, report: name === 'b' ? 'down' : { problems: [], groups } };
  });
  const problems = combineReports(answers, new Map([[0, NODES]]), 1);
  expect(causes(problems)).toBe(expected);
  if (leader === '') expect(problems[1]).toMatchObject({ node: 'c', advice: expect.stringContaining('Start b,') });
});

test.each([
  [groupsText([1, 65_536, 65_537], 2), 'partition 1 of the ledger and partitions 0, 1 of the stream "orders"'],
  ['offset 5 of group 65537 is lost', 'offset 5 of partition 1 of the stream "orders" is lost'],
  ['groups/65536/log is damaged.', 'groups/65536/log is damaged. That is in partition 0 of the stream "orders".'],
  [groupsText([70_000], 1), 'group 70000 of the streams'],
])('only an admin reads "%s" as "%s"', async (message, named) => {
  const group = (id: number) => (id >> 1 === 32_768 ? { stream: 'orders', partition: id - 65_536 } : undefined);
  const problem = { check: 'replicas', cause: 'any', node: '', message, advice: '' };
  const node: any = { cluster: { health: async () => [problem] }, ledger: { reader: { catalog: { group } } } };
  const seenBy = async (isAdmin: boolean) => {
    const context: any = { access: { grants: { allowsAll: () => isAdmin } }, budget: budgetOf(Infinity, 5_000) };
    return (await clusterProblems(node, context))[0]!.message;
  };
  expect([await seenBy(true), await seenBy(false)]).toEqual([named, message]);
});

test.each([
  ['no limit', {}, 0],
  ['an age that one segment has passed', { ageMs: 35 }, 10],
  ['an age that all have passed', { ageMs: 1 }, 30],
  ['a size that is not reached', { bytes: 201 }, 0],
  ['the same size with the open segment', { bytes: 201, countsOpenSegment: true }, 10],
  ['a size that one more segment exceeds four times', { bytes: 25 }, 30],
])('with %s, the log is safe from retention after the right offset', (_name, limits, offset) => {
  const segments = [0, 10, 20, 30].map((firstOffset) => ({ firstOffset, lastTime: firstOffset * 1_000, bytes: 100 }));
  const none = { ageMs: undefined, bytes: undefined, countsOpenSegment: false };
  expect(firstSafeOffset(segments, { ...none, ...limits }, 40_000)).toBe(offset);
});
