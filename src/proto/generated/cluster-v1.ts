// Generated from proto/cluster/v1 by `npm run generate`. Do not edit.
//
// `X` is a received message, in which every field has a value, except that an absent `optional` field is undefined and
// an absent message is null. `X<Int64>` is such a complete message to send. `XOut` is a message to send in which any
// field may be omitted.
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';
import type * as ledger from './ledger-v1';

/** A 64-bit integer in a message to send. It is received as a decimal string. */
export type Int64 = string | number;

export interface AccessKey<N = string> {
  name: string;
  created_at: N;
  created_by: string;
}

export interface AccessKeyOut {
  name?: string;
  created_at?: Int64;
  created_by?: string;
}

export interface AddMemberRequest {
  node_name: string;
}

export interface AddMemberRequestOut {
  node_name?: string;
}

export type AddMemberResponse = object;

export type AddMemberResponseOut = object;

export interface AuditDifference {
  cause: string;
  ledger: string;
  partitions: number[];
  amount: string;
  requests: string[];
  message: string;
  advice: string;
}

export interface AuditDifferenceOut {
  cause?: string;
  ledger?: string;
  partitions?: number[];
  amount?: string;
  requests?: string[];
  message?: string;
  advice?: string;
}

export interface AuditRequest<N = string> {
  run: N;
  node_name: string;
}

export interface AuditRequestOut {
  run?: Int64;
  node_name?: string;
}

export interface AuditResponse<N = string> {
  run: N;
  done: boolean;
  step: string;
  percent: number;
  differences: AuditDifference[];
  unchecked: string[];
}

export interface AuditResponseOut {
  run?: Int64;
  done?: boolean;
  step?: string;
  percent?: number;
  differences?: AuditDifferenceOut[];
  unchecked?: string[];
}

export interface BackupChunk<N = string> {
  data: Buffer;
  expected_bytes: N;
}

export interface BackupChunkOut {
  data?: Buffer;
  expected_bytes?: Int64;
}

export type BackupRequest = object;

export type BackupRequestOut = object;

export type CheckHealthRequest = object;

export type CheckHealthRequestOut = object;

export interface CheckHealthResponse<N = string> {
  problems: HealthProblem[];
  audit_passed_at: N;
  warnings: HealthProblem[];
}

export interface CheckHealthResponseOut {
  problems?: HealthProblemOut[];
  audit_passed_at?: Int64;
  warnings?: HealthProblemOut[];
}

export interface CreateAccessKeyRequest {
  name: string;
}

export interface CreateAccessKeyRequestOut {
  name?: string;
}

export interface CreateAccessKeyResponse {
  key: string;
}

export interface CreateAccessKeyResponseOut {
  key?: string;
}

export type GetPolicyRequest = object;

export type GetPolicyRequestOut = object;

export interface GetPolicyResponse {
  policy: string;
}

export interface GetPolicyResponseOut {
  policy?: string;
}

export interface GroupStatus<N = string> {
  group: number;
  role: string;
  term: N;
  leader: string;
  first_index: N;
  last_index: N;
  commit_index: N;
  applied_index: N;
  snapshot_index: N;
  next_offset: N;
  state_hash: string;
  rules_version: number;
  rules_known: number;
  max_rules_version: number;
}

export interface GroupStatusOut {
  group?: number;
  role?: string;
  term?: Int64;
  leader?: string;
  first_index?: Int64;
  last_index?: Int64;
  commit_index?: Int64;
  applied_index?: Int64;
  snapshot_index?: Int64;
  next_offset?: Int64;
  state_hash?: string;
  rules_version?: number;
  rules_known?: number;
  max_rules_version?: number;
}

export interface HealthProblem {
  check: string;
  cause: string;
  node: string;
  message: string;
  advice: string;
}

export interface HealthProblemOut {
  check?: string;
  cause?: string;
  node?: string;
  message?: string;
  advice?: string;
}

export interface LedgerPartition {
  partition: number;
  leader: string;
  nodes: string[];
  moving: boolean;
}

export interface LedgerPartitionOut {
  partition?: number;
  leader?: string;
  nodes?: string[];
  moving?: boolean;
}

