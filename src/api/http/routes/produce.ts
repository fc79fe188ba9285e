/** `POST /api/v1/records` and `/api/v1/streams/{name}/records`: appends application-defined records. */
import { settleWrites } from '../../../errors/settle-writes';
import { z } from 'zod';
import { type ProducedRecord } from '../../../log/produced-record';
import { needsOnListedObjects } from '../../../security/permissions/call-permissions';
import { streamObject } from '../../../security/permissions/objects';
import { checkProduced } from '../../../service/encode';
import { appendRecords } from '../../../service/write';
import { invalid } from '../../../service/errors';
import { type RecordDestination } from '../../../service/streams/partitions';
import { invalidIdempotencyKey, withIdempotencyKey } from '../idempotency-key';
import { asObject, invalidJson } from '../body';
import * as field from '../fields';
import { ok, replayHeaders, type Reply } from '../reply';
import { type BodyOf, requestBody } from '../request-body';
import { type HttpRequest, route, type Services } from '../route';
import { Integer, type Json, namedSchema } from '../schemas';

/**
 * Maximum number of records per request. Only empty records are small enough to reach this limit in a body of 1 MiB.
 */
const MAX_RECORDS = 80_000;

/**
 * Rejects text with unpaired surrogates. JSON allows such text, but UTF-8 cannot encode it, so two different keys could
 * be encoded as the same bytes.
 */
function utf8Field(text: z.ZodString): z.ZodOptional<z.ZodString> {
  return text.refine((value) => !/\p{Surrogate}/u.test(value), 'has an unpaired surrogate').optional();
}

const NewRecord = requestBody('NewRecord', {
  value: utf8Field(field.unboundedText()),
  value_base64: field.base64().optional().describe('Instead of `value`, for bytes that are not UTF-8.'),
  key: utf8Field(field.unboundedText()).describe('Records with the same key are in the same partition.'),
  key_base64: field.base64().optional().describe('Instead of `key`.'),
  partition: field.wholeNumber.nullish().describe('By default, the key selects the partition.'),
  idempotency_key: utf8Field(field.text()).describe('A record that is resent with the same key is appended only once.'),
});

const RecordPlaceSchema = namedSchema(
  'RecordPlace',
  z.object({ partition: Integer, offset: Integer, replayed: z.boolean().optional() }),
);
const ProduceResponseSchema = namedSchema('Produced', z.object({ records: z.array(RecordPlaceSchema) }));

const PRODUCE_DEFINITION = {
  permission: needsOnListedObjects('the stream', 'produce'),
  body: requestBody(
    'ProduceRequest',
    { records: field.listOf(NewRecord) },
    { example: { records: [{ value: 'paid', key: 'order-7' }] } },
  ),
  maxItems: MAX_RECORDS,
  idempotencyKey: 'idempotency_key',
  responses: {
    201: ['The partition and offset of each record, in the order of the request.', ProduceResponseSchema],
    409: 'An idempotency key belongs to another record.',
  },
} as const;

export const PRODUCE_ROUTES = [
  route('POST /api/v1/records', {
    ...PRODUCE_DEFINITION,
    id: 'produce',
    summary: 'Append records to the log of the ledger',
    authorize: (access) => access.authorize('produce', streamObject('')),
    handle: (request, services) => produce('', request, services),
  }),
  route('POST /api/v1/streams/{name}/records', {
    ...PRODUCE_DEFINITION,
    id: 'produceToStream',
    summary: 'Append records to a stream',
    authorize: (access, { name }) => access.authorize('produce', streamObject(name)),
    responses: { ...PRODUCE_DEFINITION.responses, 404: 'There is no such stream.' },
    handle: (request, services) => produce(request.params.name, request, services),
  }),
];

async function produce(
  stream: string,
  request: HttpRequest<BodyOf<typeof PRODUCE_DEFINITION.body>>,
  { node, limits, partitions }: Services,
): Promise<Reply<Json<typeof ProduceResponseSchema>>> {
  const rawRecords = request.body.records;
  if (rawRecords.length === 0) throw invalid('records', 'RECORD_REQUIRED', 'Give at least one record.');
  if (request.idempotencyKey !== undefined && rawRecords.length > 1) {
    throw invalidIdempotencyKey(
      'Idempotency-Key applies to a single record. With several records, give each its own idempotency_key.',
    );
  }
  const destinations: RecordDestination[] = [];
  const records = rawRecords.map((item: unknown, i) => {
    const json = withIdempotencyKey(asObject(item), 'idempotency_key', request.idempotencyKey);
    const fields = NewRecord.parse(json, `in records[${i}]`);
    const record = recordOf(fields);
    checkProduced(record, limits);
    // If the record has no key, choose its partition from the idempotency key. A retry must reach the same partition as
    // the original, because only that partition can detect the duplicate.
    const key = record.key.length > 0 ? record.key : Buffer.from(record.idempotencyKey, 'utf8');
    destinations.push({ stream, partition: fields.partition ?? undefined, key });
    return record;
  });
  const chosenPartitions = await partitions.choose(destinations, request.budget);
  const recordPlaces = new Array<Json<typeof RecordPlaceSchema>>(records.length);
  const groups = Map.groupBy(chosenPartitions.keys(), (i) => chosenPartitions[i]!.group);
  await settleWrites(
    [...groups.values()].map(async (indexes) => {
      const to = chosenPartitions[indexes[0]!]!;
      const batch = indexes.map((i) => records[i]!);
      const results = await appendRecords({ ledger: node.ledger }, to, batch, request);
      for (const [n, { offset, replayed }] of results.entries()) {
        recordPlaces[indexes[n]!] = { partition: to.partition, offset, ...(replayed && { replayed }) };
      }
    }),
  );
  return ok({ records: recordPlaces }, 201, replayHeaders(recordPlaces.every((place) => place.replayed)));
}

function recordOf(fields: BodyOf<typeof NewRecord>): ProducedRecord {
  const bytesOf = (name: 'value' | 'key'): Buffer => {
    const [text, bytes] = [fields[name], fields[`${name}_base64`]];
    if (text !== undefined && bytes) throw invalidJson(`a record has ${name} or ${name}_base64, not both`);
    return bytes ?? Buffer.from(text ?? '', 'utf8');
  };
  return { value: bytesOf('value'), key: bytesOf('key'), idempotencyKey: fields.idempotency_key ?? '' };
}
