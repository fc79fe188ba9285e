/** `cluster.v1.Cluster`: the service for operators. */
import { type handleUnaryCall, type UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  type ListAccessKeysResponse,
  type ListPartitionsResponse,
  type MembersResponse,
  type SetPartitionReplicasRequest,
  type SqlRequest,
  type SqlResponse,
  type StatusRequest,
  type StatusResponse,
  type TakeSnapshotResponse,
  type TransferLeadershipResponse,
  type AddMemberRequest,
  type CreateAccessKeyRequest,
  type GroupStatus,
  type RemoveMemberRequest,
  type RevokeAccessKeyRequest,
  type SetPolicyRequest,
  type TransferLeadershipRequest,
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
import { type GrpcApi } from './grpc-api';

const DEFAULT_SQL_ROWS = 1_000;
const MAX_SQL_ROWS = 10_000;
const MAX_SQL_PARAMETERS = 1_000;

export function clusterService(api: GrpcApi): UntypedServiceImplementation {
  return {
    Status: api.unary('Status', (request: StatusRequest, { access }) => status(api, request, access)),
    Members: api.unary('Members', (): MembersResponse => ({ members: api.node.cluster.members().map(memberOut) })),
    TransferLeadership: api.unary(
      'TransferLeadership',
      async (request: TransferLeadershipRequest, { budget }): Promise<TransferLeadershipResponse> => ({
        leader: await changeLeader(api.node.cluster, request.node_name, budget),
      }),
    ),
    AddMember: api.unary('AddMember', (request: AddMemberRequest, context) => addMember(api, request, context)),
    RemoveMember: api.unary('RemoveMember', (request: RemoveMemberRequest, context) =>
      removeMember(api, request, context),
    ),
    ListPartitions: api.unary('ListPartitions', () => listPartitions(api)),
    SetPartitionReplicas: api.unary(
      'SetPartitionReplicas',
      async ({ replicas }: SetPartitionReplicasRequest, context) => {
        await setPartitionReplicas(api.node, replicas, context);
        return {};
      },
    ),
    TakeSnapshot: api.unary(
      'TakeSnapshot',
      async (_request: object, { budget }): Promise<TakeSnapshotResponse<Int64>> => ({
        index: await snapshotNow(api.node.cluster, budget),
      }),
    ),
    Backup: backupStream(api),
    CreateAccessKey: api.unary('CreateAccessKey', async ({ name }: CreateAccessKeyRequest, context) => ({
      key: await createAccessKey(api.node, name, context),
    })),
    ListAccessKeys: api.unary('ListAccessKeys', (_request: object, { budget }) => listAccessKeys(api, budget)),
    RevokeAccessKey: api.unary('RevokeAccessKey', async ({ name }: RevokeAccessKeyRequest, context) => {
      await revokeAccessKey(api.node, api.admission, name, context);
      return {};
    }),
    GetPolicy: api.unary('GetPolicy', async (_request: object, { budget }) => ({
      policy: await accessPolicy(api.node, budget),
    })),
    SetPolicy: api.unary('SetPolicy', async ({ policy }: SetPolicyRequest, context) => {
      await setAccessPolicy(api.node, api.admission, policy, context);
      return {};
    }),
    Sql: cancellableSql(api),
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
    groups: view.groups.map(groupOut),
    projection_lag_records: view.projectionLagRecords,
    projection: view.projection,
    archive: view.archive?.state ?? 'off',
    archive_lag_ms: view.archive?.lagMs ?? 0,
    disk_full: view.disk?.full ?? false,
    disk_free_bytes: view.disk?.freeBytes ?? 0,
    public_key: info.publicKey ?? Buffer.alloc(0),
  };
}

function groupOut(view: GroupStatusView): GroupStatus<Int64> {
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

function memberOut(view: MemberView): MembersResponse['members'][number] {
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

async function addMember(api: GrpcApi, request: AddMemberRequest, { access, budget }: CallContext): Promise<object> {
  await access.confirm(budget.workMs);
  await withTimeout(
    api.node.cluster.addMember(requireNodeName(request.node_name), budget.workMs),
    budget.timeoutMs,
    'write',
  );
  return {};
}

async function removeMember(
  api: GrpcApi,
  request: RemoveMemberRequest,
  { access, budget }: CallContext,
): Promise<object> {
  await access.confirm(budget.workMs);
  await withTimeout(
    api.node.cluster.removeMember(requireNodeName(request.node_name), budget.workMs),
    budget.timeoutMs,
    'write',
  );
  return {};
}

const CALL_STATEMENT = /^\s*call\b/i;
const CALL_REFUSED_MESSAGE =
  'CALL statements are not allowed. To wait for a write, pass its consistency token with the query (ledger sql --token).';

function cancellableSql(api: GrpcApi): handleUnaryCall<SqlRequest, SqlResponse<Int64>> {
  return (call, callback) => {
    const cancelled = new AbortController();
    if (call.cancelled) cancelled.abort();
    call.once('cancelled', () => cancelled.abort());
    api.unary('Sql', (request: SqlRequest, { budget }) => sql(api, request, budget, cancelled.signal))(call, callback);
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
  if (CALL_STATEMENT.test(statement)) throw invalid('statement', 'SQL_REFUSED', CALL_REFUSED_MESSAGE);
  if (maxRows > MAX_SQL_ROWS) throw invalid('max_rows', 'SQL_REFUSED', `A result has at most ${MAX_SQL_ROWS} rows.`);
  if (request.parameters.length > MAX_SQL_PARAMETERS) {
    throw invalid('parameters', 'SQL_REFUSED', `A statement has at most ${MAX_SQL_PARAMETERS} parameters.`);
  }
  // A NUL would end the statement early in Postgres' protocol, which is a protocol violation.
  if (statement.includes('\0'))
    throw invalid('statement', 'SQL_REFUSED', 'A statement cannot contain a NUL character.');
  const parameters = request.parameters.map(({ is_null: isNull, text }) => (isNull ? null : text));
  const work = api.node.ledger.readRows({ sql: statement, parameters, maxRows, signal }, token, budget.workMs);
  const { columns, isCut, offset, offsets, rows } = await withTimeout(work, budget.timeoutMs, 'read');
  return {
    columns: [...columns],
    rows: rows.map((row) => ({ values: row.map((text) => ({ is_null: text === null, text: text ?? '' })) })),
    truncated: isCut,
    offset,
    offsets: [...offsets],
  };
}

async function listAccessKeys(api: GrpcApi, budget: Budget): Promise<ListAccessKeysResponse<Int64>> {
  const keys = await accessKeys(api.node, budget);
  return {
    keys: keys.map(({ name, createdAt, createdBy }) => ({ name, created_at: createdAt, created_by: createdBy })),
  };
}

function requireNodeName(name: string): string {
  if (name === '') throw invalid('node_name', 'NODE_NAME_REQUIRED', 'A node name is required.');
  return checkNodeName(name);
}
