import type { LedgerReader } from '../../ledger/reader';
import type { EventLog } from '../../platform/environment';
import type { NodeId } from '../../raft/core';
import { ReplicaError } from '../../raft/replica/errors';
import { CallError } from '../../raft/transport';
import { ChangeSignal } from '../../platform/change-signal';
import { ContactWatch } from '../contact-watch';
import type { GroupEnvironment } from '../group-environment';
import type { GroupRuntime } from '../group-runtime';
import { localPosition, MEMBER_POSITION_SCHEMA, type MemberPosition, type PositionQuery } from './member-position';
import { NodeError } from '../../errors/node-error';
import {
  type Committed,
  type Consistency,
  type GroupPort,
  type NodePosition,
  type RecordPage,
  type SubmitRequest,
} from '../node-port';
import { type CallMember, decodeBody, encodeJson, PEER_CALLS, PeerBodyError } from './peer-calls';
import { PeerRecords } from './peer-records';
import { encodeToken, invalidTokenError } from '../../placement/consistency-token';
import { WriteForwarding } from '../write';
import { ACCESS_CONTROL_VERSION } from '../../ledger/commands/versions';
import { type Deadline } from '../../platform/deadline';

export interface RemoteGroupOptions {
  readonly group: number;
  /** Id of this node. */
  readonly self: NodeId;
  readonly clusterId: () => string;
  /** The group's members besides this node, live ones first. */
  readonly members: () => readonly NodeId[];
  /** Returns the local replica of the group, if one has been opened in the meantime. */
  readonly local: () => GroupRuntime | undefined;
  /** Returns the local replica even if it does not serve reads. Such a replica may still be the leader. */
  readonly open: () => GroupRuntime | undefined;
  /** Throws a NodeError if this node is not serving requests. */
  readonly assertRunning: () => void;
  readonly call: CallMember;
  readonly nameOf: (id: NodeId) => string;
  /** An empty ledger state, since a remote group has no accounts. */
  readonly emptyReader: LedgerReader;
  readonly events: EventLog;
  readonly environment: GroupEnvironment;
  /** The longest election timeout. */
  readonly electionTimeoutMs: number;
}

const QUERY_TIMEOUT_MS = 1_000;
const RETRY_DELAY_MS = 25;
/**
 * The fraction of the remaining time that each member gets to respond, so that a hung member cannot use up all the
 * time.
 */
const DEADLINE_SHARE_PER_ATTEMPT = 1 / 3;
/** How long a member waits for the next record before it responds. */
const LONG_POLL_MS = 10_000;
/** Error codes that are worth retrying, on another member or a little later. */
const RETRYABLE_CODES: ReadonlySet<string> = new Set([
  'UNAVAILABLE',
  'INTERNAL',
  'RESOURCE_EXHAUSTED',
  'DEADLINE_EXCEEDED',
]);
const UNKNOWN_POSITION: MemberPosition = {
  leader: '',
  appliedIndex: 0,
  firstOffset: 0,
  nextOffset: 0,
  accountsChangedAt: Infinity,
  members: [],
  learners: [],
  names: [],
};

/** Proxy for a group that has no open replica on this node. The proxy sends calls to the group's members. */
export class RemoteGroup implements GroupPort {
  /** The most recent position that a member reported. */
  protected lastPosition = UNKNOWN_POSITION;
  private readonly positionChanged: ChangeSignal;
  protected readonly now: () => number;
  private polling: Promise<void> | undefined;
  private waiterCount = 0;
  /** The member that failed most recently. It is asked last. */
  private failedMember: NodeId | undefined;
  private readonly writes: WriteForwarding;
  private readonly records: PeerRecords;
  private readonly contact: ContactWatch;

  constructor(protected readonly options: RemoteGroupOptions) {
    const { self, call, nameOf, members, events, open, environment } = options;
    const now = (): number => environment.clock.monotonicMs();
    this.now = now;
    this.positionChanged = new ChangeSignal(environment.after);
    const leaderId = (): NodeId => this.leaderId();
    const rejectAsNotOpen = (): Promise<never> =>
      Promise.reject(new ReplicaError('NOT_LEADER', 'The group is not open here.'));
    this.writes = new WriteForwarding({
      replica: {
        id: self,
        get leaderId() {
          return leaderId();
        },
        wake: () => undefined,
      },
      write: (request, deadline) => open()?.write(request, deadline) ?? rejectAsNotOpen(),
      call,
      nameOf,
      now,
      // Every group except group 0 starts with this rules version, and group 0 is never remote.
      rulesVersion: () => ACCESS_CONTROL_VERSION,
      leaderChange: (ms) => this.findLeader(ms),
    });
    this.records = new PeerRecords({ peers: members, call, events, now });
    this.contact = new ContactWatch({
      appliedIndex: () => this.lastPosition.appliedIndex,
      confirm: async (timeoutMs) =>
        void (await this.queryWithRetries({ consistency: { level: 'LINEARIZABLE' }, isWaiting: true }, timeoutMs)),
      electionTimeoutMs: options.electionTimeoutMs,
      changeSignal: this.positionChanged,
      after: environment.after,
    });
  }

