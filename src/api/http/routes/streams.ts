/** `/api/v1/streams`: creates, shows and deletes streams, and resets, updates and deletes their consumers. */
import { z } from 'zod';
import { type CatalogStream } from '../../../ledger/metadata/catalog-table';
import { CHANGE_STREAM, LIST_STREAMS } from '../../../security/permissions/call-permissions';
import { EVENT_RECORD_TYPE } from '../../../proto/event-types';
import {
  type ConsumerView,
  deleteConsumer,
  describeConsumers,
  resetConsumer,
  updateConsumer,
} from '../../../service/streams/consumers';
import {
  type ConsumerPosition,
  createStream,
  deleteStream,
  describeStream,
  listStreams,
  type PartitionView,
  setStreamRetention,
} from '../../../service/streams/streams';
import { invalid } from '../../../service/errors';
import { type FilterRequest } from '../../../service/follow/record-filter';
import * as field from '../fields';
import { parseTime } from '../history-query';
import { ok } from '../reply';
import { requestBody } from '../request-body';
import { type Route, route } from '../route';
import { Integer, Microseconds, namedSchema, Text, view } from '../schemas';
import { timeZoneField } from '../zoned-body';

const RETENTION_FIELDS = {
  retention_bytes: field.wholeNumber.optional().describe('Size to which each partition is trimmed; at least 1 MiB.'),
  retention_ms: field.wholeNumber.optional().describe('Age after which records are deleted; at least ten seconds.'),
};

const StreamRequest = requestBody(
  'StreamRequest',
  {
    name: field.unboundedText().default('').describe('1 to 128 letters, digits, `.`, `_` and `-`.'),
    partitions: field.wholeNumber.default(1).meta({ minimum: 1, maximum: 1024 }),
    ...RETENTION_FIELDS,
  },
  { required: ['name'], example: { name: 'orders', partitions: 4 } },
);

const ResetRequest = requestBody(
  'ResetRequest',
  {
    to: field
      .unboundedText()
      .default('')
      .meta({ enum: ['earliest', 'latest'], description: 'Give this, `offset` or `time`.' }),
    offset: field.wholeNumber.optional().describe('The next record to read.'),
    time: field.text('2024-05-31T12:00:00Z').optional().describe('Go to the first record at or after this time.'),
    partition: field.wholeNumber.optional().describe('All partitions if omitted.'),
    time_zone: timeZoneField.describe(
      'The zone of `time`, if that has no offset. Default: that of the ledgers for their log, and UTC for other streams.',
    ),
  },
  { example: { to: 'earliest' } },
);

const textList = (example: string) => z.array(field.text(example), 'must be a list').default([]);

const FilterBody = requestBody(
  'ConsumerFilterRequest',
  {
    format: field.oneOf(['records', 'events']).describe('Only `events` takes the lists.'),
    types: textList('transfer.posted'),
    accounts: textList('wallets:*'),
    ledgers: textList('USD'),
  },
  { required: ['format'], example: { format: 'events', types: ['transfer.posted'] } },
);

const UpdateRequest = requestBody(
  'ConsumerUpdateRequest',
  {
    filter: field
      .objectOf(FilterBody, 'in filter')
      .optional()
      .describe('Replaces the format and the lists that it has. Members with another filter are ended.'),
    clear_filter: z
      .array(field.oneOf(['types', 'accounts', 'ledgers']), 'must be a list')
      .optional()
      .describe('The lists to remove from the filter.'),
    max_age_ms: field.wholeNumber
      .optional()
      .describe('Health reports an unprocessed record that is older: one second to 365 days, or 0 for never.'),
    default_max_age: field.flag.default(false).describe('Instead of `max_age_ms`: follow the default of the nodes.'),
  },
  { example: { max_age_ms: 93_600_000 } },
);

const STREAM_VIEW = view<CatalogStream>()({
  name: [Text, (stream) => stream.name],
  partitions: [Integer.describe('Number of partitions, which count from 0.'), (stream) => stream.partitions.length],
  created_at: [Microseconds, (stream) => stream.createdAt],
  retention_bytes: [Integer.optional(), (stream) => stream.retentionBytes],
  retention_ms: [Integer.optional(), (stream) => stream.retentionMs],
});

const PARTITION_VIEW = view<PartitionView>()({
  partition: [Integer, ({ partition }) => partition],
  group: [Integer.describe('Number of its Raft group.'), ({ group }) => group],
  leader: [Text.nullable().describe('Null if unknown.'), ({ leader }) => (leader === '' ? null : leader)],
  members: [z.array(Text), ({ members }) => members],
  first_offset: [Integer.describe('Offset of the first retained record.'), ({ firstOffset }) => firstOffset],
  next_offset: [Integer.describe('Offset that the next record will get.'), ({ nextOffset }) => nextOffset],
});

