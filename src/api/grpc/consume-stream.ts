/** `log.v1.Log.ConsumeStream`: an endless stream of records from a given offset, optionally filtered. */
import { type ConsumeRequest, type ConsumeResponseOut } from '../../proto/log-v1';
import { streamObject } from '../../security/rights/objects';
import { type FeedItem, recordFeed } from '../follow/record-feed';
import { RecordFilter } from '../follow/record-filter';
import { type Door } from './door';
import { type FollowerCall, followerStream, writeTo } from './follower-stream';
import { offsetOf, recordOut } from './record-codec';

export function consumeStream(door: Door): (call: FollowerCall<ConsumeRequest, ConsumeResponseOut>) => void {
  return followerStream(door, 'ConsumeStream', async (request, call, signal) => {
    const { stream, partition } = request;
    const access = door.accessOf(call);
    access.demand('consume', streamObject(stream));
    const filter = request.filter === null ? undefined : new RecordFilter(request.filter, door.limits);
    const budget = () => door.stepBudget(call);
    const port = await door.partitions.find(stream, partition, budget());
    call.sendMetadata(door.leaderMetadata());
    const options = { port, filter, budget, signal, time: door.time, lease: door.leaseOf(call) };
    for await (const item of recordFeed(offsetOf(request.offset), options)) {
      access.renew();
      access.demand('consume', streamObject(stream));
      // Without a filter, the records themselves show the progress. Older clients don't expect messages without a record.
      if (filter || item.record) await writeTo(call, answerOf(item, filter !== undefined), signal);
    }
  });
}

function answerOf({ record, nextOffset }: FeedItem, filtered: boolean): ConsumeResponseOut {
  return { ...(record && { record: recordOut(record) }), ...(filtered && { next_offset: nextOffset }) };
}
