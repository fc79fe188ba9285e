/** `log.v1.Log.ConsumeStream`: an endless stream of records from a given offset, optionally filtered. */
import { type ConsumeRequest, type ConsumeResponseOut } from '../../proto/log-v1';
import { streamObject } from '../../security/permissions/objects';
import { type FeedItem, recordFeed } from '../../service/follow/record-feed';
import { RecordFilter } from '../../service/follow/record-filter';
import { type GrpcApi } from './grpc-api';
import { type SubscriptionCall, subscriptionStream, writeTo } from './calls/subscription-stream';
import { offsetOf, recordOut } from './record-codec';

export function consumeStream(api: GrpcApi): (call: SubscriptionCall<ConsumeRequest, ConsumeResponseOut>) => void {
  return subscriptionStream(api, 'ConsumeStream', async (request, call, signal) => {
    const { stream, partition } = request;
    const access = api.accessOf(call);
    access.authorize('consume', streamObject(stream));
    const filter = request.filter === null ? undefined : new RecordFilter(request.filter, api.limits);
    const budget = () => api.stepBudget(call);
    const port = await api.partitions.find(stream, partition, budget());
    call.sendMetadata(api.leaderMetadata());
    const options = { port, filter, budget, signal, time: api.time, lease: api.leaseOf(call) };
    for await (const item of recordFeed(offsetOf(request.offset), options)) {
      access.revalidate();
      access.authorize('consume', streamObject(stream));
      // Without a filter, the records themselves show the progress. Older clients don't expect messages without a record.
      if (filter || item.record) await writeTo(call, toResponse(item, filter !== undefined), signal);
    }
  });
}

function toResponse({ record, nextOffset }: FeedItem, filtered: boolean): ConsumeResponseOut {
  return { ...(record && { record: recordOut(record) }), ...(filtered && { next_offset: nextOffset }) };
}
