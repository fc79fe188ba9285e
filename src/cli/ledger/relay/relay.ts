import { type ConsumedRecord, LedgerError } from '../../../client';
import { type Unfinished } from '../../../client/streams/consumer-stream';
import { type ConsumedEvent } from '../../../client/streams/event-options';
import { Backoff } from '../../../platform/backoff';
import { systemRandom } from '../../../platform/environment';
import { errorText } from '../../../platform/error-text';
import { sleep } from '../../../platform/waiting';
import { type Broker, RefusedMessage } from './broker';
import { messageOf, type RelayedMessage } from './relayed-message';

const MIN_BACKOFF_MS = 250;
const MAX_BACKOFF_MS = 30_000;
/** A batch gets this share of the processing timeout, which leaves time for its last request and the report. */
const BATCH_SHARE_OF_TIMEOUT = 0.25;
/** A relay that joins the group, or Ctrl-C, waits about this long for a slow batch. */
const MAX_BATCH_MS = 5_000;

type Batches = AsyncGenerator<readonly (ConsumedRecord | ConsumedEvent)[], void, Unfinished>;

export interface RelayOptions {
  /** Joins the named consumer. Requesting the next batch acknowledges the previous one, up to what is unfinished. */
  readonly join: (onStalled: () => void) => Batches;
  readonly processingTimeoutMs: number;
  readonly broker: Broker;
  /** Empty for the default stream. */
  readonly stream: string;
  readonly signal: AbortSignal;
  readonly onSent: (records: number) => void;
  /** Called with a description of each failure that will be retried. */
  readonly onRetry: (message: string) => void;
}

/** Forwards records until the signal is aborted. Rejects only on errors that a retry cannot fix. */
export async function relay(options: RelayOptions): Promise<void> {
  const { join, signal, onRetry } = options;
  const backoff = new Backoff(systemRandom, MIN_BACKOFF_MS, MAX_BACKOFF_MS, 0);
  while (!signal.aborted) {
    try {
      const batches = join(() =>
        onRetry(
          'the broker accepted nothing within --processing-timeout, so other relays took over; joining the group again',
        ),
      );
      await forward(batches, options, () => backoff.reset()).finally(() => batches.return());
      return;
    } catch (error) {
      const isTransient =
        error instanceof LedgerError && (error.code === 'UNAVAILABLE' || error.code === 'DEADLINE_EXCEEDED');
      // A client never moves to another cluster, so after a restore only a new start helps.
      if (!isTransient || error.reason === 'OTHER_CLUSTER') throw error;
      onRetry(`the cluster does not answer: ${error.message}`);
      await sleep(backoff.next(), signal);
    }
  }
}

/**
 * Gives each batch one attempt of limited time, and hands the rest back to the consumer, which delivers it again with
 * the records that have arrived since. A slow relay thus reports progress and keeps its partitions, and records that
 * the broker cannot take do not hold up the others.
 */
async function forward(batches: Batches, options: RelayOptions, onBatch: () => void): Promise<void> {
  const { broker, stream, signal, onSent, onRetry } = options;
  const batchMs = Math.ceil(Math.min(options.processingTimeoutMs * BATCH_SHARE_OF_TIMEOUT, MAX_BATCH_MS));
  const backoff = new Backoff(systemRandom, MIN_BACKOFF_MS, MAX_BACKOFF_MS, 0);
  const sentAhead = new SentAhead();
  for (let batch = await batches.next(); !batch.done;) {
    onBatch();
    const messages = batch.value.flatMap((record) => messageOf(record, stream) ?? []);
    const unsent = messages.filter((message) => !sentAhead.has(message));
    let hasFailed = false;
    try {
      await broker.send(unsent, AbortSignal.timeout(batchMs));
    } catch (error) {
      if (error instanceof RefusedMessage) throw error;
      hasFailed = true;
      const count = unsent.filter((message) => !broker.hasStored(message)).length;
      onRetry(`the broker did not accept ${count} records, which will be retried: ${errorText(error)}`);
    }
    const { sent = [], unfinished = [] } = Object.groupBy(unsent, (message) =>
      broker.hasStored(message) ? 'sent' : 'unfinished',
    );
    sentAhead.update(messages, unfinished);
    onSent(sent.length);
    if (sent.length > 0) backoff.reset();
    if (hasFailed) await sleep(backoff.next(), signal);
    batch = await batches.next(unfinished);
  }
}

/** The messages that the broker has stored, but that are delivered again because an earlier one is unfinished. */
class SentAhead {
  /** The offset of each message by its id, for each partition. The consumer's window limits their number. */
  private readonly partitions = new Map<number, Map<string, number>>();

  has({ partition, id }: RelayedMessage): boolean {
    return this.partitions.get(partition)?.has(id) ?? false;
  }

  /** Notes the stored messages of a batch, and forgets those that the consumer's position passes. */
  update(messages: readonly RelayedMessage[], unfinished: readonly RelayedMessage[]): void {
    const isUnfinished = new Set(unfinished);
    for (const [partition, ofPartition] of Map.groupBy(messages, (message) => message.partition)) {
      const position =
        ofPartition.find((message) => isUnfinished.has(message))?.offset ?? ofPartition.at(-1)!.offset + 1;
      const stored = ofPartition
        .filter((message) => !isUnfinished.has(message))
        .map(({ id, offset }) => [id, offset] as const);
      const known = [...(this.partitions.get(partition) ?? []), ...stored];
      this.partitions.set(partition, new Map(known.filter(([, offset]) => offset >= position)));
    }
  }
}
