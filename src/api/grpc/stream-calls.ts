/** The methods of `log.v1.Log` that manage streams and their consumers. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type ConsumerFilter } from '../../ledger/commands/commands';
import { type CatalogStream } from '../../ledger/metadata/catalog-table';
import { type StreamRetention } from '../../ledger/metadata/stream-retention';
import { EVENT_RECORD_TYPE } from '../../proto/event-types';
import {
  type Consumer,
  type CreateStreamRequest,
  type RecordFilter,
  type ConsumerPosition as PositionMessage,
  type DescribeStreamResponse,
  type Int64,
  type SetStreamRetentionRequest,
  type Stream,
} from '../../proto/generated/log-v1';
import { invalid } from '../../service/errors';
import {
  type ConsumerView,
  deleteConsumer,
  describeConsumers,
  resetConsumer,
  updateConsumer,
} from '../../service/streams/consumers';
import {
  type ConsumerPosition,
  createStream,
  deleteStream,
  describeStream,
  listStreams,
  setStreamRetention,
  type StreamView,
} from '../../service/streams/streams';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';
import { offsetOf } from './record-codec';

export function streamCalls(api: GrpcApi): UntypedServiceImplementation {
  const { node, partitions } = api;
  return api.unaryMethods({
    async CreateStream(request, context) {
      const stream = { name: request.name, partitions: request.partitions, ...retentionOf(request) };
      return { stream: streamToWire(await createStream(node, stream, context)) };
    },
    SetStreamRetention: async (request, context) => ({
      stream: streamToWire(await setStreamRetention(node, request.name, retentionChangeOf(request), context)),
    }),
    ListStreams: async (_request, context) => ({ streams: (await listStreams(node, context)).map(streamToWire) }),
    async DescribeStream({ name }, context) {
      const view = await describeStream(node, partitions, name, context);
      return describeStreamResponse(view, await describeConsumers(node, view, context));
    },
    DeleteStream: ({ name }, context) => deleteStream(node, name, context).then(() => ({})),
    async ResetConsumer({ consumer, stream, partition, to, offset, time }, context) {
      const reset = {
        consumer,
        stream,
        partition,
        to,
        offset: offset === undefined ? undefined : offsetOf(offset),
        time: time === undefined ? undefined : Number(time),
      };
      return { positions: (await resetConsumer(node, partitions, reset, context)).map(positionToWire) };
    },
    async UpdateConsumer(
      { consumer, stream, filter, all_records, clear_filter, max_age_ms, default_max_age },
      context,
    ) {
      const settings = {
        filter: filter ?? undefined,
        allRecords: all_records,
        clearFilter: clear_filter,
        maxAgeMs: max_age_ms === undefined ? undefined : Number(max_age_ms),
        defaultMaxAge: default_max_age,
      };
      await updateConsumer(node, { consumer, stream, ...settings }, api.limits, context);
      return {};
    },
    DeleteConsumer: (request, context) => deleteConsumer(node, request, context).then(() => ({})),
  } satisfies UnaryHandlers);
}

function retentionOf(request: CreateStreamRequest): StreamRetention {
  return { retentionBytes: Number(request.retention_bytes), retentionMs: Number(request.retention_ms) };
}

/** On the wire, 0 cannot be told from an absent limit, so a flag removes one. */
function retentionChangeOf(request: SetStreamRetentionRequest): StreamRetention {
  const limitOf = (field: 'retention_bytes' | 'retention_ms'): number | undefined => {
    const limit = Number(request[field]);
    if (!request[`no_${field}`]) return limit || undefined;
    if (limit === 0) return 0;
    throw invalid(field, 'RETENTION_INVALID', `Give either ${field} or no_${field}, not both.`);
  };
  return { retentionBytes: limitOf('retention_bytes'), retentionMs: limitOf('retention_ms') };
}

function streamToWire({
  name,
  partitions,
  createdAt,
  retentionBytes = 0,
  retentionMs = 0,
}: CatalogStream): Stream<Int64> {
  return {
    name,
    partitions: partitions.length,
    created_at: createdAt,
    retention_bytes: retentionBytes,
    retention_ms: retentionMs,
  };
}

function describeStreamResponse(
  { stream, partitions, positions }: StreamView,
  consumers: readonly ConsumerView[],
): DescribeStreamResponse<Int64> {
  return {
    stream: streamToWire(stream),
    partitions: partitions.map(({ partition, group, leader, members, firstOffset, nextOffset }) => ({
      partition,
      group,
      leader,
      members: [...members],
      first_offset: firstOffset,
      next_offset: nextOffset,
    })),
    positions: positions.map(positionToWire),
    consumers: consumers.map(consumerToWire),
  };
}

function consumerToWire({ name, filter, maxAgeMs, oldestUnprocessedAgeMs, members }: ConsumerView): Consumer<Int64> {
  return {
    name,
    filter: filter ? filterToWire(filter) : null,
    ...(maxAgeMs !== undefined && { max_age_ms: maxAgeMs }),
    oldest_unprocessed_age_ms: oldestUnprocessedAgeMs,
    members: members.map((member) => ({ ...member, partitions: [...member.partitions] })),
  };
}

function filterToWire({ events, eventTypes, accounts, ledgers }: ConsumerFilter): RecordFilter<Int64> {
  return {
    types: events ? [EVENT_RECORD_TYPE] : [],
    event_types: [...eventTypes],
    accounts: [...accounts],
    ledgers: [...ledgers],
    commands: [],
    handles: [],
    results: [],
  };
}

function positionToWire({ consumer, partition, nextOffset, lag }: ConsumerPosition): PositionMessage<Int64> {
  return { consumer, partition, next_offset: nextOffset, lag };
}
