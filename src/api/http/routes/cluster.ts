/** `/api/v1/cluster` and `/api/v1/access`: cluster status, cluster operations, and the caller's permissions. */
import { z } from 'zod';
import { type MemberView } from '../../../group/member-views';
import { type GroupStatusView, type PartitionView } from '../../../group/status-views';
import { REPLICAS } from '../../../ledger/metadata/replication';
import { DIAGNOSTIC, MONITORING, needsOnAllObjects } from '../../../security/permissions/call-permissions';
import { accountObject, ACTIONS } from '../../../security/permissions/objects';
import { followAudit } from '../../../service/cluster/audit';
import { changeLeader, snapshotNow } from '../../../service/cluster/cluster-changes';
import { clusterProblems, HEALTH_CHECKS, healthWarnings } from '../../../service/cluster/health';
import * as field from '../fields';
import { optionalText } from '../query';
import { ok } from '../reply';
import { requestBody } from '../request-body';
import { route } from '../route';
import { Integer, Microseconds, namedSchema, Text, view } from '../schemas';

const MEMBER_VIEW = view<MemberView>()({
  name: [Text, (member) => member.name],
  node_id: [Text, (member) => member.nodeId],
  rpc_addr: [Text, (member) => member.rpcAddr],
  gossip_addr: [Text, (member) => member.gossipAddr],
  page_url: [Text.nullable().describe('URL of its console; null if unknown.'), (member) => member.pageUrl ?? null],
  zone: [Text.optional().describe('Its --zone, if it has one and that is known.'), (member) => member.zone],
  suffrage: [z.enum(['voter', 'learner', 'none']), (member) => member.suffrage],
  liveness: [z.enum(['alive', 'suspect', 'failed', 'left', 'unknown']), (member) => member.liveness],
  is_leader: [z.boolean(), (member) => member.isLeader],
});

const NewestSnapshotSchema = z
  .object({ bytes: Integer, time: Microseconds })
  .describe('Size of the newest snapshot, and the time of the last entry in it.');

const GROUP_VIEW = view<GroupStatusView>()({
  group: [Integer, (group) => group.group],
  role: [Text, (group) => group.role],
  term: [Integer, (group) => group.term],
  leader: [Text.nullable(), ({ leader }) => (leader === '' ? null : leader)],
  first_index: [Integer, (group) => group.firstIndex],
  last_index: [Integer, (group) => group.lastIndex],
  commit_index: [Integer, (group) => group.commitIndex],
  applied_index: [Integer, (group) => group.appliedIndex],
  snapshot_index: [Integer, (group) => group.snapshotIndex],
  snapshot: [NewestSnapshotSchema.nullable(), (group) => group.snapshot ?? null],
  next_offset: [Integer, (group) => group.nextOffset],
  rules_version: [Integer, (group) => group.rulesVersion],
  rules_known: [Integer, (group) => group.rulesKnown],
  max_rules_version: [Integer.nullable(), (group) => group.maxRulesVersion ?? null],
});

const PARTITION_VIEW = view<PartitionView>()({
  partition: [Integer, ({ partition }) => partition],
  leader: [Text.nullable(), ({ leader }) => (leader === '' ? null : leader)],
  nodes: [z.array(Text), ({ nodes }) => [...nodes]],
  moving: [z.boolean().describe('Whether nodes are being added, promoted or removed.'), ({ isMoving }) => isMoving],
});

const SecondsSchema = z.number().meta({ type: ['number', 'integer'] as never });
const WriteLatencySchema = z
  .object({ bounds: z.array(SecondsSchema), counts: z.array(Integer), sum: SecondsSchema })
  .describe('Latency histogram of requests with transfers. Counts are per bucket; the last is above all bounds.');

