/** The last steps of a write: forwarding it to the leader of its group, the leader's guards, and the proposal. */
import { NodeError } from '../errors/node-error';
import { ACCESS_CONTROL_VERSION } from '../ledger/commands/versions';
import { SUBJECT_MAX_BYTES, withSubject } from '../log/chunk';
import { Deadline } from '../platform/deadline';
import { EntryKind, type NodeId } from '../raft/core';
import { ReplicaError, WriteRefusedError } from '../raft/replica/errors';
import type { Replica } from '../raft/replica/replica';
import { CallError } from '../raft/transport';
import { type Committed, FENCE, type SubmitRequest, type WriteTrace } from './node-port';
import * as peer from './peers/peer-calls';
import { throwAsCallError } from './peers/peer-errors';
import { producerRefusal } from './producer-check';

/** Commits a chunk on this node. Rejects with a ReplicaError if this node does not lead the group. */
export type LeaderWrite = (request: SubmitRequest, deadline: Deadline) => Promise<Committed>;

/** Resumes the traces of a write that another node has forwarded. Returns undefined if none of them is sampled. */
export type ResumeTraces = (parents: readonly string[]) => WriteTrace | undefined;

/** The leader's guards in the order in which a write meets them, each with the writes that it concerns. */
const GUARDS = [
  // A partition that has lost entries refuses writes. System records take no offsets, so they always pass.
  ['losses', ({ kind }) => kind !== 'system'],
  // The late writes of an import are kept out.
  ['turns', ({ kind, turn }) => kind === 'fence' || turn !== undefined],
  // The coordinator decides the requests that cross partitions.
  ['coordinator', ({ kind }) => kind === 'request'],
  // A three-step transfer is answered once it has reached its payee.
  ['crossings', ({ type }) => type === 1],
] as const satisfies readonly (readonly [string, (request: SubmitRequest) => boolean])[];

/** A guard gets the rest of the way to the log. */
type Guard = (next: LeaderWrite) => LeaderWrite;
export type LeaderGuards = Partial<Record<(typeof GUARDS)[number][0], Guard | undefined>>;

export function guardedWrite(propose: LeaderWrite, guards: LeaderGuards = {}): LeaderWrite {
  return GUARDS.reduceRight<LeaderWrite>((next, [name, concerns]) => {
    const guarded = guards[name]?.(next);
    return guarded ? (request, deadline) => (concerns(request) ? guarded : next)(request, deadline) : next;
  }, propose);
}

interface LeaderWriteOptions {
  readonly replica: Pick<Replica, 'id' | 'submit'>;
  readonly nameOf: (id: NodeId) => string;
  /** Present only if the node exports traces. `committedAt` is when the newest entry was committed, by `now`. */
  readonly tracing?: { readonly group: number; now(): number; committedAt(): number } | undefined;
}

const NO_OUTCOMES = Buffer.alloc(0);

/** Creates the leader's write function, which proposes a chunk to the replica and waits until the chunk is applied. */
export function leaderWrite({ replica, nameOf, tracing }: LeaderWriteOptions): LeaderWrite {
  return async ({ type, kind, chunk, count, trace }, deadline) => {
    if (kind === 'request' || kind === 'fence')
      throw new ReplicaError('NOT_LEADER', 'This group does not coordinate cross-partition requests.');
    const startedAt = trace && tracing ? tracing.now() : 0;
    const entryKind = kind === 'system' ? EntryKind.system : EntryKind.records;
    const applied = await replica.submit(entryKind, chunk, count, deadline.remainingMs());
    const { index, term, baseOffset, time, replayed } = applied;
    if (trace && tracing) {
      const committedAt = Math.max(startedAt, tracing.committedAt());
      const phases = { replicated: committedAt - startedAt, applied: tracing.now() - committedAt };
      trace.onApplied(tracing.group, index, phases);
    }
    const outcomes = type === 0 ? NO_OUTCOMES : applied.outcomes;
    return { index, term, baseOffset, time, outcomes, leader: nameOf(replica.id), ...(replayed && { replayed }) };
  };
}

