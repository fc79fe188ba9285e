import type { LedgerReader } from '../ledger/reader';
import { KEEPS_ACCESS } from '../ledger/tables/tables';
import type { EventLog } from '../platform/environment';
import type { NodeId } from '../raft/core';
import { ReplicaError } from '../raft/replica/errors';
import { CallError } from '../raft/transport';
import { ChangeSignal } from './change-signal';
import type { GroupEnvironment } from './group-environment';
import type { GroupRuntime } from './group-runtime';
import {
  decodePosition,
  encodeQuestion,
  positionIn,
  type MemberPosition,
  type PositionQuestion,
} from './member-position';
import {
  NodeError,
  type Committed,
  type Consistency,
  type GroupPort,
  type NodePosition,
  type RecordPage,
  type SubmitRequest,
} from './node-port';
import { type CallMember, PEER_CALLS, PeerBodyError } from './peer-calls';
import { PeerRecords } from './peer-records';
import { encodeToken, tokenInvalid } from './token';
import { WriteForwarding } from './write-forwarding';

interface GroupElsewhereOptions {
  readonly group: number;
  /** Id of this node. */
  readonly self: NodeId;
  readonly clusterId: () => string;
  /** The group's members besides this node, live ones first. */
  readonly members: () => readonly NodeId[];
  /** Returns the local replica of the group, if one has been opened in the meantime. */
  readonly local: () => GroupRuntime | undefined;
  /** Throws a NodeError if this node is not serving requests. */
  readonly assertRunning: () => void;
  readonly call: CallMember;
  readonly nameOf: (id: NodeId) => string;
  /** An empty ledger state, since a remote group has no accounts. */
  readonly emptyReader: LedgerReader;
  readonly events: EventLog;
  readonly environment: GroupEnvironment;
}

const ASK_MILLIS = 1_000;
const PAUSE_MILLIS = 25;
/** How long a member waits for the next record before it responds. */
const LONG_POLL_MILLIS = 10_000;
/** Error codes that are worth retrying, on another member or a little later. */
const TEMPORARY: ReadonlySet<string> = new Set(['UNAVAILABLE', 'INTERNAL', 'RESOURCE_EXHAUSTED', 'DEADLINE_EXCEEDED']);
const UNKNOWN: MemberPosition = { leader: '', appliedIndex: 0, firstOffset: 0, nextOffset: 0, members: [], names: [] };

/** Proxy for a group of which this node has no open replica. Calls go to the group's members. */
export class GroupElsewhere implements GroupPort {
  /** The most recent position that a member reported. */
  private known = UNKNOWN;
  private readonly moved: ChangeSignal;
  private readonly now: () => number;
  private following: Promise<void> | undefined;
  private followers = 0;
  private readonly writes: WriteForwarding;
  private readonly records: PeerRecords;

  constructor(private readonly options: GroupElsewhereOptions) {
    const { self, call, nameOf, members, events, local, environment } = options;
    const now = (): number => environment.clock.monotonicMillis();
    this.now = now;
    this.moved = new ChangeSignal(environment.after);
    const leaderId = (): NodeId => this.leaderId();
    const notHere = (): Promise<never> => Promise.reject(new ReplicaError('NOT_LEADER', 'The group is not open here.'));
    this.writes = new WriteForwarding({
      replica: {
        id: self,
        get leaderId() {
          return leaderId();
        },
        wake: () => undefined,
        submit: (...write) => local()?.replica.submit(...write) ?? notHere(),
      },
      call,
      nameOf,
      now,
      // Every group except group 0 starts with this rules version, and group 0 is never remote.
      rulesVersion: () => KEEPS_ACCESS,
      leaderChange: (millis) => this.findLeader(millis),
    });
    this.records = new PeerRecords({ peers: members, call, events, now });
  }

  get ledger(): LedgerReader {
    return this.options.local()?.machine.reader ?? this.options.emptyReader;
  }

  submit(request: SubmitRequest, deadlineMs: number): Promise<Committed> {
    this.options.assertRunning();
    return this.writes.submit(request, deadlineMs);
  }

  async barrier(consistency: Consistency, deadlineMs: number): Promise<void> {
    await this.ask({ consistency }, deadlineMs);
  }

  position(): NodePosition {
    const { appliedIndex, nextOffset } = this.known;
    return { appliedIndex, offset: nextOffset - 1, token: this.tokenFor(appliedIndex) };
  }

  tokenFor(index: number): string {
    return encodeToken(this.options.clusterId(), { group: this.options.group, index });
  }

  async readRecords(from: number, maxBytes: number, deadlineMs: number): Promise<RecordPage> {
    const until = this.now() + deadlineMs;
    if (from >= this.known.nextOffset) await this.ask({}, deadlineMs);
    const { firstOffset, nextOffset } = this.known;
    if (from >= nextOffset) return { records: [], firstOffset, nextOffset };
    const left = Math.max(1, until - this.now());
    const local = this.options.local();
    const page = local
      ? await local.records.page(from, maxBytes, left)
      : await this.records.records(from, maxBytes, left);
    if (page) return page;
    // Refresh the first offset, because another member may have retained more of its log.
    await this.ask({}, Math.max(1, until - this.now()));
    if (from < this.known.firstOffset) return { records: [], firstOffset: this.known.firstOffset, nextOffset };
    throw new NodeError(
      'UNAVAILABLE',
      'NOT_READY',
      `The records from offset ${from} on exist, but no member of group ${this.options.group} has sent them; try again.`,
      { retryAfterMs: ASK_MILLIS },
    );
  }

