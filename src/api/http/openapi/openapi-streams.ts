/** OpenAPI paths and schemas for streams and their consumers. */
import { content, error, json, optionalField, path, unavailable } from './openapi-parts';
import { MICROSECONDS, NUMBER, object, request, TEXT } from './openapi-types';

const NAME = { ...TEXT, description: '1 to 128 letters, digits, `.`, `_` and `-`.' };

const STREAM = object({
  name: NAME,
  partitions: { type: 'integer', description: 'Number of partitions. They are numbered from 0.' },
  created_at: MICROSECONDS,
});

const PARTITION = object({
  partition: NUMBER,
  group: { type: 'integer', description: 'Number of its Raft group.' },
  leader: { type: ['string', 'null'], description: 'The leading node; null if unknown.' },
  members: { type: 'array', items: TEXT },
  first_offset: { type: 'integer', description: 'Offset of the first retained record.' },
  next_offset: { type: 'integer', description: 'Offset that the next record will get.' },
});

const POSITION = object({
  consumer: TEXT,
  partition: NUMBER,
  next_offset: { type: 'integer', description: 'All records before this offset have been processed.' },
  lag: { type: 'integer', description: 'Number of records not yet processed.' },
});

export const STREAM_SCHEMAS: Readonly<Record<string, object>> = {
  StreamRequest: request({ name: NAME, partitions: optionalField({ type: 'integer', minimum: 1, maximum: 1024 }, 1) }, [
    'name',
  ]),
  Stream: STREAM,
  Streams: object({ streams: { type: 'array', items: STREAM } }),
  StreamDescription: object({
    name: NAME,
    created_at: MICROSECONDS,
    partitions: { type: 'array', items: PARTITION },
    positions: { type: 'array', items: POSITION },
  }),
  DeletedStream: object({ deleted: NAME }),
  ResetRequest: request(
    {
      to: { type: 'string', enum: ['earliest', 'latest'], description: 'Give this or `offset`.' },
      offset: { type: 'integer', minimum: 0, description: 'The next record to read.' },
      partition: { type: 'integer', minimum: 0, description: 'Left out: all partitions.' },
    },
    [],
  ),
  ResetPositions: object({ positions: { type: 'array', items: POSITION } }),
  DeletedConsumer: object({ deleted: NAME }),
  ProduceRequest: request(
    { records: { type: 'array', minItems: 1, items: { $ref: '#/components/schemas/NewRecord' } } },
    ['records'],
  ),
  NewRecord: request(
    {
      value: optionalField(TEXT, ''),
      value_base64: { ...optionalField(TEXT, ''), description: 'Instead of `value`, for bytes that are not UTF-8.' },
      key: { ...optionalField(TEXT, ''), description: 'Records with the same key are in the same partition.' },
      key_base64: { ...optionalField(TEXT, ''), description: 'Instead of `key`.' },
      partition: { type: ['integer', 'null'], minimum: 0, description: 'By default, the key selects the partition.' },
      idempotency_key: {
        ...optionalField(TEXT, ''),
        description: 'A record that is resent with the same key is appended only once.',
      },
    },
    [],
  ),
  Produced: object({ records: { type: 'array', items: { $ref: '#/components/schemas/RecordPlace' } } }),
  RecordPlace: object({ partition: NUMBER, offset: { type: 'integer' }, replayed: { type: 'boolean' } }, [
    'partition',
    'offset',
  ]),
};

const IDEMPOTENCY_KEY = {
  name: 'Idempotency-Key',
  in: 'header',
  required: false,
  description: 'The `idempotency_key` of a request with one record.',
  schema: TEXT,
};

const EXAMPLE = { name: 'orders', partitions: 4, created_at: 1700000000000000 };

export function streamPaths(): Record<string, object> {
  const stream = path('name', 'The name of the stream.', 'orders');
  return {
    '/api/v1/streams': { get: listStreams(), post: createStream() },
    '/api/v1/streams/{name}': { get: describeStream(), delete: deleteStream() },
    '/api/v1/streams/{name}/records': { post: produceToStream() },
    '/api/v1/records': { post: produce() },
    '/api/v1/consumers/{consumer}': { delete: deleteConsumer('deleteConsumer', []) },
    '/api/v1/consumers/{consumer}/reset': { post: resetConsumer('resetConsumer', []) },
    '/api/v1/streams/{name}/consumers/{consumer}': { delete: deleteConsumer('deleteStreamConsumer', [stream]) },
    '/api/v1/streams/{name}/consumers/{consumer}/reset': { post: resetConsumer('resetStreamConsumer', [stream]) },
  };
}

