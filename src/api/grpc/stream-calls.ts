/** The methods of `log.v1.Log` that manage streams and their consumers. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type CatalogStream } from '../../ledger/tables/catalog-table';
import {
  type ConsumerPosition as PositionMessage,
  type ConsumerRequest,
  type CreateStreamRequest,
  type CreateStreamResponse,
  type DescribeStreamResponse,
  type Int64,
  type ListStreamsResponse,
  type ResetConsumerRequest,
  type ResetConsumerResponse,
  type Stream,
  type StreamRequest,
} from '../../proto/log-v1';
import { deleteConsumer, resetConsumer } from '../consumers';
import {
  type ConsumerPosition,
  createStream,
  deleteStream,
  describeStream,
  listStreams,
  type StreamView,
} from '../streams';
import { type Door } from './door';
import { offsetOf } from './record-codec';

export function streamCalls(door: Door): UntypedServiceImplementation {
  const { port, partitions } = door;
  return {
    CreateStream: door.unary<CreateStreamRequest, CreateStreamResponse<Int64>>(
      'CreateStream',
      async (request, context) => ({ stream: streamOut(await createStream(port, request, context)) }),
    ),
    ListStreams: door.unary<object, ListStreamsResponse<Int64>>('ListStreams', async (_request, context) => ({
      streams: (await listStreams(port, context)).map(streamOut),
    })),
    DescribeStream: door.unary<StreamRequest, DescribeStreamResponse<Int64>>(
      'DescribeStream',
      async ({ name }, context) => describedOut(await describeStream(port, partitions, name, context)),
    ),
    DeleteStream: door.unary<StreamRequest, object>('DeleteStream', async ({ name }, context) => {
      await deleteStream(port, name, context);
      return {};
    }),
    ResetConsumer: door.unary<ResetConsumerRequest, ResetConsumerResponse<Int64>>(
      'ResetConsumer',
      async ({ consumer, stream, partition, to, offset }, context) => {
        const reset = { consumer, stream, partition, to, offset: offset === undefined ? undefined : offsetOf(offset) };
        return { positions: (await resetConsumer(port, partitions, reset, context)).map(positionOut) };
      },
    ),
    DeleteConsumer: door.unary<ConsumerRequest, object>('DeleteConsumer', async (request, context) => {
      await deleteConsumer(port, request, context);
      return {};
    }),
  };
}

function streamOut({ name, partitions, createdAt }: CatalogStream): Stream<Int64> {
  return { name, partitions: partitions.length, created_at: createdAt };
}

function describedOut({ stream, partitions, positions }: StreamView): DescribeStreamResponse<Int64> {
  return {
    stream: streamOut(stream),
    partitions: partitions.map(({ partition, group, leader, members, firstOffset, nextOffset }) => ({
      ...{ partition, group, leader, members: [...members] },
      ...{ first_offset: firstOffset, next_offset: nextOffset },
    })),
    positions: positions.map(positionOut),
  };
}

function positionOut({ consumer, partition, nextOffset, lag }: ConsumerPosition): PositionMessage<Int64> {
  return { consumer, partition, next_offset: nextOffset, lag };
}