export type ListAccessKeysRequest = object;

export type ListAccessKeysRequestOut = object;

export interface ListAccessKeysResponse<N = string> {
  keys: AccessKey<N>[];
}

export interface ListAccessKeysResponseOut {
  keys?: AccessKeyOut[];
}

export type ListPartitionsRequest = object;

export type ListPartitionsRequestOut = object;

export interface ListPartitionsResponse {
  partitions: LedgerPartition[];
  replicas: number;
}

export interface ListPartitionsResponseOut {
  partitions?: LedgerPartitionOut[];
  replicas?: number;
}

export interface Member {
  name: string;
  node_id: string;
  rpc_addr: string;
  gossip_addr: string;
  suffrage: string;
  liveness: string;
  is_leader: boolean;
  zone: string;
}

export interface MemberOut {
  name?: string;
  node_id?: string;
  rpc_addr?: string;
  gossip_addr?: string;
  suffrage?: string;
  liveness?: string;
  is_leader?: boolean;
  zone?: string;
}

export type MembersRequest = object;

export type MembersRequestOut = object;

export interface MembersResponse {
  members: Member[];
}

export interface MembersResponseOut {
  members?: MemberOut[];
}

export interface RemoveMemberRequest {
  node_name: string;
}

export interface RemoveMemberRequestOut {
  node_name?: string;
}

export type RemoveMemberResponse = object;

export type RemoveMemberResponseOut = object;

export interface RevokeAccessKeyRequest {
  name: string;
}

export interface RevokeAccessKeyRequestOut {
  name?: string;
}

export type RevokeAccessKeyResponse = object;

export type RevokeAccessKeyResponseOut = object;

export interface SetPartitionReplicasRequest {
  replicas: number;
}

export interface SetPartitionReplicasRequestOut {
  replicas?: number;
}

export type SetPartitionReplicasResponse = object;

export type SetPartitionReplicasResponseOut = object;

export interface SetPolicyRequest {
  policy: string;
}

export interface SetPolicyRequestOut {
  policy?: string;
}

export type SetPolicyResponse = object;

export type SetPolicyResponseOut = object;

export interface SqlRequest {
  statement: string;
  max_rows: number;
  token: string;
  parameters: SqlValue[];
  node_name: string;
  time_zone: string;
  consistency: ledger.Consistency | null;
}

export interface SqlRequestOut {
  statement?: string;
  max_rows?: number;
  token?: string;
  parameters?: SqlValueOut[];
  node_name?: string;
  time_zone?: string;
  consistency?: ledger.ConsistencyOut | null;
}

export interface SqlResponse<N = string> {
  columns: string[];
  rows: SqlRow[];
  truncated: boolean;
  offset: N;
  offsets: N[];
  time_zone: string;
}

export interface SqlResponseOut {
  columns?: string[];
  rows?: SqlRowOut[];
  truncated?: boolean;
  offset?: Int64;
  offsets?: Int64[];
  time_zone?: string;
}

export interface SqlRow {
  values: SqlValue[];
}

export interface SqlRowOut {
  values?: SqlValueOut[];
}

export interface SqlValue {
  is_null: boolean;
  text: string;
}

export interface SqlValueOut {
  is_null?: boolean;
  text?: string;
}

export interface StatusRequest {
  state_hash: boolean;
  node_name: string;
}

export interface StatusRequestOut {
  state_hash?: boolean;
  node_name?: string;
}

export interface StatusResponse<N = string> {
  cluster_id: string;
  node_name: string;
  node_id: string;
  version: string;
  groups: GroupStatus<N>[];
  projection_lag_records: N;
  projection: string;
  disk_full: boolean;
  disk_free_bytes: N;
  public_key: Buffer;
  disk_stalled: boolean;
  archive: string;
  archive_lag_ms: N;
  forwards_calls: boolean;
}

