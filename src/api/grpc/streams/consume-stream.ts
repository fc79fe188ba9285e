/** `log.v1.Log.ConsumeStream`: an endless stream of records from a given offset, optionally filtered. */
import { type LogRecordView } from '../../../group/node-port';
import { RecordType } from '../../../log/chunk';
import { type ConsumeRequest, type ConsumeResponseOut } from '../../../proto/generated/log-v1';
import { streamObject } from '../../../security/permissions/objects';
import { type Budget } from '../../../service/deadline';
import { ApiError } from '../../../service/errors';
import { type FeedPage, recordPages } from '../../../service/follow/record-feed';
import { RecordFilter, refuseEmptyFilter } from '../../../service/follow/record-filter';
import { requireStartInLog } from '../../../service/streams/log-range';
import { type ReadPartition } from '../../../service/streams/partitions';
import { type GrpcApi } from '../grpc-api';
import { type SubscriptionCall, subscriptionStream, writeWithBackpressure } from '../calls/subscription-stream';
import { offsetOf, recordToWire } from '../record-codec';

/**
 * A response is sent once its values and keys add up to this size. The size is small because a reader buffers several
 * responses.
 */
const TARGET_RESPONSE_BYTES = 128 * 1024;

export function consumeStream(api: GrpcApi): (call: SubscriptionCall<ConsumeRequest, ConsumeResponseOut>) => void {
  return subscriptionStream(api, 'ConsumeStream', async (request, call, signal) => {
    const { stream } = request;
    const access = api.accessOf(call);
    access.authorize('consume', streamObject(stream));
    refuseEmptyFilter(request.filter);
    const filter = request.filter === null ? undefined : new RecordFilter(request.filter, api.limits);
    const budget = () => api.stepBudget(call);
    const from = offsetOf(request.offset);
    const { port, source, createdAt, explain } = await partitionToRead(api, request, budget());
    const options = { port, filter, source, budget, signal, time: api.time, lease: api.leaseOf(call) };
    try {
      await requireStartInLog(port, from, budget());
      const identity = confirmIdentity(api, request, createdAt);
      call.sendMetadata(api.leaderMetadata());
      if (request.cluster_id !== undefined || (request.stream_created_at !== undefined && stream !== ''))
        await writeWithBackpressure(call, identity, signal);
      for await (const page of recordPages(from, options)) {
        for (const response of responsesOf(page, request.max_records, filter !== undefined)) {
          access.revalidate();
          access.authorize('consume', streamObject(stream));
          await writeWithBackpressure(call, response, signal);
        }
      }
    } catch (error) {
      throw explain(error);
    }
  });
}

/**
 * The original protocol has no partitions, so its requests read partition 0 of the default stream, which has all produced
 * values. It has no filters either, and one that selects the ledger's records would miss those of the other partitions.
 */
export function partitionToRead(api: GrpcApi, request: ConsumeRequest, budget: Budget): Promise<ReadPartition> {
  const { stream, filter, stream_created_at: createdAt = 0 } = request;
  const wantsLedger = filter !== null && (filter.types.length === 0 || filter.types.includes(RecordType.Ledger));
  const partition = request.partition ?? (stream === '' && !wantsLedger ? 0 : undefined);
  return api.partitions.findToRead(stream, partition, budget, Number(createdAt));
}

/**
 * Returns the fields with which the caller can resume later. Throws if the caller's offset is from another cluster. Call
 * it once the node has read the log, because a node that is starting does not know its cluster.
 */
export function confirmIdentity(api: GrpcApi, request: ConsumeRequest, createdAt: number): ConsumeResponseOut {
  const { clusterId } = api.node.cluster.info;
  if (request.cluster_id && request.cluster_id !== clusterId) {
    const message =
      `This reader's offset belongs to the cluster ${JSON.stringify(request.cluster_id.slice(0, 64))}, but this is the ` +
      `cluster "${clusterId}". After a restore, start again at an offset before the restore point.`;
    throw new ApiError('CLUSTER_REPLACED', message);
  }
  return {
    ...(request.stream_created_at !== undefined && { stream_created_at: createdAt }),
    ...(request.cluster_id !== undefined && { cluster_id: clusterId }),
  };
}

/**
 * Divides a page of records into response messages.
 * @param maxRecords 0 if the caller expects one record per response, in the field `record`
 */
function* responsesOf(
  { records, nextOffset }: FeedPage,
  maxRecords: number,
  isFiltered: boolean,
): Generator<ConsumeResponseOut> {
  // Only a filtered stream gets progress messages without records. In an unfiltered stream the records show the
  // progress.
  if (records.length === 0 && isFiltered) yield { next_offset: nextOffset };
  for (let start = 0; start < records.length;) {
    const end = endOfResponse(records, start, Math.max(1, maxRecords));
    const last = records[end - 1]!;
    const next = isFiltered ? last.offset + 1 : 0;
    yield maxRecords === 0
      ? { record: recordToWire(last), next_offset: next }
      : { records: records.slice(start, end).map(recordToWire), next_offset: next };
    start = end;
  }
}

/** Returns the index after the last record of the response that begins at `start`. */
function endOfResponse(records: readonly LogRecordView[], start: number, maxRecords: number): number {
  const limit = Math.min(records.length, start + maxRecords);
  let end = start;
  for (let bytes = 0; end < limit && bytes < TARGET_RESPONSE_BYTES; end++) {
    const { value, key } = records[end]!;
    bytes += value.length + (key?.length ?? 0);
  }
  return end;
}
