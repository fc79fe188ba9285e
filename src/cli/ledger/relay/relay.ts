import { type ConsumedRecord, LedgerError } from '../../../client';
import { type ConsumedEvent } from '../../../client/streams/event-options';
import { Backoff } from '../../../platform/backoff';
import { systemRandom } from '../../../platform/environment';
import { errorText } from '../../../platform/error-text';
import { sleep } from '../../../platform/waiting';
import { type Broker, RefusedMessage } from './broker';
import { messageOf } from './relayed-message';

const MIN_BACKOFF_MS = 250;
const MAX_BACKOFF_MS = 30_000;

export interface RelayOptions {
  /** Joins the named consumer. Requesting the next batch acknowledges the previous one. */
  readonly join: (onStalled: () => void) => AsyncIterable<readonly (ConsumedRecord | ConsumedEvent)[]>;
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
      const stalled = new AbortController();
      // After the processing timeout, another relay sends these records and later ones, so a retry would reorder them.
      const sendOptions = { ...options, signal: AbortSignal.any([signal, stalled.signal]) };
      for await (const records of join(() => stalled.abort())) {
        if (!(await sendAll(records, sendOptions))) break;
        backoff.reset();
      }
      if (!stalled.signal.aborted) return;
      onRetry('a batch exceeded --processing-timeout, so other relays took over; joining the group again');
    } catch (error) {
      const isTransient =
        error instanceof LedgerError && (error.code === 'UNAVAILABLE' || error.code === 'DEADLINE_EXCEEDED');
      if (!isTransient) throw error;
      onRetry(`the cluster does not answer: ${error.message}`);
      await sleep(backoff.next(), signal);
    }
  }
}

/**
 * Sends the records, retrying after temporary errors.
 * @returns false if the signal was aborted before everything was sent
 */
async function sendAll(records: readonly (ConsumedRecord | ConsumedEvent)[], options: RelayOptions): Promise<boolean> {
  const { broker, stream, signal, onSent, onRetry } = options;
  const messages = records.flatMap((record) => messageOf(record, stream) ?? []);
  const backoff = new Backoff(systemRandom, MIN_BACKOFF_MS, MAX_BACKOFF_MS, 0);
  while (!signal.aborted) {
    try {
      await broker.send(messages);
      onSent(messages.length);
      return true;
    } catch (error) {
      if (error instanceof RefusedMessage) throw error;
      onRetry(`the broker did not accept ${messages.length} records, which will be retried: ${errorText(error)}`);
      await sleep(backoff.next(), signal);
    }
  }
  return false;
}
