// Generated from proto/log/v1 by `npm run generate`. Do not edit.
//
// `X` is a received message, in which every field has a value, except that an absent `optional` field is undefined and
// an absent message is null. `X<Int64>` is such a complete message to send. `XOut` is a message to send in which any
// field may be omitted.
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

/** A 64-bit integer in a message to send. It is received as a decimal string. */
export type Int64 = string | number;

export interface ConsumeRequest<N = string> {
  offset: N;
  filter: RecordFilter<N> | null;
  stream: string;
  partition?: number;
  max_records: number;
  stream_created_at?: N;
  cluster_id?: string;
}

export interface ConsumeRequestOut {
  offset?: Int64;
  filter?: RecordFilterOut | null;
  stream?: string;
  partition?: number;
  max_records?: number;
  stream_created_at?: Int64;
  cluster_id?: string;
}

export interface ConsumeResponse<N = string> {
  record: Record<N> | null;
  next_offset: N;
  records: Record<N>[];
  stream_created_at: N;
  cluster_id: string;
}

export interface ConsumeResponseOut {
  record?: RecordOut | null;
  next_offset?: Int64;
  records?: RecordOut[];
  stream_created_at?: Int64;
  cluster_id?: string;
}

export interface Consumer<N = string> {
  name: string;
  filter: RecordFilter<N> | null;
  max_age_ms?: N;
  oldest_unprocessed_age_ms: N;
  members: ConsumerMember[];
}

export interface ConsumerOut {
  name?: string;
  filter?: RecordFilterOut | null;
  max_age_ms?: Int64;
  oldest_unprocessed_age_ms?: Int64;
  members?: ConsumerMemberOut[];
}

export interface ConsumerMember {
  id: string;
  node: string;
  partitions: number[];
}

export interface ConsumerMemberOut {
  id?: string;
  node?: string;
  partitions?: number[];
}

export interface ConsumerPosition<N = string> {
  consumer: string;
  partition: number;
  next_offset: N;
  lag: N;
}

export interface ConsumerPositionOut {
  consumer?: string;
  partition?: number;
  next_offset?: Int64;
  lag?: Int64;
}

export interface CreateStreamRequest<N = string> {
  name: string;
  partitions: number;
  retention_bytes: N;
  retention_ms: N;
}

export interface CreateStreamRequestOut {
  name?: string;
  partitions?: number;
  retention_bytes?: Int64;
  retention_ms?: Int64;
}

export interface CreateStreamResponse<N = string> {
  stream: Stream<N> | null;
}

export interface CreateStreamResponseOut {
  stream?: StreamOut | null;
}

export interface CreateWebhookRequest<N = string> {
  name: string;
  url: string;
  filter: RecordFilter<N> | null;
  from?: N;
  batch_size?: number;
  concurrency?: number;
}

export interface CreateWebhookRequestOut {
  name?: string;
  url?: string;
  filter?: RecordFilterOut | null;
  from?: Int64;
  batch_size?: number;
  concurrency?: number;
}

export interface CreateWebhookResponse {
  secret: string;
}

export interface CreateWebhookResponseOut {
  secret?: string;
}

export interface DeleteConsumerRequest {
  consumer: string;
  stream: string;
}

export interface DeleteConsumerRequestOut {
  consumer?: string;
  stream?: string;
}

export type DeleteConsumerResponse = object;

export type DeleteConsumerResponseOut = object;

export interface DeleteStreamRequest {
  name: string;
}

export interface DeleteStreamRequestOut {
  name?: string;
}

export type DeleteStreamResponse = object;

export type DeleteStreamResponseOut = object;

export interface DeleteWebhookRequest {
  name: string;
}

export interface DeleteWebhookRequestOut {
  name?: string;
}

export interface DeleteWebhookResponse<N = string> {
  dropped: N;
  dropped_is_complete: boolean;
}

export interface DeleteWebhookResponseOut {
  dropped?: Int64;
  dropped_is_complete?: boolean;
}

export interface DescribeStreamRequest {
  name: string;
}

export interface DescribeStreamRequestOut {
  name?: string;
}

export interface DescribeStreamResponse<N = string> {
  stream: Stream<N> | null;
  partitions: StreamPartition<N>[];
  positions: ConsumerPosition<N>[];
  consumers: Consumer<N>[];
}

