/**
 * Lets open streams outlive the JWT that they began with. gRPC sends credentials only at the start of a call, and some
 * streams, such as a backup or a dry run, cannot be resumed. A client therefore sends one random session id with all its
 * calls. A new token on any of these calls extends the others. Someone who has only stolen a token lacks the id, so the
 * owner's new token does not extend that person's streams.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Caller } from './caller';

interface Validity {
  readonly caller: Caller;
  /** Milliseconds since the Unix epoch. */
  expiresAt: number;
  /** See TokenHolder.isWithdrawn. It belongs to the token that expires last. */
  isWithdrawn: () => boolean;
}

export class TokenSession {
  openCalls = 0;
  private validity: Validity | undefined;

  constructor(readonly id: string) {}

  /**
   * Records a verified token. A token with another subject or other roles extends no earlier call, because that call
   * would keep permissions that the caller has lost.
   * @returns an object whose `expiresAt` advances when the session receives a newer token
   */
  accept({ caller, expiresAt, isWithdrawn }: Readonly<Validity>): Readonly<Validity> {
    if (!this.validity || !isDeepStrictEqual(this.validity.caller, caller) || this.validity.isWithdrawn())
      this.validity = { caller, expiresAt, isWithdrawn };
    else if (expiresAt >= this.validity.expiresAt) Object.assign(this.validity, { expiresAt, isWithdrawn });
    return this.validity;
  }
}

/** A session exists only while it has an open call, so the quotas on calls also limit the number of sessions. */
export class TokenSessions {
  private readonly sessions = new Map<string, TokenSession>();

  enter(id: string): TokenSession {
    const session = this.sessions.get(id) ?? new TokenSession(id);
    if (session.openCalls++ === 0) this.sessions.set(id, session);
    return session;
  }

  leave(session: TokenSession): void {
    if (--session.openCalls === 0) this.sessions.delete(session.id);
  }
}
