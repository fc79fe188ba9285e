/**
 * A server that waits too long for another partition answers with a temporary result, long before the client's own
 * timeout. The client then repeats the write, as it does when a ledger with one partition has no leader.
 */
import { endingOfResult, IN_PROGRESS_RESULT, isInconclusive, UNAVAILABLE_RESULT } from '../errors/endings';
import { Attempts, MIN_BACKOFF_MS } from './attempts';
import { type ClientEnvironment, sleep, unlessAborted } from './environment';
import { LedgerError } from './errors';

/** Allows for the next attempt taking somewhat longer than the last one. */
const ATTEMPT_MARGIN = 1.25;
const MIN_REMAINING_MS = 75;

export interface WriteOutcome {
  readonly result: string;
}

interface UndecidedWrite<Outcome> {
  readonly deadline: number;
  readonly signal: AbortSignal | undefined;
  readonly attempts: Attempts;
  /** The timeout of an attempt. A batch has none, so its next attempt is expected to take as long as its last. */
  readonly attemptMs?: number;
  /** When the first attempt was sent. */
  readonly sentAt: number;
  /** Sends the write again, and resolves to the new outcomes by position. It may leave out items that are decided. */
  readonly repeat: (outcomes: readonly Outcome[]) => Promise<readonly (Outcome | undefined)[]>;
}

export function isUndecided(result: string | undefined): boolean {
  return result === IN_PROGRESS_RESULT || result === UNAVAILABLE_RESULT;
}

/**
 * Repeats a write while some of its items have a temporary result. Such a result is returned only if there is no time for
 * another attempt, because it is more useful to the caller than a timeout.
 */
export async function repeatUndecided<Outcome extends WriteOutcome>(
  clock: Pick<ClientEnvironment, 'now' | 'timers'>,
  { deadline, signal, attempts, attemptMs, sentAt, repeat }: UndecidedWrite<Outcome>,
  first: Outcome[],
): Promise<Outcome[]> {
  const neededMs = (): number => attemptMs ?? MIN_REMAINING_MS + ATTEMPT_MARGIN * (clock.now() - sentAt);
  let outcomes = first;
  let last: readonly (Outcome | undefined)[] = first;
  const startedItems = new Set<number>();
  const isOpen = ({ result }: Outcome, i: number): boolean => isUndecided(result) && isUndecided(last[i]?.result);
  while (outcomes.some(isOpen) && deadline - clock.now() >= MIN_BACKOFF_MS + neededMs()) {
    for (const [i, { result }] of outcomes.entries()) if (result === IN_PROGRESS_RESULT) startedItems.add(i);
    try {
      await unlessAborted(sleep(clock.timers, MIN_BACKOFF_MS), signal);
      sentAt = clock.now();
      last = await repeat(outcomes);
    } catch (error) {
      for (const { result } of outcomes) attempts.noteResult(result);
      throw error instanceof LedgerError ? attempts.conclude(error) : error;
    }
    outcomes = outcomes.map((earlier, i) => outcomeAfterRetry(earlier, last[i] ?? earlier));
  }
  const ofStartedItems = new Attempts();
  ofStartedItems.noteResult(IN_PROGRESS_RESULT);
  for (const [i, { result }] of outcomes.entries()) {
    const ofItem = startedItems.has(i) ? ofStartedItems : attempts;
    const error = endingOfResult(result) === 'not done' && ofItem.conclude(last[i]?.result ?? result);
    if (error) throw error;
  }
  return outcomes;
}

/** A success stays as it was first reported, and an attempt that has done nothing says nothing about an earlier one. */
function outcomeAfterRetry<Outcome extends WriteOutcome>(earlier: Outcome, next: Outcome): Outcome {
  if (earlier.result === UNAVAILABLE_RESULT) return next;
  return earlier.result === 'ok' || isInconclusive(next.result) ? earlier : next;
}