export interface DescribeStreamResponseOut {
  stream?: StreamOut | null;
  partitions?: StreamPartitionOut[];
  positions?: ConsumerPositionOut[];
  consumers?: ConsumerOut[];
}

export interface GetServersRequest {
  confirm_rules: boolean;
}

export interface GetServersRequestOut {
  confirm_rules?: boolean;
}

export interface GetServersResponse {
  servers: Server[];
  ledger_partitions: number;
  placement_keys: boolean;
  places_ids: boolean;
  partition_leaders: string[];
  first_partition_empty: boolean;
  rules_version: number;
}

export interface GetServersResponseOut {
  servers?: ServerOut[];
  ledger_partitions?: number;
  placement_keys?: boolean;
  places_ids?: boolean;
  partition_leaders?: string[];
  first_partition_empty?: boolean;
  rules_version?: number;
}

export interface JoinConsumerRequest<N = string> {
  consumer: string;
  stream: string;
  done: PartitionPosition<N>[];
  processing_timeout_ms: number;
  confirms_assignments: boolean;
  confirmed_assignment: number;
  start: string;
  start_time?: N;
  filter: RecordFilter<N> | null;
}

export interface JoinConsumerRequestOut {
  consumer?: string;
  stream?: string;
  done?: PartitionPositionOut[];
  processing_timeout_ms?: number;
  confirms_assignments?: boolean;
  confirmed_assignment?: number;
  start?: string;
  start_time?: Int64;
  filter?: RecordFilterOut | null;
}

export interface JoinConsumerResponse<N = string> {
  record: Record<N> | null;
  partition: number;
  assigned: PartitionPosition<N>[];
  assignment_number: number;
  supports_start: boolean;
}

export interface JoinConsumerResponseOut {
  record?: RecordOut | null;
  partition?: number;
  assigned?: PartitionPositionOut[];
  assignment_number?: number;
  supports_start?: boolean;
}

export type ListStreamsRequest = object;

export type ListStreamsRequestOut = object;

export interface ListStreamsResponse<N = string> {
  streams: Stream<N>[];
}

export interface ListStreamsResponseOut {
  streams?: StreamOut[];
}

export interface ListWebhooksRequest {
  full_urls: boolean;
}

export interface ListWebhooksRequestOut {
  full_urls?: boolean;
}

export interface ListWebhooksResponse<N = string> {
  webhooks: Webhook<N>[];
}

export interface ListWebhooksResponseOut {
  webhooks?: WebhookOut[];
}

export interface PartitionPosition<N = string> {
  partition: number;
  next_offset: N;
}

export interface PartitionPositionOut {
  partition?: number;
  next_offset?: Int64;
}

export interface PauseWebhookRequest {
  name: string;
}

export interface PauseWebhookRequestOut {
  name?: string;
}

export type PauseWebhookResponse = object;

export type PauseWebhookResponseOut = object;

export interface ProduceRequest<N = string> {
  record: Record<N> | null;
  stream: string;
  partition?: number;
  producer_id: N;
  producer_epoch: number;
  sequence: N;
  idempotency_key: string;
}

export interface ProduceRequestOut {
  record?: RecordOut | null;
  stream?: string;
  partition?: number;
  producer_id?: Int64;
  producer_epoch?: number;
  sequence?: Int64;
  idempotency_key?: string;
}

export interface ProduceResponse<N = string> {
  offset: N;
  partition: number;
  replayed: boolean;
}

export interface ProduceResponseOut {
  offset?: Int64;
  partition?: number;
  replayed?: boolean;
}

export interface Record<N = string> {
  value: Buffer;
  offset: N;
  term: N;
  type: number;
  timestamp: N;
  subject: string;
  key: Buffer;
}

export interface RecordOut {
  value?: Buffer;
  offset?: Int64;
  term?: Int64;
  type?: number;
  timestamp?: Int64;
  subject?: string;
  key?: Buffer;
}

export interface RecordFilter<N = string> {
  types: number[];
  commands: string[];
  ledgers: string[];
  accounts: string[];
  handles: N[];
  results: string[];
  event_types: string[];
}

export interface RecordFilterOut {
  types?: number[];
  commands?: string[];
  ledgers?: string[];
  accounts?: string[];
  handles?: Int64[];
  results?: string[];
  event_types?: string[];
}