export interface StatusResponseOut {
  cluster_id?: string;
  node_name?: string;
  node_id?: string;
  version?: string;
  groups?: GroupStatusOut[];
  projection_lag_records?: Int64;
  projection?: string;
  disk_full?: boolean;
  disk_free_bytes?: Int64;
  public_key?: Buffer;
  disk_stalled?: boolean;
  archive?: string;
  archive_lag_ms?: Int64;
  forwards_calls?: boolean;
}

export interface TakeSnapshotRequest {
  node_name: string;
}

export interface TakeSnapshotRequestOut {
  node_name?: string;
}

export interface TakeSnapshotResponse<N = string> {
  index: N;
}

export interface TakeSnapshotResponseOut {
  index?: Int64;
}

export interface TransferLeadershipRequest {
  node_name: string;
}

export interface TransferLeadershipRequestOut {
  node_name?: string;
}

export interface TransferLeadershipResponse {
  leader: string;
}

export interface TransferLeadershipResponseOut {
  leader?: string;
}

export interface ClusterDefinition extends ServiceDefinition {
  AddMember: MethodDefinition<AddMemberRequestOut, AddMemberResponse>;
  Audit: MethodDefinition<AuditRequestOut, AuditResponse>;
  Backup: MethodDefinition<BackupRequestOut, BackupChunk>;
  CheckHealth: MethodDefinition<CheckHealthRequestOut, CheckHealthResponse>;
  CreateAccessKey: MethodDefinition<CreateAccessKeyRequestOut, CreateAccessKeyResponse>;
  GetPolicy: MethodDefinition<GetPolicyRequestOut, GetPolicyResponse>;
  ListAccessKeys: MethodDefinition<ListAccessKeysRequestOut, ListAccessKeysResponse>;
  ListPartitions: MethodDefinition<ListPartitionsRequestOut, ListPartitionsResponse>;
  Members: MethodDefinition<MembersRequestOut, MembersResponse>;
  RemoveMember: MethodDefinition<RemoveMemberRequestOut, RemoveMemberResponse>;
  RevokeAccessKey: MethodDefinition<RevokeAccessKeyRequestOut, RevokeAccessKeyResponse>;
  SetPartitionReplicas: MethodDefinition<SetPartitionReplicasRequestOut, SetPartitionReplicasResponse>;
  SetPolicy: MethodDefinition<SetPolicyRequestOut, SetPolicyResponse>;
  Sql: MethodDefinition<SqlRequestOut, SqlResponse>;
  Status: MethodDefinition<StatusRequestOut, StatusResponse>;
  TakeSnapshot: MethodDefinition<TakeSnapshotRequestOut, TakeSnapshotResponse>;
  TransferLeadership: MethodDefinition<TransferLeadershipRequestOut, TransferLeadershipResponse>;
}