  async waitForOffset(offset: number, signal: AbortSignal): Promise<void> {
    this.followers += 1;
    try {
      while (this.known.nextOffset <= offset) {
        signal.throwIfAborted();
        this.options.assertRunning();
        this.following ??= this.follow().finally(() => (this.following = undefined));
        await this.moved.next(LONG_POLL_MILLIS, signal);
      }
    } finally {
      this.followers -= 1;
    }
  }

  async leaderOffset(deadlineMs: number): Promise<number> {
    return (await this.ask({ consistency: { level: 'LINEARIZABLE' } }, deadlineMs)).nextOffset;
  }

  leaderId(): NodeId {
    return this.options.local()?.replica.leaderId ?? this.known.leader;
  }

  /** Resolves to the position of another member that has applied everything committed before the call. */
  newestPosition(deadlineMs: number): Promise<MemberPosition> {
    return this.askMembers({ consistency: { level: 'LINEARIZABLE' } }, deadlineMs);
  }

  /** Wakes all waiters. Called when this node stops. */
  notify(): void {
    this.moved.notify();
  }

  /** Long-polls the members for new records, on behalf of all callers of `waitForOffset`. */
  private async follow(): Promise<void> {
    while (this.followers > 0) {
      const { nextOffset } = this.known;
      try {
        await this.ask({ offset: nextOffset }, LONG_POLL_MILLIS);
      } catch (error) {
        if (!(error instanceof NodeError)) throw error;
        this.options.events.debug({ group: this.options.group, err: error }, 'no member reported its log position');
        this.moved.notify();
        await this.moved.next(ASK_MILLIS);
      }
    }
  }

  private async findLeader(millis: number): Promise<void> {
    const startedAt = this.now();
    const before = this.known.leader;
    try {
      await this.askOnce({}, ASK_MILLIS);
    } catch (error) {
      if (!(error instanceof NodeError)) throw error;
    }
    const { leader } = this.known;
    if (leader !== '' && leader !== before) return;
    // Wait out the interval, so that a group without a leader is not polled in a tight loop.
    await this.moved.next(Math.max(1, millis - (this.now() - startedAt)));
  }

  /** Queries the position, and retries until a member responds or the deadline passes. Rejects with NodeError. */
  private async ask(question: PositionQuestion, deadlineMs: number): Promise<MemberPosition> {
    const until = this.now() + deadlineMs;
    for (;;) {
      this.options.assertRunning();
      try {
        return await this.askOnce(question, Math.max(1, until - this.now()));
      } catch (error) {
        const isOver = this.now() + PAUSE_MILLIS >= until;
        if (!(error instanceof NodeError) || !TEMPORARY.has(error.code) || isOver) throw error;
        await this.moved.next(PAUSE_MILLIS);
      }
    }
  }

  private async askOnce(question: PositionQuestion, deadlineMs: number): Promise<MemberPosition> {
    const here = this.options.local();
    return here ? this.learn(await positionIn(here, question, deadlineMs)) : this.askMembers(question, deadlineMs);
  }

  /** Queries the members in order, each at most once, and returns the first response. */
  private async askMembers(question: PositionQuestion, deadlineMs: number): Promise<MemberPosition> {
    const { group, members, call } = this.options;
    const until = this.now() + deadlineMs;
    let last = new NodeError('UNAVAILABLE', 'NOT_READY', `No member of group ${group} answers; try again.`, {
      retryAfterMs: ASK_MILLIS,
    });
    for (const member of members()) {
      const left = until - this.now();
      if (left <= 0) break;
      try {
        return this.learn(decodePosition(await call(member, PEER_CALLS.position, encodeQuestion(question), left)));
      } catch (error) {
        last = nodeErrorOf(error);
        if (!TEMPORARY.has(last.code)) throw last;
      }
    }
    throw last;
  }

  /** Updates the known position. From a member that is behind, only the leader is taken. */
  private learn(position: MemberPosition): MemberPosition {
    const isNewer = position.appliedIndex >= this.known.appliedIndex;
    this.known = isNewer ? position : { ...this.known, leader: position.leader };
    if (isNewer) this.moved.notify();
    return position;
  }
}

function nodeErrorOf(error: unknown): NodeError {
  if (error instanceof PeerBodyError) return new NodeError('UNAVAILABLE', 'NOT_READY', error.message);
  if (!(error instanceof CallError)) throw error;
  const { reason, message, remote } = error;
  if (remote && reason === 'TOKEN_INVALID') return tokenInvalid('consistency.token', message);
  if (remote && (reason === 'NO_LEADER' || reason === 'STALE_READ')) {
    return new NodeError('UNAVAILABLE', reason, message, { retryAfterMs: ASK_MILLIS });
  }
  return new NodeError('UNAVAILABLE', 'NOT_READY', `A member of the group did not answer: ${message}.`, {
    retryAfterMs: ASK_MILLIS,
    cause: error,
  });
}
