/** Handles Produce calls, either singly or as a combination. All records of a combination go to the same partition. */
import { type ProducedRecord } from '../../../log/produced-record';
import { type ProduceRequest, type ProduceResponseOut } from '../../../proto/generated/log-v1';
import { streamObject } from '../../../security/permissions/objects';
import { type CallContext } from '../../../service/call-context';
import { noteRefusal } from '../../../service/deadline';
import { checkIdempotencyKey, idOfKey } from '../../../service/ledger/repeated-changes';
import { AppendCombiner } from '../../../service/streams/append-combiner';
import { FailedCall, type CallCombiner, mapCalls } from './call-combiner';
import { type GrpcApi } from '../grpc-api';
import { destinationOf, producedRecord, produceResponse } from '../record-codec';

export class ProduceCombiner implements CallCombiner<ProduceRequest, ProduceResponseOut> {
  private readonly appendCombiner: AppendCombiner;

  constructor(private readonly api: GrpcApi) {
    this.appendCombiner = new AppendCombiner(api.node);
  }

  canJoin(first: ProduceRequest, next: ProduceRequest): boolean {
    const hasFixedPartition = first.stream === '' || first.partition !== undefined;
    const hasSameDestination = first.stream === next.stream && first.partition === next.partition;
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
    const recordsOrFailures = mapCalls(requests, (request) => producedRecord(withKeyOf(context, request), limits));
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

/** The metadata of a unary call stands in for the field. A record that names itself is already safe to repeat. */
function withKeyOf({ idempotencyKey }: CallContext, request: ProduceRequest): ProduceRequest {
  if (!idempotencyKey || !hasNoDeduplication(request)) return request;
  checkIdempotencyKey(idempotencyKey);
  return { ...request, idempotency_key: idOfKey(idempotencyKey) };
}

/**
 * Whether a record has no idempotency key and no producer. A record that has either can be refused as a duplicate or as
 * out of sequence, and that refusal would fail every record in the same chunk.
 */
function hasNoDeduplication({ idempotency_key: idempotencyKey, producer_id: producer }: ProduceRequest): boolean {
  return idempotencyKey === '' && producer === '0';
}

function hasKey({ record }: ProduceRequest): boolean {
  return record !== null && record.key.length > 0;
}
