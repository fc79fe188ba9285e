/**
 * The messages of proto/log/v1/log.proto as proto-loader decodes them. 64-bit integers are received as decimal strings,
 * and may also be sent as safe integers. Types with the suffix `Out` describe messages to send, and the others describe
 * received messages.
 */
import { type MethodDefinition, type ServiceDefinition } from '@grpc/grpc-js';

/** A 64-bit integer in a message to send. */
export type Int64 = string | number;

export interface Record {
  value: Buffer;
  offset: string;
  term: string;
  type: number;
  timestamp: string;
  subject: string;
  /** Empty if the record has no key. */
  key: Buffer;
}

export interface RecordOut {
  value: Buffer;
  offset?: Int64;
  term?: Int64;
  type?: number;
  timestamp?: Int64;
  subject?: string;
  key?: Buffer;
}

export interface ProduceRequest {
  record: Record | null;
  /** Empty for the default stream. */
  stream: string;
  partition?: number;
  producer_id: string;
  producer_epoch: number;
  sequence: string;
  idempotency_key: string;
}

export interface ProduceRequestOut {
  record: RecordOut;
  stream?: string;
  partition?: number;
  producer_id?: Int64;
  producer_epoch?: number;
  sequence?: Int64;
  idempotency_key?: string;
}

export interface ProduceResponse {
  offset: string;
  partition: number;
  replayed: boolean;
}

export interface ProduceResponseOut {
  offset: Int64;
  partition?: number;
  replayed?: boolean;
}

export interface RecordFilter<N = string> {
  types: number[];
  commands: string[];
  ledgers: string[];
  accounts: string[];
  handles: N[];
  results: string[];
}

export interface ConsumeRequest {
  offset: string;
  filter: RecordFilter | null;
  /** Empty for the default stream. */
  stream: string;
  partition: number;
}

export interface ConsumeRequestOut {
  offset: Int64;
  filter?: Partial<RecordFilter<Int64>>;
  stream?: string;
  partition?: number;
}

export interface ConsumeResponse {
  record: Record | null;
  next_offset: string;
}

export interface ConsumeResponseOut {
  record?: RecordOut;
  next_offset?: Int64;
}

export interface Server {
  id: string;
  rpc_addr: string;
  is_leader: boolean;
}

export interface GetServersResponse {
  servers: Server[];
}

export interface Stream<N = string> {
  name: string;
  partitions: number;
  created_at: N;
}

export interface CreateStreamRequest {
  name: string;
  /** Number of partitions, where 0 means 1. */
  partitions: number;
}

export interface CreateStreamResponse<N = string> {
  stream: Stream<N> | null;
}

export interface ListStreamsResponse<N = string> {
  streams: Stream<N>[];
}

export interface StreamRequest {
  name: string;
}

export interface StreamPartition<N = string> {
  partition: number;
  group: number;
  leader: string;
  members: string[];
  first_offset: N;
  next_offset: N;
}

export interface ConsumerPosition<N = string> {
  consumer: string;
  partition: number;
  next_offset: N;
  lag: N;
}

export interface DescribeStreamResponse<N = string> {
  stream: Stream<N> | null;
  partitions: StreamPartition<N>[];
  positions: ConsumerPosition<N>[];
}

export interface PartitionPosition<N = string> {
  partition: number;
  next_offset: N;
}

export interface JoinConsumerRequest<N = string> {
  consumer: string;
  stream: string;
  done: PartitionPosition<N>[];
}

export interface JoinConsumerResponse {
  record: Record | null;
  partition: number;
  assigned: PartitionPosition[];
}

export interface JoinConsumerResponseOut {
  record?: RecordOut;
  partition?: number;
  assigned?: PartitionPosition<Int64>[];
}

export interface ConsumerRequest {
  consumer: string;
  stream: string;
}

export interface ResetConsumerRequest<N = string> extends ConsumerRequest {
  partition?: number;
  to: string;
  offset?: N;
}

export interface ResetConsumerResponse<N = string> {
  positions: ConsumerPosition<N>[];
}

export interface CreateWebhookRequest {
  name: string;
  url: string;
  filter: RecordFilter | null;
  from?: string;
}

export interface CreateWebhookRequestOut {
  name: string;
  url: string;
  filter?: Partial<RecordFilter<Int64>>;
  from?: Int64;
}

export interface CreateWebhookResponse {
  secret: string;
}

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
}

export interface ListWebhooksRequest {
  full_urls: boolean;
}

export interface ListWebhooksResponse<N = string> {
  webhooks: Webhook<N>[];
}

export interface WebhookRequest {
  name: string;
}

export interface RotateWebhookSecretRequest<N = string> {
  name: string;
  overlap_ms?: N;
}

/** The service from the client's point of view, with the request and response type of each method. */
export interface LogDefinition extends ServiceDefinition {
  Produce: MethodDefinition<ProduceRequestOut, ProduceResponse>;
  Consume: MethodDefinition<ConsumeRequestOut, ConsumeResponse>;
  ProduceStream: MethodDefinition<ProduceRequestOut, ProduceResponse>;
  ConsumeStream: MethodDefinition<ConsumeRequestOut, ConsumeResponse>;
  GetServers: MethodDefinition<object, GetServersResponse>;
  CreateStream: MethodDefinition<Partial<CreateStreamRequest>, CreateStreamResponse>;
  ListStreams: MethodDefinition<object, ListStreamsResponse>;
  DescribeStream: MethodDefinition<StreamRequest, DescribeStreamResponse>;
  DeleteStream: MethodDefinition<StreamRequest, object>;
  JoinConsumer: MethodDefinition<Partial<JoinConsumerRequest<Int64>>, JoinConsumerResponse>;
  ResetConsumer: MethodDefinition<Partial<ResetConsumerRequest<Int64>>, ResetConsumerResponse>;
  DeleteConsumer: MethodDefinition<ConsumerRequest, object>;
  CreateWebhook: MethodDefinition<CreateWebhookRequestOut, CreateWebhookResponse>;
  ListWebhooks: MethodDefinition<Partial<ListWebhooksRequest>, ListWebhooksResponse>;
  DeleteWebhook: MethodDefinition<WebhookRequest, object>;
  PauseWebhook: MethodDefinition<WebhookRequest, object>;
  ResumeWebhook: MethodDefinition<WebhookRequest, object>;
  RotateWebhookSecret: MethodDefinition<RotateWebhookSecretRequest<Int64>, CreateWebhookResponse>;
}
