/** Calls for operators: cluster.v1.Cluster. */
import { type Member } from '../proto/cluster-v1';
import type * as wire from '../proto/cluster-v1';
import { clientDefinition } from '../proto/load';
import { type Caller, type CallLimits } from './caller';
import { type Directory } from './directory';
import { type ServerConnection } from './environment';
import { LedgerError } from './errors';

const CLUSTER = clientDefinition('cluster.v1.Cluster');

export interface MemberView {
  readonly name: string;
  readonly nodeId: string;
  readonly rpcAddress: string;
  readonly gossipAddress: string;
  /** `voter`, `learner`, or `none` if only gossip knows the node. */
  readonly suffrage: string;
  /** `alive`, `suspect`, `failed`, `left` or `unknown`. */
  readonly liveness: string;
  readonly isLeader: boolean;
}

export interface GroupStatus {
  readonly group: number;
  readonly role: string;
  readonly term: number;
  /** Name of the leader; empty if unknown. */
  readonly leader: string;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
  readonly nextOffset: number;
  /** Version of the rules of money in force. */
  readonly rulesVersion: number;
  /** Newest version that the node supports. A version comes into force once all members support it. */
  readonly rulesKnown: number;
  /** Hex; empty unless requested. Equal on all nodes at the same applied index. */
  readonly stateHash: string;
}

export interface NodeStatus {
  readonly clusterId: string;
  readonly nodeName: string;
  readonly nodeId: string;
  readonly version: string;
  readonly groups: readonly GroupStatus[];
  readonly projectionLagRecords: number;
  readonly projection: string;
  /** The disk of the data directory is full. The node takes no writes while it leads. */
  readonly diskFull: boolean;
  readonly diskFreeBytes: number;
  /** Base64 of the Ed25519 key with which the node signs heads of the log; empty if it has none. */
  readonly publicKey: string;
}

/** The status of a server, or why there is none. */
export type ServerStatus =
  | { readonly address: string; readonly status: NodeStatus; readonly error?: undefined }
  | { readonly address: string; readonly status?: undefined; readonly error: LedgerError };

export async function members(caller: Caller, limits: CallLimits): Promise<MemberView[]> {
  const response = await caller.call({ ...limits, target: 'leader', kind: 'read' }, (server, time) =>
    server.unary(CLUSTER.Members, {}, time),
  );
  return response.members.map(memberView);
}

/** The status of every server, or the error if it doesn't answer. */
export function status(directory: Directory, timeoutMs: number, stateHash: boolean): Promise<ServerStatus[]> {
  return Promise.all(
    [...directory.connections(), ...directory.strangers()].map(async (server): Promise<ServerStatus> => {
      const { address } = server;
      try {
        const response = await server.unary(CLUSTER.Status, { state_hash: stateHash }, timeoutMs);
        return { address, status: nodeStatus(response) };
      } catch (error) {
        if (error instanceof LedgerError) return { address, error };
        throw error;
      }
    }),
  );
}

/** @param name voter to lead; if empty, the cluster chooses one. @returns the name of the new leader */
export async function transferLeadership(caller: Caller, name: string, limits: CallLimits): Promise<string> {
  // Without a name, a second call would transfer leadership again.
  const kind = name === '' ? 'once' : 'idempotent';
  const { leader } = await caller.call({ ...limits, target: 'leader', kind }, (server, time) =>
    server.unary(CLUSTER.TransferLeadership, { node_name: name }, time),
  );
  return leader;
}

/** Lets a removed node come back, or makes a learner a voter. Can be repeated. */
export async function addMember(caller: Caller, name: string, limits: CallLimits): Promise<void> {
  await caller.call({ ...limits, target: 'leader', kind: 'idempotent' }, (server, time) =>
    server.unary(CLUSTER.AddMember, { node_name: name }, time),
  );
}

/** Removes a member. Can be repeated. */
export async function removeMember(caller: Caller, name: string, limits: CallLimits): Promise<void> {
  await caller.call({ ...limits, target: 'leader', kind: 'idempotent' }, (server, time) =>
    server.unary(CLUSTER.RemoveMember, { node_name: name }, time),
  );
}

export interface AccessKeyView {
  /** The name that rights are given to. */
  readonly name: string;
  /** Microseconds since the Unix epoch. */
  readonly createdAt: number;
  /** Empty if the caller was not authenticated. */
  readonly createdBy: string;
}