export const ClusterSchema = namedSchema(
  'Cluster',
  z.object({
    cluster_id: Text,
    node: z.object({ name: Text, id: Text, version: Text, public_key: Text.nullable() }),
    leader: Text.nullable(),
    members: z.array(z.object(MEMBER_VIEW.shape)),
    groups: z.array(z.object(GROUP_VIEW.shape)),
    ledger_partitions: Integer.describe('The partitions of the ledger are the first groups.'),
    partitions: z
      .array(z.object(PARTITION_VIEW.shape))
      .describe('All partitions of the ledger, also those on other nodes.'),
    partition_replicas: Integer.nullable().describe('Nodes that hold each partition other than 0; null for all.'),
    projection: z.object({ state: Text, lag_records: Integer }),
    archive: z.object({ state: Text, lag_ms: Integer }),
    write_seconds: WriteLatencySchema.optional(),
    disk: z.object({ full: z.boolean(), free_bytes: Integer }).optional(),
  }),
);

const ProblemSchema = z.object({
  check: Text.describe(`One of ${HEALTH_CHECKS.join(', ')}.`),
  cause: Text.describe('A stable name for programs, such as `disk_full`.'),
  node: Text.describe('The affected node; empty if the problem does not belong to one node.'),
  message: Text,
  advice: Text,
});
export const HealthSchema = namedSchema(
  'ClusterHealth',
  z.object({
    healthy: z.boolean(),
    problems: z.array(ProblemSchema),
    warnings: z.array(ProblemSchema).optional().describe('Risks that leave the cluster healthy, such as `one_voter`.'),
    audit_passed_at: Microseconds.optional().describe('When the last audit that passed on this node began.'),
  }),
);

const AuditDifferenceSchema = z.object({
  cause: Text.describe('A stable name for programs, such as `ledger_unbalanced`.'),
  ledger: Text.describe('Empty if the difference concerns no single ledger.'),
  partitions: z.array(Integer),
  amount: Text.describe('A decimal; empty if the difference has no amount.'),
  requests: z.array(Text).describe('The ids of up to ten requests that are involved, as far as they are known.'),
  message: Text,
  advice: Text,
});
const AuditSchema = namedSchema(
  'Audit',
  z.object({
    run: Integer.describe('Repeat the call with this number until `done` is true.'),
    done: z.boolean(),
    step: Text.describe('What is being checked.'),
    percent: Integer.describe('How much of the step is done.'),
    differences: z.array(AuditDifferenceSchema),
    unchecked: z.array(Text).describe('What could not be checked, and why.'),
  }),
);
const auditRunField = field.wholeNumber.default(0).describe('The `run` of the previous response; omit it to begin.');

export const AccessSchema = namedSchema(
  'Access',
  z.object({
    subject: Text.describe('Identity of the caller; empty without credentials.'),
    everywhere: z.array(z.enum(ACTIONS)).describe('The actions that the caller may perform on all objects.'),
    somewhere: z.array(z.enum(ACTIONS)).describe('The actions that the caller may perform on at least some objects.'),
    transfer: z.boolean().optional().describe('Whether the caller may make the payment that the parameters describe.'),
  }),
);

const newLeaderField = field.text().default('').describe('Name of the new leader. If omitted, the leader chooses one.');
const SnapshotSchema = namedSchema(
  'Snapshot',
  z.object({ index: Integer.describe('Index of the last entry in the snapshot.') }),
);

