/** `cluster.v1.Cluster`: the service for operators. */
import { type handleUnaryCall, type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type Cluster } from '../../service/backend';
import {
  type ListPartitionsResponse,
  type MembersResponse,
  type SqlRequest,
  type SqlResponse,
  type StatusRequest,
  type StatusResponse,
  type GroupStatus,
} from '../../proto/cluster-v1';
import { type Int64 } from '../../proto/log-v1';
import {
  accessKeys,
  accessPolicy,
  createAccessKey,
  revokeAccessKey,
  setAccessPolicy,
} from '../../service/cluster/access-changes';
import { type CallContext } from '../../service/call-context';
import { checkNodeName, changeLeader, setPartitionReplicas, snapshotNow } from '../../service/cluster/cluster-changes';
import { type Access } from '../../security/access';
import { type Budget, withTimeout } from '../../service/deadline';
import { invalid } from '../../service/errors';
import { type GroupStatusView, type MemberView } from '../../group/node-port';
import { ON_ALL_NODES, REPLICAS } from '../../ledger/metadata/replication';
import { backupStream } from './backup-stream';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';

const DEFAULT_SQL_ROWS = 1_000;
const MAX_SQL_ROWS = 10_000;
const MAX_SQL_PARAMETERS = 1_000;

export function clusterService(api: GrpcApi): UntypedServiceImplementation {
  return { ...api.unaryMethods(clusterCalls(api)), Backup: backupStream(api), Sql: cancellableSqlHandler(api) };
}

function clusterCalls(api: GrpcApi): UnaryHandlers {
  const { node, admission } = api;
  const { cluster } = node;
  return {
    Status: (request, { access }) => status(api, request, access),
    Members: () => ({ members: cluster.members().map(memberToWire) }),
    TransferLeadership: async ({ node_name }, { budget }) => ({
      leader: await changeLeader(cluster, node_name, budget),
    }),
    AddMember: ({ node_name }, context) => changeMembers(cluster, 'addMember', node_name, context),
    RemoveMember: ({ node_name }, context) => changeMembers(cluster, 'removeMember', node_name, context),
    ListPartitions: () => listPartitions(api),
    SetPartitionReplicas: ({ replicas }, context) => setPartitionReplicas(node, replicas, context).then(() => ({})),
    TakeSnapshot: async (_request, { budget }) => ({ index: await snapshotNow(cluster, budget) }),
    CreateAccessKey: async ({ name }, context) => ({ key: await createAccessKey(node, name, context) }),
    async ListAccessKeys(_request, { budget }) {
      const keys = await accessKeys(node, budget);
      return {
        keys: keys.map(({ name, createdAt, createdBy }) => ({ name, created_at: createdAt, created_by: createdBy })),
      };
    },
    RevokeAccessKey: ({ name }, context) => revokeAccessKey(node, admission, name, context).then(() => ({})),
    GetPolicy: async (_request, { budget }) => ({ policy: await accessPolicy(node, budget) }),
    SetPolicy: ({ policy }, context) => setAccessPolicy(node, admission, policy, context).then(() => ({})),
  };
}

function status(api: GrpcApi, request: StatusRequest, access: Access): StatusResponse<Int64> {
  // Hashing reads the whole state and blocks the node meanwhile, so only admins may request it.
  if (request.state_hash) access.authorize('admin');
  const { info } = api.node.cluster;
  const view = api.node.cluster.status({ stateHash: request.state_hash, allGroups: true });
  return {
    cluster_id: info.clusterId,
    node_name: info.nodeName,
    node_id: info.nodeId,
    version: info.version,
    groups: view.groups.map(groupToWire),
    projection_lag_records: view.projectionLagRecords,
    projection: view.projection,
    archive: view.archive?.state ?? 'off',
    archive_lag_ms: view.archive?.lagMs ?? 0,
    disk_full: view.disk?.full ?? false,
    disk_free_bytes: view.disk?.freeBytes ?? 0,
    public_key: info.publicKey ?? Buffer.alloc(0),
  };
}