/** Not retried: the retry would be refused, and the first key lost. @returns the key */
export async function createAccessKey(caller: Caller, name: string, limits: CallLimits): Promise<string> {
  const { key } = await caller.call({ ...limits, target: 'leader', kind: 'once' }, (server, time) =>
    server.unary(CLUSTER.CreateAccessKey, { name }, time),
  );
  return key;
}

export async function listAccessKeys(caller: Caller, limits: CallLimits): Promise<AccessKeyView[]> {
  const { keys } = await caller.call({ ...limits, target: 'leader', kind: 'read' }, (server, time) =>
    server.unary(CLUSTER.ListAccessKeys, {}, time),
  );
  return keys.map(({ name, created_at, created_by }) => ({
    name,
    createdAt: Number(created_at),
    createdBy: created_by,
  }));
}

export async function revokeAccessKey(caller: Caller, name: string, limits: CallLimits): Promise<void> {
  await caller.call({ ...limits, target: 'leader', kind: 'once' }, (server, time) =>
    server.unary(CLUSTER.RevokeAccessKey, { name }, time),
  );
}

/** @returns empty where there is none */
export async function accessPolicy(caller: Caller, limits: CallLimits): Promise<string> {
  const { policy } = await caller.call({ ...limits, target: 'leader', kind: 'read' }, (server, time) =>
    server.unary(CLUSTER.GetPolicy, {}, time),
  );
  return policy;
}

export async function setAccessPolicy(caller: Caller, policy: string, limits: CallLimits): Promise<void> {
  await caller.call({ ...limits, target: 'leader', kind: 'idempotent' }, (server, time) =>
    server.unary(CLUSTER.SetPolicy, { policy }, time),
  );
}

/** @returns the snapshot's index */
export async function takeSnapshot(server: ServerConnection, timeoutMs: number): Promise<number> {
  const { index } = await server.unary(CLUSTER.TakeSnapshot, {}, timeoutMs);
  return Number(index);
}

/** Rows of the projection, with values as Postgres prints them. */
export interface SqlRows {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
  /** There are more rows than `maxRows`, or than an answer can hold. */
  readonly truncated: boolean;
  /** Offset of the last record that the rows reflect; -1 for none. */
  readonly offset: number;
  /** The same of each partition of the ledger. */
  readonly offsets: readonly number[];
}

export async function readRows(
  server: ServerConnection,
  request: wire.SqlRequest,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<SqlRows> {
  const { columns, offset, offsets, rows, truncated } = await server.unary(CLUSTER.Sql, request, timeoutMs, signal);
  return {
    columns,
    rows: rows.map(({ values }) => values.map(({ is_null: isNull, text }) => (isNull ? null : text))),
    truncated,
    offset: Number(offset),
    offsets: offsets.map(Number),
  };
}

function memberView(member: Member): MemberView {
  const { name, node_id, rpc_addr, gossip_addr, suffrage, liveness, is_leader } = member;
  return {
    ...{ name, nodeId: node_id, rpcAddress: rpc_addr, gossipAddress: gossip_addr },
    ...{ suffrage, liveness, isLeader: is_leader },
  };
}

function nodeStatus(response: wire.StatusResponse): NodeStatus {
  const { cluster_id, node_name, node_id, version, projection } = response;
  return {
    ...{ clusterId: cluster_id, nodeName: node_name, nodeId: node_id, version, projection },
    projectionLagRecords: Number(response.projection_lag_records),
    diskFull: response.disk_full,
    diskFreeBytes: Number(response.disk_free_bytes),
    publicKey: response.public_key.toString('base64'),
    groups: response.groups.map(groupStatus),
  };
}

function groupStatus(group: wire.GroupStatus): GroupStatus {
  return {
    group: group.group,
    role: group.role,
    term: Number(group.term),
    leader: group.leader,
    firstIndex: Number(group.first_index),
    lastIndex: Number(group.last_index),
    commitIndex: Number(group.commit_index),
    appliedIndex: Number(group.applied_index),
    snapshotIndex: Number(group.snapshot_index),
    nextOffset: Number(group.next_offset),
    rulesVersion: group.rules_version,
    rulesKnown: group.rules_known,
    stateHash: group.state_hash,
  };
}