  get reader(): LedgerReader {
    return this.options.local()?.machine.reader ?? this.options.emptyReader;
  }

  submit(request: SubmitRequest, deadline: Deadline): Promise<Committed> {
    this.options.assertRunning();
    return this.writes.submit(request, deadline);
  }

  async barrier(consistency: Consistency, timeoutMs: number): Promise<void> {
    await this.queryWithRetries({ consistency }, timeoutMs);
  }

  position(): NodePosition {
    const { appliedIndex, nextOffset } = this.lastPosition;
    return { appliedIndex, offset: nextOffset - 1, token: this.tokenFor(appliedIndex) };
  }

  tokenFor(index: number): string {
    return encodeToken(this.options.clusterId(), { group: this.options.group, index });
  }

  async readRecords(from: number, maxBytes: number, timeoutMs: number): Promise<RecordPage> {
    const deadline = this.now() + timeoutMs;
    if (from >= this.lastPosition.nextOffset) await this.queryWithRetries({}, timeoutMs);
    const { firstOffset, nextOffset } = this.lastPosition;
    if (from >= nextOffset) return { records: [], firstOffset, nextOffset };
    const remainingMs = Math.max(1, deadline - this.now());
    const local = this.options.local();
    const page = local
      ? await local.records.page(from, maxBytes, remainingMs)
      : await this.records.records(from, maxBytes, remainingMs);
    if (page) return page;
    // Refresh the first offset, because another member may have retained more of its log.
    await this.queryWithRetries({}, Math.max(1, deadline - this.now()));
    if (from < this.lastPosition.firstOffset)
      return { records: [], firstOffset: this.lastPosition.firstOffset, nextOffset };
    throw new NodeError(
      'NOT_READY',
      `The records from offset ${from} on exist, but no member of group ${this.options.group} has sent them; try again.`,
      { retryAfterMs: QUERY_TIMEOUT_MS },
    );
  }

  async waitForOffset(offset: number, signal: AbortSignal): Promise<void> {
    const hasRecord = (): boolean => {
      if (this.lastPosition.nextOffset > offset) return true;
      signal.throwIfAborted();
      this.options.assertRunning();
      this.polling ??= this.pollForRecords().finally(() => (this.polling = undefined));
      return false;
    };
    this.waiterCount += 1;
    try {
      await this.contact.until(hasRecord, signal);
    } finally {
      this.waiterCount -= 1;
    }
  }

  droppedUntil(): number {
    return this.lastPosition.droppedUntil ?? Infinity;
  }

  async leaderOffset(timeoutMs: number): Promise<number> {
    return (await this.queryWithRetries({ consistency: { level: 'LINEARIZABLE' } }, timeoutMs)).nextOffset;
  }

  leaderId(): NodeId {
    return this.options.local()?.replica.leaderId ?? this.lastPosition.leader;
  }

  /** Resolves to the position of another member that has applied everything committed before the call. */
  newestPosition(timeoutMs: number): Promise<MemberPosition> {
    return this.queryMembers({ consistency: { level: 'LINEARIZABLE' } }, timeoutMs);
  }

  /** Resolves to the position of any other member, even if the group has no leader. */
  anyPosition(timeoutMs: number): Promise<MemberPosition> {
    return this.queryMembers({}, timeoutMs);
  }

  /** Wakes all waiters. Called when this node stops. */
  notify(): void {
    this.positionChanged.notify();
  }

  /** Long-polls the members for new records, on behalf of all callers of `waitForOffset`. */
  private async pollForRecords(): Promise<void> {
    while (this.waiterCount > 0) {
      const { nextOffset } = this.lastPosition;
      try {
        await this.queryWithRetries({ offset: nextOffset }, LONG_POLL_MS);
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        this.options.events.debug({ group: this.options.group, err: error }, 'no member reported its log position');
        this.positionChanged.notify();
        await this.positionChanged.next(QUERY_TIMEOUT_MS);
      }
    }
  }