export interface ResetConsumerRequest<N = string> {
  consumer: string;
  stream: string;
  partition?: number;
  to: string;
  offset?: N;
  time?: N;
}

export interface ResetConsumerRequestOut {
  consumer?: string;
  stream?: string;
  partition?: number;
  to?: string;
  offset?: Int64;
  time?: Int64;
}

export interface ResetConsumerResponse<N = string> {
  positions: ConsumerPosition<N>[];
}

export interface ResetConsumerResponseOut {
  positions?: ConsumerPositionOut[];
}

export interface ResumeWebhookRequest {
  name: string;
}

export interface ResumeWebhookRequestOut {
  name?: string;
}

export type ResumeWebhookResponse = object;

export type ResumeWebhookResponseOut = object;

export interface RotateWebhookSecretRequest<N = string> {
  name: string;
  overlap_ms?: N;
}

export interface RotateWebhookSecretRequestOut {
  name?: string;
  overlap_ms?: Int64;
}

export interface RotateWebhookSecretResponse {
  secret: string;
}

export interface RotateWebhookSecretResponseOut {
  secret?: string;
}

export interface Server {
  id: string;
  rpc_addr: string;
  is_leader: boolean;
}

export interface ServerOut {
  id?: string;
  rpc_addr?: string;
  is_leader?: boolean;
}

export interface SetStreamRetentionRequest<N = string> {
  name: string;
  retention_bytes: N;
  retention_ms: N;
  no_retention_bytes: boolean;
  no_retention_ms: boolean;
}

export interface SetStreamRetentionRequestOut {
  name?: string;
  retention_bytes?: Int64;
  retention_ms?: Int64;
  no_retention_bytes?: boolean;
  no_retention_ms?: boolean;
}

export interface SetStreamRetentionResponse<N = string> {
  stream: Stream<N> | null;
}

export interface SetStreamRetentionResponseOut {
  stream?: StreamOut | null;
}

export interface Stream<N = string> {
  name: string;
  partitions: number;
  created_at: N;
  retention_bytes: N;
  retention_ms: N;
}

export interface StreamOut {
  name?: string;
  partitions?: number;
  created_at?: Int64;
  retention_bytes?: Int64;
  retention_ms?: Int64;
}

export interface StreamPartition<N = string> {
  partition: number;
  group: number;
  leader: string;
  members: string[];
  first_offset: N;
  next_offset: N;
}

export interface StreamPartitionOut {
  partition?: number;
  group?: number;
  leader?: string;
  members?: string[];
  first_offset?: Int64;
  next_offset?: Int64;
}

export interface UpdateConsumerRequest<N = string> {
  consumer: string;
  stream: string;
  filter: RecordFilter<N> | null;
  max_age_ms?: N;
  default_max_age: boolean;
  clear_filter: string[];
  all_records: boolean;
}

export interface UpdateConsumerRequestOut {
  consumer?: string;
  stream?: string;
  filter?: RecordFilterOut | null;
  max_age_ms?: Int64;
  default_max_age?: boolean;
  clear_filter?: string[];
  all_records?: boolean;
}

export type UpdateConsumerResponse = object;

export type UpdateConsumerResponseOut = object;

export interface UpdateWebhookRequest<N = string> {
  name: string;
  url?: string;
  filter: RecordFilter<N> | null;
  clear_filter: string[];
  batch_size?: number;
  concurrency?: number;
}

export interface UpdateWebhookRequestOut {
  name?: string;
  url?: string;
  filter?: RecordFilterOut | null;
  clear_filter?: string[];
  batch_size?: number;
  concurrency?: number;
}

export type UpdateWebhookResponse = object;

export type UpdateWebhookResponseOut = object;

export interface Webhook<N = string> {
  name: string;
  url: string;
  filter: RecordFilter<N> | null;
  state: string;
  reason: string;
  since: N;
  next_offset: N;
  lag: N;
  created_at: N;
  created_by: string;
  next_offsets: N[];
  batch_size?: number;
  concurrency?: number;
}

export interface WebhookOut {
  name?: string;
  url?: string;
  filter?: RecordFilterOut | null;
  state?: string;
  reason?: string;
  since?: Int64;
  next_offset?: Int64;
  lag?: Int64;
  created_at?: Int64;
  created_by?: string;
  next_offsets?: Int64[];
  batch_size?: number;
  concurrency?: number;
}

