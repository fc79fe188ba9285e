/** The methods of `log.v1.Log` that manage streams and their consumers. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type CatalogStream } from '../../ledger/metadata/catalog-table';
import {
  type ConsumerPosition as PositionMessage,
  type DescribeStreamResponse,
  type Int64,
  type Stream,
} from '../../proto/log-v1';
import { deleteConsumer, resetConsumer } from '../../service/streams/consumers';
import {
  type ConsumerPosition,
  createStream,
  deleteStream,
  describeStream,
  listStreams,
  type StreamView,
} from '../../service/streams/streams';
import { type GrpcApi, type UnaryHandlers } from './grpc-api';
import { offsetOf } from './record-codec';

export function streamCalls(api: GrpcApi): UntypedServiceImplementation {
  const { node, partitions } = api;
  return api.unaryMethods({
    CreateStream: async (request, context) => ({ stream: streamToWire(await createStream(node, request, context)) }),
    ListStreams: async (_request, context) => ({ streams: (await listStreams(node, context)).map(streamToWire) }),
    DescribeStream: async ({ name }, context) =>
      describeStreamResponse(await describeStream(node, partitions, name, context)),
    DeleteStream: ({ name }, context) => deleteStream(node, name, context).then(() => ({})),
    async ResetConsumer({ consumer, stream, partition, to, offset }, context) {
      const reset = { consumer, stream, partition, to, offset: offset === undefined ? undefined : offsetOf(offset) };
      return { positions: (await resetConsumer(node, partitions, reset, context)).map(positionToWire) };
    },
    DeleteConsumer: (request, context) => deleteConsumer(node, request, context).then(() => ({})),
  } satisfies UnaryHandlers);
}

function streamToWire({ name, partitions, createdAt }: CatalogStream): Stream<Int64> {
  return { name, partitions: partitions.length, created_at: createdAt, retention_bytes: 0, retention_ms: 0 };
}

function describeStreamResponse({ stream, partitions, positions }: StreamView): DescribeStreamResponse<Int64> {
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
  };
}

function positionToWire({ consumer, partition, nextOffset, lag }: ConsumerPosition): PositionMessage<Int64> {
  return { consumer, partition, next_offset: nextOffset, lag };
}