const CONSUMER_POSITION_VIEW = view<ConsumerPosition>()({
  consumer: [Text, ({ consumer }) => consumer],
  partition: [Integer, ({ partition }) => partition],
  lag: [Integer.describe('Number of records not yet processed.'), ({ lag }) => lag],
  next_offset: [Integer.describe('All records before it have been processed.'), ({ nextOffset }) => nextOffset],
});

const Texts = z.array(Text);
const CONSUMER_VIEW = view<ConsumerView>()({
  name: [Text, ({ name }) => name],
  filter: [
    z
      .object({ format: z.enum(['records', 'events']), types: Texts, accounts: Texts, ledgers: Texts })
      .optional()
      .describe('Missing if the consumer has stored none yet, or if the caller may only produce.'),
    ({ filter }) =>
      filter && {
        format: filter.events ? ('events' as const) : ('records' as const),
        types: filter.eventTypes,
        accounts: filter.accounts,
        ledgers: filter.ledgers,
      },
  ],
  max_age_ms: [
    Integer.optional().describe('0 if health never reports the age. Missing if the default of the nodes applies.'),
    ({ maxAgeMs }) => maxAgeMs,
  ],
  oldest_unprocessed_age_ms: [
    Integer.describe('0 if all records have been processed.'),
    ({ oldestUnprocessedAgeMs }) => oldestUnprocessedAgeMs,
  ],
  members: [z.array(z.object({ id: Text, node: Text, partitions: z.array(Integer) })), ({ members }) => members],
});

const StreamSchema = namedSchema('Stream', z.object(STREAM_VIEW.shape));
export const StreamsSchema = namedSchema('Streams', z.object({ streams: z.array(z.object(STREAM_VIEW.shape)) }));
const PositionsSchema = z.array(z.object(CONSUMER_POSITION_VIEW.shape));
const CONSUMER_LISTS = { positions: PositionsSchema, consumers: z.array(z.object(CONSUMER_VIEW.shape)) };
export const StreamDescriptionSchema = namedSchema(
  'StreamDescription',
  z.object({ ...STREAM_VIEW.shape, partitions: z.array(z.object(PARTITION_VIEW.shape)), ...CONSUMER_LISTS }),
);
export const ConsumersSchema = namedSchema('Consumers', z.object(CONSUMER_LISTS));
const ResetPositionsSchema = namedSchema('ResetPositions', z.object({ positions: PositionsSchema }));
const UpdatedConsumerSchema = namedSchema('UpdatedConsumer', z.object({ updated: Text }));
const DeletedConsumerSchema = namedSchema('DeletedConsumer', z.object({ deleted: Text }));

export const STREAM_ROUTES = [
  route('POST /api/v1/streams', {
    id: 'createStream',
    isChange: true,
    summary: 'Create a stream; repeating the request returns the same stream',
    permission: CHANGE_STREAM,
    body: StreamRequest,
    responses: {
      201: ['The stream.', StreamSchema],
      409: 'The stream exists with a different number of partitions or other limits.',
    },
    async handle(request, { node }) {
      const { name, partitions, retention_bytes: retentionBytes, retention_ms: retentionMs } = request.body;
      const stream = await createStream(node, { name, partitions, retentionBytes, retentionMs }, request);
      return ok(STREAM_VIEW.json(stream), 201);
    },
  }),
  route('POST /api/v1/streams/{name}/retention', {
    id: 'setStreamRetention',
    isChange: true,
    summary: 'Change the retention limits of a stream; an omitted limit stays as it is, and 0 removes one',
    permission: CHANGE_STREAM,
    body: requestBody('RetentionRequest', RETENTION_FIELDS, { example: { retention_ms: 604_800_000 } }),
    responses: { 200: ['The stream.', StreamSchema], 404: 'There is no such stream.' },
    async handle(request, { node }) {
      const { retention_bytes: retentionBytes, retention_ms: retentionMs } = request.body;
      const stream = await setStreamRetention(node, request.params.name, { retentionBytes, retentionMs }, request);
      return ok(STREAM_VIEW.json(stream));
    },
  }),
  route('GET /api/v1/streams', {
    id: 'listStreams',
    summary: 'List the streams that the caller may access, ordered by name',
    permission: LIST_STREAMS,
    responses: { 200: ['The streams.', StreamsSchema] },
    handle: async (request, { node }) => ok({ streams: (await listStreams(node, request)).map(STREAM_VIEW.json) }),
  }),
  route('GET /api/v1/streams/{name}', {
    id: 'describeStream',
    summary: 'Get the nodes and offsets of the partitions of a stream',
    permission: LIST_STREAMS,
    responses: { 200: ['The stream.', StreamDescriptionSchema], 404: 'There is no such stream.' },
    async handle(request, { node, partitions }) {
      const streamView = await describeStream(node, partitions, request.params.name, request);
      const positions = streamView.positions.map(CONSUMER_POSITION_VIEW.json);
      return ok({
        ...STREAM_VIEW.json(streamView.stream),
        partitions: streamView.partitions.map(PARTITION_VIEW.json),
        positions,
        consumers: (await describeConsumers(node, streamView, request)).map(CONSUMER_VIEW.json),
      });
    },
  }),
  route('DELETE /api/v1/streams/{name}', {
    id: 'deleteStream',
    isChange: true,
    summary: 'Delete a stream with all its records',
    permission: CHANGE_STREAM,
    responses: {
      200: ['The stream was deleted.', namedSchema('DeletedStream', z.object({ deleted: Text }))],
      404: 'There is no such stream.',
    },
    async handle(request, { node }) {
      await deleteStream(node, request.params.name, request);
      return ok({ deleted: request.params.name });
    },
  }),
  route('GET /api/v1/consumers', {
    id: 'listConsumers',
    summary: "Get the positions, members and settings of the named consumers of the ledger's log",
    permission: LIST_STREAMS,
    responses: { 200: ['The consumers.', ConsumersSchema] },
    async handle(request, { node, partitions }) {
      const streamView = await describeStream(node, partitions, '', request);
      return ok({
        positions: streamView.positions.map(CONSUMER_POSITION_VIEW.json),
        consumers: (await describeConsumers(node, streamView, request)).map(CONSUMER_VIEW.json),
      });
    },
  }),
  ...consumerRoutes('/api/v1/consumers/{consumer}', 'Consumer'),
  ...consumerRoutes('/api/v1/streams/{name}/consumers/{consumer}', 'StreamConsumer'),
];