export interface LogDefinition extends ServiceDefinition {
  Consume: MethodDefinition<ConsumeRequestOut, ConsumeResponse>;
  ConsumeStream: MethodDefinition<ConsumeRequestOut, ConsumeResponse>;
  CreateStream: MethodDefinition<CreateStreamRequestOut, CreateStreamResponse>;
  CreateWebhook: MethodDefinition<CreateWebhookRequestOut, CreateWebhookResponse>;
  DeleteConsumer: MethodDefinition<DeleteConsumerRequestOut, DeleteConsumerResponse>;
  DeleteStream: MethodDefinition<DeleteStreamRequestOut, DeleteStreamResponse>;
  DeleteWebhook: MethodDefinition<DeleteWebhookRequestOut, DeleteWebhookResponse>;
  DescribeStream: MethodDefinition<DescribeStreamRequestOut, DescribeStreamResponse>;
  GetServers: MethodDefinition<GetServersRequestOut, GetServersResponse>;
  JoinConsumer: MethodDefinition<JoinConsumerRequestOut, JoinConsumerResponse>;
  ListStreams: MethodDefinition<ListStreamsRequestOut, ListStreamsResponse>;
  ListWebhooks: MethodDefinition<ListWebhooksRequestOut, ListWebhooksResponse>;
  PauseWebhook: MethodDefinition<PauseWebhookRequestOut, PauseWebhookResponse>;
  Produce: MethodDefinition<ProduceRequestOut, ProduceResponse>;
  ProduceStream: MethodDefinition<ProduceRequestOut, ProduceResponse>;
  ResetConsumer: MethodDefinition<ResetConsumerRequestOut, ResetConsumerResponse>;
  ResumeWebhook: MethodDefinition<ResumeWebhookRequestOut, ResumeWebhookResponse>;
  RotateWebhookSecret: MethodDefinition<RotateWebhookSecretRequestOut, RotateWebhookSecretResponse>;
  SetStreamRetention: MethodDefinition<SetStreamRetentionRequestOut, SetStreamRetentionResponse>;
  UpdateConsumer: MethodDefinition<UpdateConsumerRequestOut, UpdateConsumerResponse>;
  UpdateWebhook: MethodDefinition<UpdateWebhookRequestOut, UpdateWebhookResponse>;
}