export interface Messages {
  'cluster.v1.AccessKey': MessageTypeDefinition<AccessKeyOut, AccessKey>;
  'cluster.v1.AddMemberRequest': MessageTypeDefinition<AddMemberRequestOut, AddMemberRequest>;
  'cluster.v1.AddMemberResponse': MessageTypeDefinition<AddMemberResponseOut, AddMemberResponse>;
  'cluster.v1.AuditDifference': MessageTypeDefinition<AuditDifferenceOut, AuditDifference>;
  'cluster.v1.AuditRequest': MessageTypeDefinition<AuditRequestOut, AuditRequest>;
  'cluster.v1.AuditResponse': MessageTypeDefinition<AuditResponseOut, AuditResponse>;
  'cluster.v1.BackupChunk': MessageTypeDefinition<BackupChunkOut, BackupChunk>;
  'cluster.v1.BackupRequest': MessageTypeDefinition<BackupRequestOut, BackupRequest>;
  'cluster.v1.CheckHealthRequest': MessageTypeDefinition<CheckHealthRequestOut, CheckHealthRequest>;
  'cluster.v1.CheckHealthResponse': MessageTypeDefinition<CheckHealthResponseOut, CheckHealthResponse>;
  'cluster.v1.CreateAccessKeyRequest': MessageTypeDefinition<CreateAccessKeyRequestOut, CreateAccessKeyRequest>;
  'cluster.v1.CreateAccessKeyResponse': MessageTypeDefinition<CreateAccessKeyResponseOut, CreateAccessKeyResponse>;
  'cluster.v1.GetPolicyRequest': MessageTypeDefinition<GetPolicyRequestOut, GetPolicyRequest>;
  'cluster.v1.GetPolicyResponse': MessageTypeDefinition<GetPolicyResponseOut, GetPolicyResponse>;
  'cluster.v1.GroupStatus': MessageTypeDefinition<GroupStatusOut, GroupStatus>;
  'cluster.v1.HealthProblem': MessageTypeDefinition<HealthProblemOut, HealthProblem>;
  'cluster.v1.LedgerPartition': MessageTypeDefinition<LedgerPartitionOut, LedgerPartition>;
  'cluster.v1.ListAccessKeysRequest': MessageTypeDefinition<ListAccessKeysRequestOut, ListAccessKeysRequest>;
  'cluster.v1.ListAccessKeysResponse': MessageTypeDefinition<ListAccessKeysResponseOut, ListAccessKeysResponse>;
  'cluster.v1.ListPartitionsRequest': MessageTypeDefinition<ListPartitionsRequestOut, ListPartitionsRequest>;
  'cluster.v1.ListPartitionsResponse': MessageTypeDefinition<ListPartitionsResponseOut, ListPartitionsResponse>;
  'cluster.v1.Member': MessageTypeDefinition<MemberOut, Member>;
  'cluster.v1.MembersRequest': MessageTypeDefinition<MembersRequestOut, MembersRequest>;
  'cluster.v1.MembersResponse': MessageTypeDefinition<MembersResponseOut, MembersResponse>;
  'cluster.v1.RemoveMemberRequest': MessageTypeDefinition<RemoveMemberRequestOut, RemoveMemberRequest>;
  'cluster.v1.RemoveMemberResponse': MessageTypeDefinition<RemoveMemberResponseOut, RemoveMemberResponse>;
  'cluster.v1.RevokeAccessKeyRequest': MessageTypeDefinition<RevokeAccessKeyRequestOut, RevokeAccessKeyRequest>;
  'cluster.v1.RevokeAccessKeyResponse': MessageTypeDefinition<RevokeAccessKeyResponseOut, RevokeAccessKeyResponse>;
  'cluster.v1.SetPartitionReplicasRequest': MessageTypeDefinition<SetPartitionReplicasRequestOut, SetPartitionReplicasRequest>;
  'cluster.v1.SetPartitionReplicasResponse': MessageTypeDefinition<SetPartitionReplicasResponseOut, SetPartitionReplicasResponse>;
  'cluster.v1.SetPolicyRequest': MessageTypeDefinition<SetPolicyRequestOut, SetPolicyRequest>;
  'cluster.v1.SetPolicyResponse': MessageTypeDefinition<SetPolicyResponseOut, SetPolicyResponse>;
  'cluster.v1.SqlRequest': MessageTypeDefinition<SqlRequestOut, SqlRequest>;
  'cluster.v1.SqlResponse': MessageTypeDefinition<SqlResponseOut, SqlResponse>;
  'cluster.v1.SqlRow': MessageTypeDefinition<SqlRowOut, SqlRow>;
  'cluster.v1.SqlValue': MessageTypeDefinition<SqlValueOut, SqlValue>;
  'cluster.v1.StatusRequest': MessageTypeDefinition<StatusRequestOut, StatusRequest>;
  'cluster.v1.StatusResponse': MessageTypeDefinition<StatusResponseOut, StatusResponse>;
  'cluster.v1.TakeSnapshotRequest': MessageTypeDefinition<TakeSnapshotRequestOut, TakeSnapshotRequest>;
  'cluster.v1.TakeSnapshotResponse': MessageTypeDefinition<TakeSnapshotResponseOut, TakeSnapshotResponse>;
  'cluster.v1.TransferLeadershipRequest': MessageTypeDefinition<TransferLeadershipRequestOut, TransferLeadershipRequest>;
  'cluster.v1.TransferLeadershipResponse': MessageTypeDefinition<TransferLeadershipResponseOut, TransferLeadershipResponse>;
}
