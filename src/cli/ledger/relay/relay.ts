import { setTimeout as pause } from 'node:timers/promises';
import { type ConsumedRecord, LedgerError } from '../../../client';
import { errorText } from '../../../platform/error-text';
import { type Broker, RefusedMessage } from './broker';
import { messageOf } from './relayed-message';

const SHORTEST_PAUSE_MILLIS = 250;
const LONGEST_PAUSE_MILLIS = 30_000;

export interface RelayOptions {
  /** Joins the named consumer. Requesting the next batch acknowledges the previous one. */
  readonly join: () => AsyncIterable<readonly ConsumedRecord[]>;
  readonly broker: Broker;
  /** Empty for the default stream. */
  readonly stream: string;
  readonly signal: AbortSignal;
  readonly onSent: (records: number) => void;
  /** Called with a description of each failure that will be retried. */
  readonly onTrouble: (what: string) => void;
}

/** Forwards records until the signal is aborted. Rejects only on errors that a retry cannot fix. */
export async function relay(options: RelayOptions): Promise<void> {
  const { join, signal, onTrouble } = options;
  const pauses = new GrowingPauses(signal);
  while (!signal.aborted) {
    try {
      for await (const records of join()) {
        if (!(await sendAll(records, options))) return;
        pauses.reset();
      }
      return;
    } catch (error) {
      const mayPass =
        error instanceof LedgerError && (error.code === 'UNAVAILABLE' || error.code === 'DEADLINE_EXCEEDED');
      if (!mayPass) throw error;
      onTrouble(`the cluster does not answer: ${error.message}`);
      await pauses.next();
    }
  }
}

/** @returns false if the signal was aborted before everything was sent */
async function sendAll(records: readonly ConsumedRecord[], options: RelayOptions): Promise<boolean> {
  const { broker, stream, signal, onSent, onTrouble } = options;
  const messages = records.map((record) => messageOf(record, stream));
  const pauses = new GrowingPauses(signal);
  while (!signal.aborted) {
    try {
      await broker.send(messages);
      onSent(messages.length);
      return true;
    } catch (error) {
      if (error instanceof RefusedMessage) throw error;
      onTrouble(`the broker did not accept ${messages.length} records, which will be retried: ${errorText(error)}`);
      await pauses.next();
    }
  }
  return false;
}

class GrowingPauses {
  private millis = SHORTEST_PAUSE_MILLIS;

  constructor(private readonly signal: AbortSignal) {}

  reset(): void {
    this.millis = SHORTEST_PAUSE_MILLIS;
  }

  /** Waits for the current delay, then doubles it. Returns early if the signal is aborted. */
  async next(): Promise<void> {
    const { signal, millis } = this;
    this.millis = Math.min(LONGEST_PAUSE_MILLIS, 2 * millis);
    await pause(millis, undefined, { signal }).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }
}