function groupToWire(view: GroupStatusView): GroupStatus<Int64> {
  return {
    group: view.group,
    role: view.role,
    term: view.term,
    leader: view.leader,
    first_index: view.firstIndex,
    last_index: view.lastIndex,
    commit_index: view.commitIndex,
    applied_index: view.appliedIndex,
    snapshot_index: view.snapshotIndex,
    next_offset: view.nextOffset,
    state_hash: view.stateHash ?? '',
    rules_version: view.rulesVersion,
    rules_known: view.rulesKnown,
  };
}

function listPartitions(api: GrpcApi): ListPartitionsResponse {
  const { partitions = [], isSpread = false } = api.node.cluster.status({ placement: true }).placement ?? {};
  return {
    partitions: partitions.map(({ partition, leader, nodes, isMoving }) => ({
      partition,
      leader,
      nodes: [...nodes],
      moving: isMoving,
    })),
    replicas: isSpread ? REPLICAS : ON_ALL_NODES,
  };
}

function memberToWire(view: MemberView): MembersResponse['members'][number] {
  return {
    name: view.name,
    node_id: view.nodeId,
    rpc_addr: view.rpcAddr,
    gossip_addr: view.gossipAddr,
    suffrage: view.suffrage,
    liveness: view.liveness,
    is_leader: view.isLeader,
  };
}

async function changeMembers(
  cluster: Cluster,
  change: 'addMember' | 'removeMember',
  name: string,
  { access, budget }: CallContext,
): Promise<object> {
  await access.confirm(budget.workMs);
  if (name === '') throw invalid('node_name', 'NODE_NAME_REQUIRED', 'A node name is required.');
  await withTimeout(cluster[change](checkNodeName(name), budget.workMs), budget.timeoutMs, 'write');
  return {};
}

const CALL_STATEMENT_PATTERN = /^\s*call\b/i;
const CALL_REFUSED_MESSAGE =
  'CALL statements are not allowed. To wait for a write, pass its consistency token with the query (ledger sql --token).';

function cancellableSqlHandler(api: GrpcApi): handleUnaryCall<SqlRequest, SqlResponse<Int64>> {
  return (call, callback) => {
    const cancelController = new AbortController();
    if (call.cancelled) cancelController.abort();
    call.once('cancelled', () => cancelController.abort());
    api.unary('Sql', (request: SqlRequest, { budget }) => sql(api, request, budget, cancelController.signal))(
      call,
      callback,
    );
  };
}

async function sql(
  api: GrpcApi,
  request: SqlRequest,
  budget: Budget,
  signal: AbortSignal,
): Promise<SqlResponse<Int64>> {
  const { statement, token } = request;
  const maxRows = request.max_rows === 0 ? DEFAULT_SQL_ROWS : request.max_rows;
  if (statement.trim() === '') throw invalid('statement', 'SQL_REFUSED', 'The SQL statement is empty.');
  if (CALL_STATEMENT_PATTERN.test(statement)) throw invalid('statement', 'SQL_REFUSED', CALL_REFUSED_MESSAGE);
  if (maxRows > MAX_SQL_ROWS) throw invalid('max_rows', 'SQL_REFUSED', `A result has at most ${MAX_SQL_ROWS} rows.`);
  if (request.parameters.length > MAX_SQL_PARAMETERS) {
    throw invalid('parameters', 'SQL_REFUSED', `A statement has at most ${MAX_SQL_PARAMETERS} parameters.`);
  }
  // A NUL would end the statement early in Postgres' protocol, which is a protocol violation.
  if (statement.includes('\0'))
    throw invalid('statement', 'SQL_REFUSED', 'A statement cannot contain a NUL character.');
  const parameters = request.parameters.map(({ is_null: isNull, text }) => (isNull ? null : text));
  const pendingRows = api.node.ledger.readRows({ sql: statement, parameters, maxRows, signal }, token, budget.workMs);
  const { columns, isTruncated, offset, offsets, rows } = await withTimeout(pendingRows, budget.timeoutMs, 'read');
  return {
    columns: [...columns],
    rows: rows.map((row) => ({ values: row.map((text) => ({ is_null: text === null, text: text ?? '' })) })),
    truncated: isTruncated,
    offset,
    offsets: [...offsets],
  };
}
