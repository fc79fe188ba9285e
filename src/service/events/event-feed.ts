/** Follows the events of one partition, for named consumers and webhooks. */
import { type LogRecordView } from '../../group/node-port';
import { type Ledger } from '../../partitions/ledger';
import { type FeedOptions } from '../follow/record-feed';
import { PageBuffer } from '../limits/page-buffer';
import { offsetOutOfRange, requireStartInLog } from '../streams/log-range';
import { type EventMessage } from './event-content';
import { EventCursors } from './event-cursor';
import type { EventFilter } from './event-filter';
import { PartitionScan } from './partition-scan';

const PAGE_BYTES = 1024 * 1024;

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
  { port, budget, lease, signal }: Omit<FeedOptions, 'filter'>,
): AsyncGenerator<EventFeedItem, void, undefined> {
  const cursors = new EventCursors(ledger);
  const buffer = lease && new PageBuffer(lease, signal);
  const notRetained = async (offset: number): Promise<Error> =>
    offsetOutOfRange(offset, await port.readRecords(offset, 1, budget().stepMs));
  if (nextOffset > port.position().offset + 1) await requireStartInLog(port, nextOffset, budget());
  for (let from = nextOffset; ;) {
    await port.waitForOffset(from, signal);
    const options = {
      accounts: filter.accounts,
      pageBytes: PAGE_BYTES,
      budget: budget(),
      buffer,
      notRetained,
      reportsProgress: true,
    };
    const scan = new PartitionScan(ledger, partition, from, Math.max(from, port.position().offset) + 1, options);
    while (!scan.isDone) {
      signal.throwIfAborted();
      const { record } = scan;
      if (!record) {
        await scan.load();
        continue;
      }
      const events = (await scan.events())
        .filter(({ event }) => filter.matches(event))
        .map(({ event, next: position }) => ({
          ...event,
          cursor: cursors.ofOne({ partition, position, time: record.timestamp }),
        }));
      scan.advance();
      signal.throwIfAborted();
      if (events.length > 0 || !scan.record) yield { events, record };
    }
    from = scan.offset;
    buffer?.release();
  }
}