interface WriteForwardingOptions {
  readonly replica: Pick<Replica, 'id' | 'leaderId' | 'wake'>;
  /** Commits a write if this node is the leader. */
  readonly write: LeaderWrite;
  readonly call: peer.CallMember;
  readonly nameOf: (id: NodeId) => string;
  readonly now: () => number;
  /** Resumes the traces of a forwarded write. Present only if the node exports traces. */
  readonly resumeTraces?: ResumeTraces | undefined;
  /** The rules version that is active in this node's applied state. */
  readonly rulesVersion: () => number;
  /** Resolves after `ms` milliseconds, or as soon as the leader changes. */
  readonly leaderChange: (ms: number) => Promise<void>;
}

/** Maximum pause before the next attempt. The pause ends early when there is a new leader. */
const RETRY_MS = 25;

/** Errors that guarantee that the write was not committed, so it can be retried. */
const NOT_COMMITTED_REASONS: ReadonlySet<string> = new Set(['NOT_LEADER', 'NO_LEADER', 'NOT_COMMITTED', 'STOPPING']);
/** Transport errors for a request that arrived but was not handled. */
const NOT_HANDLED_REASONS: ReadonlySet<string> = new Set(['METHOD_UNKNOWN', 'GROUP_UNKNOWN', 'PEER_OVERLOADED']);
/** The leader cannot decode the forwarded write, because it runs an incompatible version. It was not committed. */
const MALFORMED_WRITE_REASON = 'FORWARDED_WRITE_MALFORMED';

/** Takes a write to the leader, which may be this node. It retries only if an attempt was certainly not committed. */
export class WriteForwarding {
  constructor(private readonly options: WriteForwardingOptions) {}

  /** Commits a write through the leader. Rejects with NodeError. */
  async submit(originalRequest: SubmitRequest, deadline: Deadline): Promise<Committed> {
    const request = this.embedSubject(originalRequest);
    let lastFailure = 'no leader is known';
    do {
      const leader = this.options.replica.leaderId;
      if (leader !== '') {
        const reply = await this.attempt(leader, request, deadline);
        if (typeof reply !== 'string') return reply;
        lastFailure = reply;
      }
      await this.options.leaderChange(Math.min(RETRY_MS, deadline.remainingMs()));
    } while (!deadline.hasPassed);
    const message = `The write did not reach a leader before its deadline (${lastFailure}). It was not done; try again.`;
    throw new NodeError('NO_LEADER', message, { retryAfterMs: 500 });
  }

  /**
   * Embeds the subject in the chunk before any forwarding, because the leader appends the chunk unchanged. Older rules
   * versions don't support subjects. Checking this node's version is enough: once this node has applied the newer
   * rules, only a leader that has those rules in its log can commit the write.
   */
  private embedSubject(request: SubmitRequest): SubmitRequest {
    const { subject } = request;
    if (subject === '' || this.options.rulesVersion() < ACCESS_CONTROL_VERSION) return request;
    if (Buffer.byteLength(subject) <= SUBJECT_MAX_BYTES && !subject.includes('\0'))
      return { ...request, chunk: withSubject(request.chunk, subject) };
    const message = `The authenticated subject is longer than ${SUBJECT_MAX_BYTES} bytes, or contains a NUL character.`;
    throw new NodeError('SUBJECT_INVALID', message);
  }

  /** Commits a write that a peer has forwarded with one of the four methods of `forward`. It never forwards it again. */
  async serve(method: number, body: Buffer, timeoutMs: number): Promise<Buffer> {
    try {
      const committed = await this.options.write(this.decode(method, body), new Deadline(this.options, timeoutMs));
      return peer.encodeCommitted(committed);
    } catch (error) {
      if (!(error instanceof peer.PeerBodyError)) throwAsCallError(error);
      throw new CallError('INTERNAL', MALFORMED_WRITE_REASON, error.message, { sent: true });
    }
  }

