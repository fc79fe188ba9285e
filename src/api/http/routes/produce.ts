/** `POST /api/v1/records` and `/api/v1/streams/{name}/records`: appends application-defined records. */
import { type AppendedRecord } from '../../../group/append-once';
import { type Limits } from '../../../group/limits';
import { type ProducedRecord } from '../../../log/produced-record';
import { streamObject } from '../../../security/permissions/objects';
import { appendRecords, checkProduced } from '../../../service/streams/append-records';
import { invalid } from '../../../service/errors';
import { type Partitions, type RecordDestination } from '../../../service/streams/partitions';
import {
  asObject,
  base64Bytes,
  type JsonObject,
  invalidJson,
  optionalInteger,
  optionalText,
  parseObject,
  refuseUnknownFields,
} from '../body';
import { invalidIdempotencyKey, withIdempotencyKey } from '../idempotency-key';
import { NO_PARAMETERS } from '../query';
import { ok, type Reply } from '../reply';
import { endpoint, type HttpRequest, type Methods } from '../router';
import { REPLAYED } from './transfers';
import { type Backend } from '../../../service/backend';

const FIELDS = ['value', 'value_base64', 'key', 'key_base64', 'partition', 'idempotency_key'];
/** Maximum number of records per request. A body of 1 MiB cannot hold this many unless they are empty. */
const MAX_RECORDS = 80_000;

export function produceRoutes(node: Backend, limits: Limits, partitions: Partitions): Record<string, Methods> {
  const methods: Methods = {
    POST: {
      ...endpoint(NO_PARAMETERS, (request) => produce(node, limits, partitions, request)),
      maxItems: MAX_RECORDS,
    },
  };
  return { '/api/v1/records': methods, '/api/v1/streams/{name}/records': methods };
}

async function produce(node: Backend, limits: Limits, partitions: Partitions, request: HttpRequest): Promise<Reply> {
  const stream = request.params['name'] ?? '';
  request.access.authorize('produce', streamObject(stream));
  const body = parseObject(request.body);
  const given = body['records'];
  refuseUnknownFields(body, ['records']);
  if (!Array.isArray(given)) throw invalidJson('records must be a list');
  if (given.length === 0) throw invalid('records', 'RECORD_REQUIRED', 'Give at least one record.');
  if (request.idempotencyKey !== undefined && given.length > 1) {
    throw invalidIdempotencyKey(
      'Idempotency-Key applies to a single record. With several records, give each its own idempotency_key.',
    );
  }
  const places: RecordDestination[] = [];
  const records = given.map((item: unknown, i) => {
    const fields = withIdempotencyKey(asObject(item), 'idempotency_key', request.idempotencyKey);
    refuseUnknownFields(fields, FIELDS, `in records[${i}]`);
    const record = parseRecord(fields);
    checkProduced(record, limits);
    // Without a key, route by the idempotency key, because only the partition that has a record can detect its
    // duplicate.
    const key = record.key.length > 0 ? record.key : Buffer.from(record.idempotencyKey, 'utf8');
    places.push({ stream, partition: optionalInteger(fields, 'partition'), key });
    return record;
  });
  const chosen = await partitions.choose(places, request.budget);
  const appended = new Array<object>(records.length);
  const groups = new Map<number, number[]>();
  for (const [i, { group }] of chosen.entries()) {
    const indexes = groups.get(group);
    if (indexes) indexes.push(i);
    else groups.set(group, [i]);
  }
  await Promise.all(
    [...groups.values()].map(async (indexes) => {
      const { port: to, partition } = chosen[indexes[0]!]!;
      const batch = indexes.map((i) => records[i]!);
      const done = await appendRecords(node, to, batch, request);
      for (const [n, i] of indexes.entries()) appended[i] = appendedJson(done[n]!, partition);
    }),
  );
  return ok({ records: appended }, 201, appended.every((place) => 'replayed' in place) ? REPLAYED : {});
}

function parseRecord(fields: JsonObject): ProducedRecord {
  return {
    value: parseBytes(fields, 'value'),
    key: parseBytes(fields, 'key'),
    idempotencyKey: parseUtf8Text(fields, 'idempotency_key') ?? '',
  };
}

/**
 * Reads a field given as text, or as `<name>_base64` for bytes that are not UTF-8. Consumers see the same field names.
 */
function parseBytes(fields: JsonObject, name: string): Buffer {
  const text = parseUtf8Text(fields, name);
  const encoded = `${name}_base64`;
  if (text === undefined) return base64Bytes(fields, encoded);
  if (optionalText(fields, encoded) === undefined) return Buffer.from(text, 'utf8');
  throw invalidJson(`a record has ${name} or ${encoded}, not both`);
}

/**
 * Refuses unpaired surrogates. JSON allows them, but UTF-8 cannot encode them, so different keys would become equal.
 */
function parseUtf8Text(fields: JsonObject, name: string): string | undefined {
  const text = optionalText(fields, name);
  if (text !== undefined && /\p{Surrogate}/u.test(text)) throw invalidJson(`${name} has an unpaired surrogate`);
  return text;
}

function appendedJson({ offset, replayed }: AppendedRecord, partition: number): object {
  return { partition, offset, ...(replayed && { replayed }) };
}
