/** Follows the events of one partition, for named consumers and webhooks. */
import { type LogRecordView } from '../../group/node-port';
import { type Ledger } from '../../partitions/ledger';
import { type FeedOptions, recordPages } from '../follow/record-feed';
import { EventCursors } from './event-cursor';
import type { EventFilter } from './event-filter';
import { type EventMessage, PageEvents } from './page-events';

export interface EventFeedItem {
  /** Empty if the item only reports that all records up to this one have been scanned. */
  readonly events: readonly EventMessage[];
  readonly record: LogRecordView;
}

/** Ends only by throwing, like `recordFeed`. */
export async function* eventFeed(
  ledger: Ledger,
  { partition, nextOffset }: { readonly partition: number; readonly nextOffset: number },
  filter: EventFilter,
  options: Omit<FeedOptions, 'filter'>,
): AsyncGenerator<EventFeedItem, void, undefined> {
  const cursors = new EventCursors(ledger);
  for await (const { records } of recordPages(nextOffset, { ...options, filter: undefined })) {
    const page = new PageEvents(ledger, partition, records, options.budget().workMs);
    for (const record of records) {
      const events = (await page.eventsAt(record.offset))
        .filter(({ event }) => filter.matches(event))
        .map(({ event, next: position }) => ({
          ...event,
          cursor: cursors.ofOne({ partition, position, time: record.timestamp }),
        }));
      options.signal.throwIfAborted();
      if (events.length > 0 || record === records.at(-1)) yield { events, record };
    }
  }
}
