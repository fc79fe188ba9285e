/** The methods of `log.v1.Log` that manage streams and their consumers. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type CatalogStream } from '../../ledger/metadata/catalog-table';
import {
  type ConsumerPosition as PositionMessage,
  type DeleteConsumerRequest,
  type DeleteStreamRequest,
  type CreateStreamRequest,
  type CreateStreamResponse,
  type DescribeStreamResponse,
  type Int64,
  type ListStreamsResponse,
  type ResetConsumerRequest,
  type ResetConsumerResponse,
  type Stream,
  type DescribeStreamRequest,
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
import { type GrpcApi } from './grpc-api';
import { offsetOf } from './record-codec';

export function streamCalls(api: GrpcApi): UntypedServiceImplementation {
  const { node, partitions } = api;
  return {
    CreateStream: api.unary<CreateStreamRequest, CreateStreamResponse<Int64>>(
      'CreateStream',
      async (request, context) => ({ stream: streamOut(await createStream(node, request, context)) }),
    ),
    ListStreams: api.unary<object, ListStreamsResponse<Int64>>('ListStreams', async (_request, context) => ({
      streams: (await listStreams(node, context)).map(streamOut),
    })),
    DescribeStream: api.unary<DescribeStreamRequest, DescribeStreamResponse<Int64>>(
      'DescribeStream',
      async ({ name }, context) => describeStreamResponse(await describeStream(node, partitions, name, context)),
    ),
    DeleteStream: api.unary<DeleteStreamRequest, object>('DeleteStream', async ({ name }, context) => {
      await deleteStream(node, name, context);
      return {};
    }),
    ResetConsumer: api.unary<ResetConsumerRequest, ResetConsumerResponse<Int64>>(
      'ResetConsumer',
      async ({ consumer, stream, partition, to, offset }, context) => {
        const reset = { consumer, stream, partition, to, offset: offset === undefined ? undefined : offsetOf(offset) };
        return { positions: (await resetConsumer(node, partitions, reset, context)).map(positionOut) };
      },
    ),
    DeleteConsumer: api.unary<DeleteConsumerRequest, object>('DeleteConsumer', async (request, context) => {
      await deleteConsumer(node, request, context);
      return {};
    }),
  };
}

function streamOut({ name, partitions, createdAt }: CatalogStream): Stream<Int64> {
  return { name, partitions: partitions.length, created_at: createdAt };
}

function describeStreamResponse({ stream, partitions, positions }: StreamView): DescribeStreamResponse<Int64> {
  return {
    stream: streamOut(stream),
    partitions: partitions.map(({ partition, group, leader, members, firstOffset, nextOffset }) => ({
      partition,
      group,
      leader,
      members: [...members],
      first_offset: firstOffset,
      next_offset: nextOffset,
    })),
    positions: positions.map(positionOut),
  };
}

function positionOut({ consumer, partition, nextOffset, lag }: ConsumerPosition): PositionMessage<Int64> {
  return { consumer, partition, next_offset: nextOffset, lag };
}