export const CLUSTER_ROUTES = [
  route('GET /api/v1/cluster', {
    id: 'getCluster',
    summary: 'Get the members and the state of the cluster',
    permission: DIAGNOSTIC,
    responses: { 200: ['The cluster as this node sees it.', ClusterSchema] },
    handle(_, { node: { cluster, ledger } }) {
      const { clusterId, nodeName, nodeId, version, publicKey } = cluster.info;
      const { groups, projection, projectionLagRecords, archive, disk, placement } = cluster.status({
        allGroups: true,
        placement: true,
      });
      const times = ledger.writeTimes;
      return ok({
        cluster_id: clusterId,
        node: { name: nodeName, id: nodeId, version, public_key: publicKey?.toString('base64') ?? null },
        leader: cluster.leaderName() ?? null,
        members: cluster.members().map(MEMBER_VIEW.json),
        groups: groups.map(GROUP_VIEW.json),
        ledger_partitions: ledger.partitionCount,
        partitions: placement?.partitions.map(PARTITION_VIEW.json) ?? [],
        partition_replicas: placement?.isSpread ? REPLICAS : null,
        projection: { state: projection, lag_records: projectionLagRecords },
        archive: { state: archive?.state ?? 'off', lag_ms: archive?.lagMs ?? 0 },
        write_seconds: times && { bounds: times.bounds, counts: [...times.counts], sum: times.sum },
        disk: disk && { full: disk.full, free_bytes: disk.freeBytes },
      });
    },
  }),
  route('GET /api/v1/cluster/health', {
    id: 'getClusterHealth',
    summary: 'Check all nodes, and list the problems with advice',
    permission: DIAGNOSTIC,
    responses: { 200: ['The result of the checks, also if there are problems.', HealthSchema] },
    async handle(context, { node }) {
      const problems = await clusterProblems(node, context);
      return ok({
        healthy: problems.length === 0,
        problems,
        warnings: healthWarnings(node.cluster.members()),
        audit_passed_at: node.cluster.auditor?.passedAt,
      });
    },
  }),
  route('POST /api/v1/cluster/audits', {
    id: 'audit',
    summary: 'Begin or follow a full audit of the books on this node',
    permission: needsOnAllObjects('admin'),
    body: requestBody('AuditRequest', { run: auditRunField }, { example: {} }),
    responses: { 200: ['The state of the audit. It has passed if it is done and both lists are empty.', AuditSchema] },
    handle: async ({ body, budget }, { node }) => ok(await followAudit(node.cluster, body.run, budget)),
  }),
  route('POST /api/v1/cluster/leader', {
    id: 'transferLeadership',
    summary: 'Transfer leadership to another node',
    permission: needsOnAllObjects('admin'),
    body: requestBody('LeaderRequest', { node: newLeaderField }, { example: { node: 'node-2' } }),
    responses: {
      200: ['The new leader.', namedSchema('Leader', z.object({ leader: Text }))],
      422: 'That node cannot lead.',
    },
    handle: async ({ body, budget }, { node }) => ok({ leader: await changeLeader(node.cluster, body.node, budget) }),
  }),
  route('POST /api/v1/cluster/snapshots', {
    id: 'takeSnapshot',
    summary: 'Take a snapshot on this node now',
    permission: needsOnAllObjects('admin'),
    body: requestBody('SnapshotRequest', {}, { example: {} }),
    responses: { 201: ['The newest snapshot.', SnapshotSchema] },
    // This call has no timeout, because a snapshot of a large state takes longer than the usual timeout. The caller can
    // always disconnect.
    handle: async ({ budget }, { node }) =>
      ok({ index: await snapshotNow(node.cluster, { ...budget, graceMs: Infinity }) }, 201),
  }),
  route('GET /api/v1/access', {
    id: 'getAccess',
    summary: 'Get the identity and the global permissions of the caller',
    permission: MONITORING,
    query: {
      ledger: optionalText('With `from` and `to`: also check whether the caller may make a payment in this ledger.'),
      from: optionalText('The paying account of the payment to check.'),
      to: optionalText('The receiving account of the payment to check.'),
    },
    responses: {
      200: ['Permissions on individual objects are omitted, because there may be very many.', AccessSchema],
    },
    handle({ access: { caller, grants }, query }) {
      const [ledger, from, to] = [query.get('ledger'), query.get('from'), query.get('to')];
      const actionsAllowedEverywhere = ACTIONS.filter((action) => grants.allowsAll(action));
      const actionsAllowedSomewhere = ACTIONS.filter((action) => grants.allowsAny(action));
      if (!ledger || !from || !to)
        return ok({
          subject: caller.subject,
          everywhere: actionsAllowedEverywhere,
          somewhere: actionsAllowedSomewhere,
        });
      const mayTransfer =
        grants.allows('transfer', accountObject('debit', ledger, from)) &&
        grants.allows('transfer', accountObject('credit', ledger, to));
      return ok({
        subject: caller.subject,
        everywhere: actionsAllowedEverywhere,
        somewhere: actionsAllowedSomewhere,
        transfer: mayTransfer,
      });
    },
  }),
];