  private async findLeader(ms: number): Promise<void> {
    const startedAt = this.now();
    const previousLeader = this.lastPosition.leader;
    try {
      await this.queryOnce({}, QUERY_TIMEOUT_MS);
    } catch (error) {
      if (!(error instanceof NodeError)) throw error;
    }
    const { leader } = this.lastPosition;
    if (leader !== '' && leader !== previousLeader) return;
    // Wait for the rest of the interval, so that a group without a leader is not polled in a tight loop.
    await this.positionChanged.next(Math.max(1, ms - (this.now() - startedAt)));
  }

  /** Queries the position, and retries until a member responds or the deadline passes. Rejects with NodeError. */
  private queryWithRetries(query: PositionQuery, timeoutMs: number): Promise<MemberPosition> {
    return this.withRetries(timeoutMs, (remainingMs) => this.queryOnce(query, remainingMs));
  }

  protected async withRetries<T>(timeoutMs: number, attempt: (remainingMs: number) => Promise<T>): Promise<T> {
    const deadline = this.now() + timeoutMs;
    for (;;) {
      this.options.assertRunning();
      try {
        return await attempt(Math.max(1, deadline - this.now()));
      } catch (error) {
        if (!isRetryable(error) || this.now() + RETRY_DELAY_MS >= deadline) throw error;
        await this.positionChanged.next(RETRY_DELAY_MS);
      }
    }
  }

  private async queryOnce(query: PositionQuery, timeoutMs: number): Promise<MemberPosition> {
    const localGroup = this.options.local();
    return localGroup
      ? this.updatePosition(await localPosition(localGroup, query, timeoutMs))
      : this.queryMembers(query, timeoutMs);
  }

  protected queryMembers(query: PositionQuery, timeoutMs: number): Promise<MemberPosition> {
    const body = encodeJson(query);
    return this.tryMembers(timeoutMs, query.offset === undefined, async (member, attemptMs) => {
      try {
        const response = await this.options.call(member, PEER_CALLS.position, body, attemptMs);
        return this.updatePosition(decodeBody(MEMBER_POSITION_SCHEMA, response));
      } catch (error) {
        throw nodeErrorOf(error);
      }
    });
  }

  /**
   * Tries each member at most once, and returns the first response. The leader comes first, because it never has to
   * catch up.
   * @param isQuick false for a long poll, which may use all of the time
   */
  protected async tryMembers<T>(
    timeoutMs: number,
    hasAttemptTimeout: boolean,
    attempt: (member: NodeId, timeoutMs: number) => Promise<T>,
  ): Promise<T> {
    const { group, members } = this.options;
    const deadline = this.now() + timeoutMs;
    const rank = (id: NodeId): number => (id === this.failedMember ? 1 : id === this.lastPosition.leader ? -1 : 0);
    let lastError: NodeError | undefined;
    for (const member of [...members()].sort((a, b) => rank(a) - rank(b))) {
      const remainingMs = deadline - this.now();
      if (remainingMs <= 0) break;
      const attemptBudgetMs = Math.max(QUERY_TIMEOUT_MS, remainingMs * DEADLINE_SHARE_PER_ATTEMPT);
      try {
        return await attempt(member, hasAttemptTimeout ? Math.min(remainingMs, attemptBudgetMs) : remainingMs);
      } catch (error) {
        if (!isRetryable(error)) throw error;
        this.failedMember = member;
        lastError = error;
      }
    }
    const message = `No member of group ${group} answers; try again.`;
    throw lastError ?? new NodeError('NOT_READY', message, { retryAfterMs: QUERY_TIMEOUT_MS });
  }

  /** Updates the known position. If the reporting member is behind, only its information about the leader is used. */
  protected updatePosition(position: MemberPosition): MemberPosition {
    const isNewer = position.appliedIndex >= this.lastPosition.appliedIndex;
    this.lastPosition = isNewer ? position : { ...this.lastPosition, leader: position.leader };
    if (isNewer) this.positionChanged.notify();
    return position;
  }
}

function isRetryable(error: unknown): error is NodeError {
  return error instanceof NodeError && RETRYABLE_CODES.has(error.code);
}

function nodeErrorOf(error: unknown): NodeError {
  if (error instanceof PeerBodyError) return new NodeError('NOT_READY', error.message);
  if (!(error instanceof CallError)) throw error;
  const { reason, message, remote } = error;
  if (remote && reason === 'TOKEN_INVALID') return invalidTokenError('consistency.token', message);
  if (remote && (reason === 'NO_LEADER' || reason === 'STALE_READ')) {
    return new NodeError(reason, message, { retryAfterMs: QUERY_TIMEOUT_MS });
  }
  return new NodeError('NOT_READY', `A member of the group did not answer: ${message}.`, {
    retryAfterMs: QUERY_TIMEOUT_MS,
    cause: error,
  });
}
