/**
 * A background task that fails is logged and tried again, which is right for a lost connection. If it has failed on an
 * assertion, the node has met a state that should be impossible, and health must not stay green.
 */
import { InvariantViolation } from '../../ledger/invariant';
import type { EventLog } from '../../platform/environment';
import { RaftInvariantError } from '../../raft/core/errors';
import type { Finding } from './finding';

export class BrokenInvariants {
  private first: string | undefined;

  /** Returns a log that passes everything on to `events`, and notes the failed assertions. */
  watch(events: EventLog): EventLog {
    const noting =
      (level: 'warn' | 'error'): EventLog['error'] =>
      (fields, message) => {
        const { err } = fields;
        if (err instanceof InvariantViolation || err instanceof RaftInvariantError) this.first ??= message;
        events[level](fields, message);
      };
    return {
      debug: (fields, message) => events.debug(fields, message),
      info: (fields, message) => events.info(fields, message),
      warn: noting('warn'),
      error: noting('error'),
    };
  }

  /** The message leaves out the error's own text, which may name accounts. */
  *findings(): Iterable<Finding> {
    if (this.first === undefined) return;
    yield {
      cause: 'assertion_failed',
      message: `An assertion has failed since the node started. Its log has the details under "${this.first}".`,
      advice: 'Run "ledger audit", and report a bug with that log line. Then restart the node.',
    };
  }
}
