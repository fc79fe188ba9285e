/** `cluster.v1.Cluster`: the service for operators. */
import { type handleUnaryCall, type UntypedServiceImplementation } from '@grpc/grpc-js';
import {
  type AccessKeyRequest,
  type ListAccessKeysResponse,
  type MembersResponse,
  type PolicyMessage,
  type NodeNameRequest,
  type SqlRequest,
  type SqlResponseOut,
  type StatusRequest,
  type StatusResponseOut,
  type TakeSnapshotResponseOut,
  type TransferLeadershipResponse,
} from '../../proto/cluster-v1';
import { type Int64 } from '../../proto/log-v1';
import { accessKeys, accessPolicy, createAccessKey, revokeAccessKey, setAccessPolicy } from '../access-changes';
import { type CallContext } from '../call-context';
import { boundedName, changeLeader, snapshotNow } from '../cluster-changes';
import { type Access } from '../../security/access';
import { type Budget, within } from '../deadline';
import { invalid } from '../errors';
import { type GroupStatusView, type MemberView } from '../../group/node-port';
import { backupStream } from './backup-stream';
import { type Door, notBuilt } from './door';

const SQL_ROWS = 1_000;
const MOST_SQL_ROWS = 10_000;
const MAX_SQL_PARAMETERS = 1_000;

export function clusterService(door: Door): UntypedServiceImplementation {
  return {
    Status: door.unary('Status', (request: StatusRequest, { access }) => status(door, request, access)),
    Members: door.unary('Members', (): MembersResponse => ({ members: door.port.members().map(memberOut) })),
    TransferLeadership: door.unary(
      'TransferLeadership',
      async (request: NodeNameRequest, { budget }): Promise<TransferLeadershipResponse> => ({
        leader: await changeLeader(door.port, request.node_name, budget),
      }),
    ),
    AddMember: door.unary('AddMember', (request: NodeNameRequest, context) => addMember(door, request, context)),
    RemoveMember: door.unary('RemoveMember', (request: NodeNameRequest, context) =>
      removeMember(door, request, context),
    ),
    TakeSnapshot: door.unary(
      'TakeSnapshot',
      async (_request: object, { budget }): Promise<TakeSnapshotResponseOut> => ({
        index: await snapshotNow(door.port, budget),
      }),
    ),
    Backup: backupStream(door),
    CreateAccessKey: door.unary('CreateAccessKey', async ({ name }: AccessKeyRequest, context) => ({
      key: await createAccessKey(door.port, name, context),
    })),
    ListAccessKeys: door.unary('ListAccessKeys', (_request: object, { budget }) => listAccessKeys(door, budget)),
    RevokeAccessKey: door.unary('RevokeAccessKey', async ({ name }: AccessKeyRequest, context) => {
      await revokeAccessKey(door.port, door.admission, name, context);
      return {};
    }),
    GetPolicy: door.unary('GetPolicy', async (_request: object, { budget }) => ({
      policy: await accessPolicy(door.port, budget),
    })),
    SetPolicy: door.unary('SetPolicy', async ({ policy }: PolicyMessage, context) => {
      await setAccessPolicy(door.port, door.admission, policy, context);
      return {};
    }),
    Sql: cancellableSql(door),
  };
}

function status(door: Door, request: StatusRequest, access: Access): StatusResponseOut {
  // Hashing reads the whole state and blocks the node meanwhile, so only admins may request it.
  if (request.state_hash) access.demand('admin');
  const { info } = door.port;
  const view = door.port.status({ stateHash: request.state_hash, allGroups: true });
  return {
    cluster_id: info.clusterId,
    node_name: info.nodeName,
    node_id: info.nodeId,
    version: info.version,
    groups: view.groups.map(groupOut),
    projection_lag_records: view.projectionLagRecords,
    projection: view.projection,
    disk_full: view.disk?.full ?? false,
    disk_free_bytes: view.disk?.freeBytes ?? 0,
    public_key: info.publicKey ?? Buffer.alloc(0),
  };
}

function groupOut(view: GroupStatusView): StatusResponseOut['groups'][number] {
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

async function addMember(door: Door, request: NodeNameRequest, { access, budget }: CallContext): Promise<object> {
  if (door.port.addMember === undefined) throw notBuilt('AddMember');
  await access.confirm(budget.workMs);
  await within(door.port.addMember(required(request.node_name), budget.workMs), budget.patienceMs, 'write');
  return {};
}

async function removeMember(door: Door, request: NodeNameRequest, { access, budget }: CallContext): Promise<object> {
  if (door.port.removeMember === undefined) throw notBuilt('RemoveMember');
  await access.confirm(budget.workMs);
  await within(door.port.removeMember(required(request.node_name), budget.workMs), budget.patienceMs, 'write');
  return {};
}

const CALL = /^\s*call\b/i;
const NO_CALLS =
  'CALL statements are not allowed. To wait for a write, pass its consistency token with the query (ledger sql --token).';

function cancellableSql(door: Door): handleUnaryCall<SqlRequest, SqlResponseOut> {
  return (call, callback) => {
    const cancelled = new AbortController();
    if (call.cancelled) cancelled.abort();
    call.once('cancelled', () => cancelled.abort());
    door.unary('Sql', (request: SqlRequest, { budget }) => sql(door, request, budget, cancelled.signal))(
      call,
      callback,
    );
  };
}

async function sql(door: Door, request: SqlRequest, budget: Budget, signal: AbortSignal): Promise<SqlResponseOut> {
  if (door.port.readRows === undefined) throw notBuilt('Sql');
  const { statement, token } = request;
  const maxRows = request.max_rows === 0 ? SQL_ROWS : request.max_rows;
  if (statement.trim() === '') throw invalid('statement', 'SQL_REFUSED', 'The SQL statement is empty.');
  if (CALL.test(statement)) throw invalid('statement', 'SQL_REFUSED', NO_CALLS);
  if (maxRows > MOST_SQL_ROWS) throw invalid('max_rows', 'SQL_REFUSED', `A result has at most ${MOST_SQL_ROWS} rows.`);
  if (request.parameters.length > MAX_SQL_PARAMETERS) {
    throw invalid('parameters', 'SQL_REFUSED', `A statement has at most ${MAX_SQL_PARAMETERS} parameters.`);
  }
  // A NUL would end the statement early in Postgres' protocol, which is a protocol violation.
  if (statement.includes('\0'))
    throw invalid('statement', 'SQL_REFUSED', 'A statement cannot contain a NUL character.');
  const parameters = request.parameters.map(({ is_null: isNull, text }) => (isNull ? null : text));
  const work = door.port.readRows({ sql: statement, parameters, maxRows, signal }, token, budget.workMs);
  const { columns, isCut, offset, offsets, rows } = await within(work, budget.patienceMs, 'read');
  return {
    columns: [...columns],
    rows: rows.map((row) => ({ values: row.map((text) => ({ is_null: text === null, text: text ?? '' })) })),
    truncated: isCut,
    offset,
    offsets: [...offsets],
  };
}

async function listAccessKeys(door: Door, budget: Budget): Promise<ListAccessKeysResponse<Int64>> {
  const keys = await accessKeys(door.port, budget);
  return {
    keys: keys.map(({ name, createdAt, createdBy }) => ({ name, created_at: createdAt, created_by: createdBy })),
  };
}

function required(name: string): string {
  if (name === '') throw invalid('node_name', 'NODE_NAME_REQUIRED', 'A node name is required.');
  return boundedName(name);
}
