/** Follows the events of one partition, for named consumers and webhooks. */
import { type LogRecordView } from '../../group/node-port';
import { type Ledger } from '../../partitions/ledger';
import { type FeedOptions, recordPages } from '../follow/record-feed';
import { encodeCursor } from './event-cursor';
import { EventFilter } from './event-filter';
import { type EventMessage, PageEvents } from './page-events';

export interface EventFeedItem {
  /** Undefined if the item only reports that all records up to this one have been scanned. */
  readonly event: EventMessage | undefined;
  readonly record: LogRecordView;
}

/** Ends only by throwing, like `recordFeed`. */
export async function* eventFeed(
  ledger: Ledger,
  { partition, nextOffset }: { readonly partition: number; readonly nextOffset: number },
  filter: EventFilter,
  options: Omit<FeedOptions, 'filter'>,
): AsyncGenerator<EventFeedItem, void, undefined> {
  for await (const { records } of recordPages(nextOffset, { ...options, filter: undefined })) {
    const page = new PageEvents(ledger, partition, records, options.budget().workMs);
    for (const record of records) {
      const event = await page.eventAt(record.offset);
      options.signal.throwIfAborted();
      if (event && filter.matches(event)) {
        // One partition's reader does not know how far the others have got.
        const cursor = ledger.partitionCount === 1 ? encodeCursor([record.offset + 1]) : '';
        yield { event: { ...event, cursor }, record };
      } else if (record === records.at(-1)) yield { event: undefined, record };
    }
  }
}
