/** `cluster.v1.Cluster`: the service for operators. */
import { type handleUnaryCall, type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type Cluster } from '../../service/backend';
import {
  type ListPartitionsResponse,
  type MembersResponse,
  type SqlRequest,
  type SqlResponse,
} from '../../proto/generated/cluster-v1';
import { type Int64 } from '../../proto/generated/log-v1';
import {
  accessKeys,
  accessPolicy,
  createAccessKey,
  revokeAccessKey,
  setAccessPolicy,
} from '../../service/cluster/access-changes';
import { type CallContext } from '../../service/call-context';
import { checkNodeName, changeLeader, setPartitionReplicas } from '../../service/cluster/cluster-changes';
import { clusterProblems, healthWarnings } from '../../service/cluster/health';
import { remainingTimeoutMs, remainingWorkMs, withTimeout } from '../../service/deadline';
import { invalid } from '../../service/errors';
import { type MemberView } from '../../group/member-views';
import { ON_ALL_NODES, REPLICAS } from '../../ledger/metadata/replication';
import { backupStream } from './streams/backup-stream';
import { onNamedNode } from './forwarded-calls';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';

export function clusterService(api: GrpcApi): UntypedServiceImplementation {
  return { ...api.unaryMethods(clusterCalls(api)), Backup: backupStream(api), Sql: cancellableSqlHandler(api) };
}

function clusterCalls(api: GrpcApi): UnaryHandlers {
  const { node, admission } = api;
  const { cluster } = node;
  return {
    Status(request, { access, budget }) {
      // Hashing reads the whole state, so only admins may request it.
      if (request.state_hash) access.authorize('admin');
      return onNamedNode(node, 'Status', request, budget);
    },
    CheckHealth: async (_request, context) => ({
      problems: await clusterProblems(node, context),
      audit_passed_at: cluster.auditor?.passedAt ?? 0,
      warnings: healthWarnings(cluster.members()),
    }),
    Audit: (request, { budget }) => onNamedNode(node, 'Audit', request, budget),
    Members: () => ({ members: cluster.members().map(memberToWire) }),
    TransferLeadership: async ({ node_name }, { budget }) => ({
      leader: await changeLeader(cluster, node_name, budget),
    }),
    AddMember: ({ node_name }, context) => changeMembers(cluster, 'addMember', node_name, context),
    RemoveMember: ({ node_name }, context) => changeMembers(cluster, 'removeMember', node_name, context),
    ListPartitions: () => listPartitions(api),
    SetPartitionReplicas: ({ replicas }, context) => setPartitionReplicas(node, replicas, context).then(() => ({})),
    TakeSnapshot: (request, { budget }) => onNamedNode(node, 'TakeSnapshot', request, budget),
    CreateAccessKey: async ({ name }, context) => ({
      key: await createAccessKey(node, admission.lockOut, name, context),
    }),
    async ListAccessKeys(_request, { budget }) {
      const keys = await accessKeys(node, budget);
      return {
        keys: keys.map(({ name, createdAt, createdBy }) => ({ name, created_at: createdAt, created_by: createdBy })),
      };
    },
    RevokeAccessKey: ({ name }, context) => revokeAccessKey(node, admission.lockOut, name, context).then(() => ({})),
    GetPolicy: async (_request, { budget }) => ({ policy: await accessPolicy(node, budget) }),
    SetPolicy: ({ policy }, context) => setAccessPolicy(node, admission.lockOut, policy, context).then(() => ({})),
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
    zone: view.zone ?? '',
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
  await access.confirm(remainingWorkMs(budget));
  if (name === '') throw invalid('node_name', 'NODE_NAME_REQUIRED', 'A node name is required.');
  await withTimeout(cluster[change](checkNodeName(name), remainingWorkMs(budget)), remainingTimeoutMs(budget), 'write');
  return {};
}

function cancellableSqlHandler(api: GrpcApi): handleUnaryCall<SqlRequest, SqlResponse<Int64>> {
  return (call, callback) => {
    const cancelController = new AbortController();
    if (call.cancelled) cancelController.abort();
    call.once('cancelled', () => cancelController.abort());
    api.unary('Sql', (request: SqlRequest, { budget }) =>
      onNamedNode(api.node, 'Sql', request, budget, cancelController.signal),
    )(call, callback);
  };
}
