import { setRecent } from '../platform/values';

const WORD_BITS = 32;
const WINDOW_WORDS = 32;
/**
 * Size of the replay window. A counter value can no longer be checked once it is at least this far behind the highest
 * value seen. One word of the ring buffer is always being reused, so that word does not count towards the size.
 */
const WINDOW_SIZE = (WINDOW_WORDS - 1) * WORD_BITS;

/** Detects replayed counter values in constant memory, using the sliding window of RFC 6479. */
export class ReplayWindow {
  private readonly bits = new Uint32Array(WINDOW_WORDS);
  private highestNumber = -1;

  /** Records a counter value. Returns true if it is new, and false if it is repeated or too old to check. */
  accept(number: number): boolean {
    if (number > this.highestNumber) {
      this.advanceWindow(number);
    } else if (this.highestNumber - number >= WINDOW_SIZE) {
      return false;
    }
    const word = Math.floor(number / WORD_BITS) % WINDOW_WORDS;
    const bit = 1 << (number % WORD_BITS);
    const seenBits = this.bits[word] ?? 0;
    if ((seenBits & bit) !== 0) return false;
    this.bits[word] = seenBits | bit;
    return true;
  }

  private advanceWindow(number: number): void {
    const from = Math.floor(this.highestNumber / WORD_BITS);
    const words = Math.min(Math.floor(number / WORD_BITS) - from, WINDOW_WORDS);
    for (let step = 1; step <= words; step++) this.bits[(from + step + WINDOW_WORDS) % WINDOW_WORDS] = 0;
    this.highestNumber = number;
  }
}

/**
 * Identifies one run of a sender: eight random bytes in hex, and the wall clock in milliseconds at the start of the
 * run.
 */
export interface Session {
  readonly id: string;
  readonly startedAt: number;
}

type SessionVerdict = 'accepted' | 'repeated' | 'old_session';

interface SenderState {
  readonly session: Session;
  readonly window: ReplayWindow;
  lastSeenAt: number;
}

/**
 * If a sender's clock was set back, the sender's new session looks older than its current session. The new session is
 * accepted once nothing has arrived from the current session for this long.
 */
const TAKEOVER_SILENCE_MS = 10_000;

/**
 * Rejects replayed datagrams. A datagram is a replay if it repeats a counter value in the sender's current session, or
 * if it comes from an older session. A replay from a sender that is not tracked is accepted, but SWIM then ignores its
 * contents because the incarnation numbers in the datagram are outdated.
 */
export class SenderSessions {
  private readonly senders = new Map<string, SenderState>();

  /**
   * Creates an empty tracker.
   * @param limit maximum number of tracked senders; the one that has been silent the longest is evicted first
   */
  constructor(private readonly limit: number) {}

  /**
   * Checks a datagram's session and counter, and records them if the datagram is not a replay.
   * @param now milliseconds on the monotonic clock
   */
  accept(sender: string, session: Session, number: number, now: number): SessionVerdict {
    const senderEntry = this.senders.get(sender);
    if (senderEntry?.session.id === session.id) {
      if (!senderEntry.window.accept(number)) return 'repeated';
      this.remember(sender, senderEntry, now);
      return 'accepted';
    }
    if (
      senderEntry &&
      session.startedAt <= senderEntry.session.startedAt &&
      now - senderEntry.lastSeenAt < TAKEOVER_SILENCE_MS
    ) {
      return 'old_session';
    }
    const state: SenderState = { session, window: new ReplayWindow(), lastSeenAt: now };
    state.window.accept(number);
    this.remember(sender, state, now);
    return 'accepted';
  }

  private remember(sender: string, senderState: SenderState, now: number): void {
    senderState.lastSeenAt = now;
    setRecent(this.senders, sender, senderState, this.limit);
  }
}