/** Returns the routes that reset, update and delete a consumer. A path without a stream refers to the ledger's log. */
function consumerRoutes(
  path: '/api/v1/consumers/{consumer}' | '/api/v1/streams/{name}/consumers/{consumer}',
  noun: string,
): Route[] {
  const errors = { 404: 'There is no such consumer.', 422: 'The consumer has active members.' };
  const consumerAndStreamOf = ({ consumer, name = '' }: { consumer: string; name?: string }) => ({
    consumer,
    stream: name,
  });
  return [
    route(`POST ${path}/reset`, {
      id: `reset${noun}`,
      isChange: true,
      summary: 'Move the positions of a named consumer that has no members',
      permission: CHANGE_STREAM,
      body: ResetRequest,
      responses: { 200: ['The new positions.', ResetPositionsSchema], ...errors },
      async handle(request, { node, partitions }) {
        const { to, offset, partition } = request.body;
        const time = parseTime(request.body.time ?? null, 'time', request.body.time_zone);
        const reset = { ...consumerAndStreamOf(request.params), to, offset, time, partition };
        return ok({
          positions: (await resetConsumer(node, partitions, reset, request)).map(CONSUMER_POSITION_VIEW.json),
        });
      },
    }),
    route(`PATCH ${path}`, {
      id: `update${noun}`,
      isChange: true,
      summary: 'Change the filter or the maximum age of a named consumer; what is left out stays as it is',
      permission: CHANGE_STREAM,
      body: UpdateRequest,
      responses: { 200: ['The consumer was updated.', UpdatedConsumerSchema], 404: errors[404] },
      async handle(request, { node, limits }) {
        const name = consumerAndStreamOf(request.params);
        const { filter: given, max_age_ms: maxAgeMs, default_max_age: defaultMaxAge } = request.body;
        const filter = given && filterRequestOf(given);
        const allRecords = given?.format === 'records';
        const clearFilter = (request.body.clear_filter ?? []).map((list) => (list === 'types' ? 'event_types' : list));
        const change = { filter: allRecords ? undefined : filter, allRecords, clearFilter };
        await updateConsumer(node, { ...name, ...change, maxAgeMs, defaultMaxAge }, limits, request);
        return ok({ updated: name.consumer });
      },
    }),
    route(`DELETE ${path}`, {
      id: `delete${noun}`,
      isChange: true,
      summary: 'Delete a named consumer that has no members',
      permission: CHANGE_STREAM,
      responses: { 200: ['The consumer was deleted.', DeletedConsumerSchema], ...errors },
      async handle(request, { node }) {
        await deleteConsumer(node, consumerAndStreamOf(request.params), request);
        return ok({ deleted: request.params.consumer });
      },
    }),
  ];
}

function filterRequestOf({ format, types, accounts, ledgers }: ReturnType<typeof FilterBody.parse>): FilterRequest {
  if (format === 'records' && types.length + accounts.length + ledgers.length > 0)
    throw invalid(
      'filter',
      'FILTER_INVALID',
      'A consumer of records reads all of them. For a selection, set "format" to "events".',
    );
  const recordTypes = format === 'events' ? [EVENT_RECORD_TYPE] : [];
  return { types: recordTypes, event_types: types, accounts, ledgers, commands: [], handles: [], results: [] };
}