export interface Messages {
  'log.v1.ConsumeRequest': MessageTypeDefinition<ConsumeRequestOut, ConsumeRequest>;
  'log.v1.ConsumeResponse': MessageTypeDefinition<ConsumeResponseOut, ConsumeResponse>;
  'log.v1.Consumer': MessageTypeDefinition<ConsumerOut, Consumer>;
  'log.v1.ConsumerMember': MessageTypeDefinition<ConsumerMemberOut, ConsumerMember>;
  'log.v1.ConsumerPosition': MessageTypeDefinition<ConsumerPositionOut, ConsumerPosition>;
  'log.v1.CreateStreamRequest': MessageTypeDefinition<CreateStreamRequestOut, CreateStreamRequest>;
  'log.v1.CreateStreamResponse': MessageTypeDefinition<CreateStreamResponseOut, CreateStreamResponse>;
  'log.v1.CreateWebhookRequest': MessageTypeDefinition<CreateWebhookRequestOut, CreateWebhookRequest>;
  'log.v1.CreateWebhookResponse': MessageTypeDefinition<CreateWebhookResponseOut, CreateWebhookResponse>;
  'log.v1.DeleteConsumerRequest': MessageTypeDefinition<DeleteConsumerRequestOut, DeleteConsumerRequest>;
  'log.v1.DeleteConsumerResponse': MessageTypeDefinition<DeleteConsumerResponseOut, DeleteConsumerResponse>;
  'log.v1.DeleteStreamRequest': MessageTypeDefinition<DeleteStreamRequestOut, DeleteStreamRequest>;
  'log.v1.DeleteStreamResponse': MessageTypeDefinition<DeleteStreamResponseOut, DeleteStreamResponse>;
  'log.v1.DeleteWebhookRequest': MessageTypeDefinition<DeleteWebhookRequestOut, DeleteWebhookRequest>;
  'log.v1.DeleteWebhookResponse': MessageTypeDefinition<DeleteWebhookResponseOut, DeleteWebhookResponse>;
  'log.v1.DescribeStreamRequest': MessageTypeDefinition<DescribeStreamRequestOut, DescribeStreamRequest>;
  'log.v1.DescribeStreamResponse': MessageTypeDefinition<DescribeStreamResponseOut, DescribeStreamResponse>;
  'log.v1.GetServersRequest': MessageTypeDefinition<GetServersRequestOut, GetServersRequest>;
  'log.v1.GetServersResponse': MessageTypeDefinition<GetServersResponseOut, GetServersResponse>;
  'log.v1.JoinConsumerRequest': MessageTypeDefinition<JoinConsumerRequestOut, JoinConsumerRequest>;
  'log.v1.JoinConsumerResponse': MessageTypeDefinition<JoinConsumerResponseOut, JoinConsumerResponse>;
  'log.v1.ListStreamsRequest': MessageTypeDefinition<ListStreamsRequestOut, ListStreamsRequest>;
  'log.v1.ListStreamsResponse': MessageTypeDefinition<ListStreamsResponseOut, ListStreamsResponse>;
  'log.v1.ListWebhooksRequest': MessageTypeDefinition<ListWebhooksRequestOut, ListWebhooksRequest>;
  'log.v1.ListWebhooksResponse': MessageTypeDefinition<ListWebhooksResponseOut, ListWebhooksResponse>;
  'log.v1.PartitionPosition': MessageTypeDefinition<PartitionPositionOut, PartitionPosition>;
  'log.v1.PauseWebhookRequest': MessageTypeDefinition<PauseWebhookRequestOut, PauseWebhookRequest>;
  'log.v1.PauseWebhookResponse': MessageTypeDefinition<PauseWebhookResponseOut, PauseWebhookResponse>;
  'log.v1.ProduceRequest': MessageTypeDefinition<ProduceRequestOut, ProduceRequest>;
  'log.v1.ProduceResponse': MessageTypeDefinition<ProduceResponseOut, ProduceResponse>;
  'log.v1.Record': MessageTypeDefinition<RecordOut, Record>;
  'log.v1.RecordFilter': MessageTypeDefinition<RecordFilterOut, RecordFilter>;
  'log.v1.ResetConsumerRequest': MessageTypeDefinition<ResetConsumerRequestOut, ResetConsumerRequest>;
  'log.v1.ResetConsumerResponse': MessageTypeDefinition<ResetConsumerResponseOut, ResetConsumerResponse>;
  'log.v1.ResumeWebhookRequest': MessageTypeDefinition<ResumeWebhookRequestOut, ResumeWebhookRequest>;
  'log.v1.ResumeWebhookResponse': MessageTypeDefinition<ResumeWebhookResponseOut, ResumeWebhookResponse>;
  'log.v1.RotateWebhookSecretRequest': MessageTypeDefinition<RotateWebhookSecretRequestOut, RotateWebhookSecretRequest>;
  'log.v1.RotateWebhookSecretResponse': MessageTypeDefinition<RotateWebhookSecretResponseOut, RotateWebhookSecretResponse>;
  'log.v1.Server': MessageTypeDefinition<ServerOut, Server>;
  'log.v1.SetStreamRetentionRequest': MessageTypeDefinition<SetStreamRetentionRequestOut, SetStreamRetentionRequest>;
  'log.v1.SetStreamRetentionResponse': MessageTypeDefinition<SetStreamRetentionResponseOut, SetStreamRetentionResponse>;
  'log.v1.Stream': MessageTypeDefinition<StreamOut, Stream>;
  'log.v1.StreamPartition': MessageTypeDefinition<StreamPartitionOut, StreamPartition>;
  'log.v1.UpdateConsumerRequest': MessageTypeDefinition<UpdateConsumerRequestOut, UpdateConsumerRequest>;
  'log.v1.UpdateConsumerResponse': MessageTypeDefinition<UpdateConsumerResponseOut, UpdateConsumerResponse>;
  'log.v1.UpdateWebhookRequest': MessageTypeDefinition<UpdateWebhookRequestOut, UpdateWebhookRequest>;
  'log.v1.UpdateWebhookResponse': MessageTypeDefinition<UpdateWebhookResponseOut, UpdateWebhookResponse>;
  'log.v1.Webhook': MessageTypeDefinition<WebhookOut, Webhook>;
}
