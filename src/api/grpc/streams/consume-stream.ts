/** `log.v1.Log.ConsumeStream`: an endless stream of records from a given offset, optionally filtered. */
import { type LogRecordView } from '../../../group/node-port';
import { type ConsumeRequest, type ConsumeResponseOut } from '../../../proto/generated/log-v1';
import { streamObject } from '../../../security/permissions/objects';
import { type FeedPage, recordPages } from '../../../service/follow/record-feed';
import { RecordFilter } from '../../../service/follow/record-filter';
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
    const { stream, partition } = request;
    const access = api.accessOf(call);
    access.authorize('consume', streamObject(stream));
    const filter = request.filter === null ? undefined : new RecordFilter(request.filter, api.limits);
    const budget = () => api.stepBudget(call);
    const knownCreatedAt = Number(request.stream_created_at ?? 0);
    const { port, createdAt, explain } = await api.partitions.findToRead(
      stream,
      partition ?? 0,
      budget(),
      knownCreatedAt,
    );
    call.sendMetadata(api.leaderMetadata());
    if (request.stream_created_at !== undefined && stream !== '')
      await writeWithBackpressure(call, { stream_created_at: createdAt }, signal);
    const options = { port, filter, budget, signal, time: api.time, lease: api.leaseOf(call) };
    try {
      for await (const page of recordPages(offsetOf(request.offset), options)) {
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
