import { type Ledger } from '../partitions/ledger';
import { type RecordFilter } from '../service/follow/record-filter';
import { eventFeed } from '../service/events/event-feed';
import { EventFilter } from '../service/events/event-filter';
import { type FeedOptions, recordFeed } from '../service/follow/record-feed';
import { type WebhookEvent, eventOf, typedEventOf } from './webhook-event';

/** Yields what a webhook posts for one partition, each with the offset to resume from. An item may have only the offset. */
export async function* webhookFeed(
  ledger: Ledger,
  start: { readonly partition: number; readonly nextOffset: number },
  filter: RecordFilter | EventFilter | undefined,
  options: Omit<FeedOptions, 'filter'>,
): AsyncGenerator<{ readonly event: WebhookEvent | undefined; readonly next: number }, void, undefined> {
  if (filter instanceof EventFilter) {
    for await (const { events, record } of eventFeed(ledger, start, filter, options)) {
      for (const event of events) yield { event: typedEventOf(event, record.offset), next: record.offset };
      yield { event: undefined, next: record.offset + 1 };
    }
  } else {
    const source = { ledger, partition: start.partition };
    for await (const { record, nextOffset } of recordFeed(start.nextOffset, { ...options, filter, source }))
      yield { event: record && (await eventOf(ledger, start.partition, record)), next: nextOffset };
  }
}
