/** Handles Produce calls, either singly or as a combination. All records of a combination go to the same partition. */
import { hash } from 'node:crypto';
import { DERIVED_KEY_PREFIX, type ProducedRecord } from '../../../log/produced-record';
import { type ProduceRequest, type ProduceResponseOut } from '../../../proto/generated/log-v1';
import { streamObject } from '../../../security/permissions/objects';
import { type CallContext } from '../../../service/call-context';
import { noteRefusal } from '../../../service/deadline';
import { AppendCombiner } from '../../../service/streams/append-combiner';
import { FailedCall, type CallCombiner, mapCalls } from './call-combiner';
import { type GrpcApi } from '../grpc-api';
import { destinationOf, hasNoDeduplication, producedRecord, produceResponse } from '../record-codec';

const DIGEST_BYTES = 16;

export class ProduceCombiner implements CallCombiner<ProduceRequest, ProduceResponseOut> {
  private readonly appendCombiner: AppendCombiner;

  constructor(private readonly api: GrpcApi) {
    this.appendCombiner = new AppendCombiner(api.node);
  }

  canJoin(first: ProduceRequest, next: ProduceRequest): boolean {
    const hasFixedPartition = first.stream === '' || first.partition !== undefined;
    const hasSameDestination = first.stream === next.stream && first.partition === next.partition;
    // A record that is refused as a duplicate or as out of sequence would fail every record in the same chunk.
    return (
      hasFixedPartition &&
      hasSameDestination &&
      hasNoDeduplication(first) &&
      hasNoDeduplication(next) &&
      hasKey(first) === hasKey(next)
    );
  }

  async handle(
    requests: readonly ProduceRequest[],
    context: CallContext,
  ): Promise<(ProduceResponseOut | FailedCall)[]> {
    const { limits, partitions } = this.api;
    const first = requests[0]!;
    context.access.authorize('produce', streamObject(first.stream));
    const recordsOrFailures = mapCalls(requests, (request) => withKeyOf(context, producedRecord(request, limits)));
    for (const one of recordsOrFailures) if (one instanceof FailedCall) noteRefusal(context.budget, one.error);
    const records = recordsOrFailures.filter((record): record is ProducedRecord => !(record instanceof FailedCall));
    if (records[0] === undefined) return recordsOrFailures.filter((record) => record instanceof FailedCall);
    const [to] = await partitions.choose([destinationOf(first, records[0])], context.budget);
    const appendedRecords = await this.appendCombiner.append(to!, records, context);
    let next = 0;
    return recordsOrFailures.map((record) =>
      record instanceof FailedCall ? record : produceResponse(appendedRecords[next++]!, to!.partition),
    );
  }
}

/**
 * Lets the metadata of a unary call identify a record that does not identify itself. An interceptor may send one key
 * with several records, so only the same record of the same caller counts as a retry.
 */
function withKeyOf({ caller, idempotencyKey }: CallContext, record: ProducedRecord): ProducedRecord {
  if (!idempotencyKey || record.idempotencyKey !== '' || record.producer) return record;
  const content = [caller.subject, idempotencyKey, record.key.toString('base64'), hash('sha256', record.value)];
  const digest = hash('sha256', JSON.stringify(content), 'buffer').toString('base64url', 0, DIGEST_BYTES);
  return { ...record, idempotencyKey: DERIVED_KEY_PREFIX + digest };
}

function hasKey({ record }: ProduceRequest): boolean {
  return record !== null && record.key.length > 0;
}