  private decode(method: number, body: Buffer): SubmitRequest {
    if (method === peer.PEER_CALLS.fence) return FENCE;
    if (method === peer.PEER_CALLS.submit) return peer.decodeSubmit(body);
    const inTurn = method === peer.PEER_CALLS.submitInTurn ? peer.decodeSubmitInTurn(body) : undefined;
    const { parents, submit } = peer.decodeTracedSubmit(inTurn?.traced ?? body);
    return { ...peer.decodeSubmit(submit), trace: this.options.resumeTraces?.(parents), turn: inTurn?.turn };
  }

  /** Makes one attempt. Resolves to an error message if the write was certainly not committed and can be retried. */
  private async attempt(leader: NodeId, request: SubmitRequest, deadline: Deadline): Promise<Committed | string> {
    if (leader === this.options.replica.id) {
      try {
        return await this.options.write(request, deadline);
      } catch (error) {
        if (error instanceof WriteRefusedError) throw new NodeError(error.reason, error.message, { code: error.code });
        if (!(error instanceof ReplicaError)) throw error;
        // STOPPING is not retried here: this node is shutting down, so the caller should use another node.
        if (NOT_COMMITTED_REASONS.has(error.reason) && error.reason !== 'STOPPING') return error.message;
        throw nodeErrorOf(error);
      }
    }
    this.options.replica.wake();
    try {
      return peer.decodeCommitted(await this.forward(leader, request, deadline));
    } catch (error) {
      if (error instanceof peer.PeerBodyError) throw outcomeUnknownError(error.message, this.options.nameOf(leader));
      if (!(error instanceof CallError)) throw error;
      const isNotDone = NOT_COMMITTED_REASONS.has(error.reason) || NOT_HANDLED_REASONS.has(error.reason);
      if (!error.sent || (error.remote && isNotDone)) return error.message;
      throw forwardingFailedError(error, this.options.nameOf(leader));
    }
  }

  private async forward(leader: NodeId, request: SubmitRequest, deadline: Deadline): Promise<Buffer> {
    const [{ kind, trace, turn }, methods] = [request, peer.PEER_CALLS];
    const call = (method: number, body: Buffer): Promise<Buffer> =>
      this.options.call(leader, method, body, deadline.remainingMs());
    if (kind === 'fence') return call(methods.fence, request.chunk);
    if (turn === undefined && trace === undefined) return call(methods.submit, peer.encodeSubmit(request));
    const traced = peer.encodeTracedSubmit(trace?.parents ?? [], peer.encodeSubmit(request));
    if (turn === undefined) return call(methods.submitTraced, traced);
    return call(methods.submitInTurn, peer.encodeSubmitInTurn(turn, traced));
  }
}

function forwardingFailedError({ remote, reason, message }: CallError, leader: string): NodeError {
  if (!remote) return outcomeUnknownError(message, leader);
  if (reason === 'OVERLOADED' || reason === 'DISK_FULL') return nodeErrorOf({ reason, message });
  const refusal = producerRefusal(reason, message);
  if (refusal) return new NodeError(refusal.reason, message, { code: refusal.code });
  if (reason === 'CLOCK_AHEAD' || reason === 'ENTRIES_LOST' || reason === 'IMPORT_TURN_LOST')
    return new NodeError(reason, message);
  if (reason !== MALFORMED_WRITE_REASON) return outcomeUnknownError(message, leader);
  return new NodeError(reason, `The leader "${leader}" refused the write: ${message}`);
}

function outcomeUnknownError(detail: string, leader: string): NodeError {
  const cause = `The write was sent to the leader "${leader}", which did not answer in time (${detail}).`;
  const message = `${cause} It may have been done; repeat it with the same id.`;
  return new NodeError('OUTCOME_UNKNOWN', message, { retryAfterMs: 200 });
}

export function nodeErrorOf({ reason, message }: Pick<ReplicaError, 'reason' | 'message'>): NodeError {
  if (reason === 'NOT_LEADER' || reason === 'NO_LEADER' || reason === 'NOT_COMMITTED')
    return new NodeError('NO_LEADER', message, { retryAfterMs: 500 });
  const retryAfterMs = reason === 'DISK_FULL' || reason === 'STOPPING' ? 1_000 : 200;
  return new NodeError(reason, message, { retryAfterMs });
}