function createStream(): object {
  const exists = error('stream_exists', 'There is a stream "orders" with 8 partitions. Their number never changes.');
  return {
    operationId: 'createStream',
    summary: 'Create a stream; repeating the request returns the same stream',
    requestBody: { required: true, content: content('StreamRequest', { name: 'orders', partitions: 4 }) },
    responses: {
      201: json('Stream', 'The stream.', EXAMPLE),
      400: json('Error', 'The request is invalid.', error('stream_name_invalid', 'The stream name is invalid.')),
      409: json('Error', 'The stream exists with a different number of partitions.', exists),
      ...unavailable(),
    },
  };
}

function listStreams(): object {
  return {
    operationId: 'listStreams',
    summary: 'List the streams that the caller may access, ordered by name',
    responses: { 200: json('Streams', 'The streams.', { streams: [EXAMPLE] }), ...unavailable() },
  };
}

function describeStream(): object {
  const partition = {
    partition: 0,
    group: 65536,
    leader: 'node-2',
    members: ['node-1', 'node-2', 'node-3'],
    first_offset: 0,
    next_offset: 42,
  };
  const positions = [{ consumer: 'billing', partition: 0, next_offset: 40, lag: 2 }];
  return {
    operationId: 'describeStream',
    summary: 'Get the nodes and offsets of the partitions of a stream',
    parameters: [path('name', 'The name.', 'orders')],
    responses: {
      200: json('StreamDescription', 'The stream.', { ...EXAMPLE, partitions: [partition], positions }),
      404: noStream(),
      ...unavailable(),
    },
  };
}

function deleteStream(): object {
  return {
    operationId: 'deleteStream',
    summary: 'Delete a stream with all its records',
    parameters: [path('name', 'The name.', 'orders')],
    responses: { 200: json('DeletedStream', 'Deleted.', { deleted: 'orders' }), 404: noStream(), ...unavailable() },
  };
}

/** @param stream the stream's path parameter; empty for the ledger's log */
function resetConsumer(operationId: string, stream: readonly object[]): object {
  const positions = [{ consumer: 'billing', partition: 0, next_offset: 0, lag: 42 }];
  return {
    operationId,
    summary: 'Move the positions of a named consumer that has no members',
    parameters: [...stream, path('consumer', 'The name of the consumer.', 'billing')],
    requestBody: { required: true, content: content('ResetRequest', { to: 'earliest' }) },
    responses: { 200: json('ResetPositions', 'The new positions.', { positions }), ...consumerErrors() },
  };
}

function deleteConsumer(operationId: string, stream: readonly object[]): object {
  return {
    operationId,
    summary: 'Delete a named consumer that has no members',
    parameters: [...stream, path('consumer', 'The name of the consumer.', 'billing')],
    responses: { 200: json('DeletedConsumer', 'Deleted.', { deleted: 'billing' }), ...consumerErrors() },
  };
}

function consumerErrors(): object {
  return {
    400: json('Error', 'The request is invalid.', error('consumer_name_invalid', 'The consumer name is invalid.')),
    404: json('Error', 'No such consumer.', error('consumer_not_found', 'This stream has no consumer "billing".')),
    422: json(
      'Error',
      'The consumer has active members.',
      error('consumer_active', 'The consumer "billing" has members.'),
    ),
    ...unavailable(),
  };
}

function produce(): object {
  return {
    operationId: 'produce',
    summary: 'Append records to the log of the ledger',
    parameters: [IDEMPOTENCY_KEY],
    requestBody: {
      required: true,
      content: content('ProduceRequest', { records: [{ value: 'paid', key: 'order-7' }] }),
    },
    responses: {
      201: json('Produced', 'The partition and offset of each record, in the order of the request.', {
        records: [{ partition: 0, offset: 42 }],
      }),
      400: json('Error', 'The request is invalid.', error('record_too_large', 'The value has 2000000 bytes.')),
      409: json(
        'Error',
        'An idempotency key belongs to another record.',
        error('idempotency_key_reused', 'The idempotency key "order-7" belongs to the record at offset 41.'),
      ),
      ...unavailable(),
    },
  };
}

function produceToStream(): object {
  const { responses, ...rest } = produce() as { responses: object };
  return {
    ...rest,
    operationId: 'produceToStream',
    summary: 'Append records to a stream',
    parameters: [path('name', 'The name.', 'orders'), IDEMPOTENCY_KEY],
    responses: { ...responses, 404: noStream() },
  };
}

function noStream(): object {
  return json('Error', 'No such stream.', error('stream_not_found', 'There is no stream "orders".'));
}
