import { z } from 'zod';
import { type ChangeSignal } from '../platform/change-signal';
import { NodeError } from '../errors/node-error';
import { type ConsumerChange, type ConsumerMembership, type ServedMember } from '../group/node-port';
import { type CallMember, decodeBody, encodeJson, PEER_CALLS, PeerBodyError } from '../group/peers/peer-calls';
import { type ConsumerFilter } from '../ledger/commands/commands';
import { isStreamName } from '../ledger/commands/identifiers';
import { type NodeId } from '../raft/core';
import { ReplicaError } from '../raft/replica/errors';
import { CallError } from '../raft/transport';
import { ConsumerMember } from './consumer-member';
import {
  ConsumerSessions,
  type ConsumerSessionsOptions,
  type HeartbeatResponse,
  type KnownMembers,
} from './consumer-sessions';
import { type ConsumerHeartbeat } from './partition-assignor';
import { throwAsCallError } from '../group/peers/peer-errors';
import { type Reason } from '../errors/catalogue';

export interface ConsumerCoordinatorOptions extends Omit<ConsumerSessionsOptions, 'collectMembers'> {
  /** Calls another member of group 0. */
  readonly call: CallMember;
  readonly signal: () => Pick<ChangeSignal, 'next' | 'notify'>;
  /** Returns a unique random member name. */
  readonly newName: () => string;
  /** The other members of group 0. */
  readonly others: () => readonly NodeId[];
  /**
   * Whether the process of the given node has certainly exited. If so, the consumer members on that node have ended
   * too.
   */
  readonly hasEnded: (node: NodeId) => boolean;
}

const QUERY_TIMEOUT_MS = 1_000;

const OFFSET_SCHEMA = z.object({ partition: z.int(), nextOffset: z.int() });
const POSITIONS_SCHEMA = z.array(OFFSET_SCHEMA.extend({ epoch: z.int() }));
const CHANGE_SCHEMA = z.object({
  consumer: z.string(),
  stream: z.string(),
  to: z
    .literal('delete')
    .or(z.array(OFFSET_SCHEMA))
    .or(z.object({ start: z.array(OFFSET_SCHEMA), createdAt: z.int() })),
  key: z.string().optional(),
});
const TEXTS_SCHEMA = z.array(z.string());
const HEARTBEAT_SCHEMA = z.object({
  consumer: z.string(),
  stream: z.string(),
  createdAt: z.int(),
  member: z.string(),
  filter: z
    .object({ events: z.boolean(), eventTypes: TEXTS_SCHEMA, accounts: TEXTS_SCHEMA, ledgers: TEXTS_SCHEMA })
    .optional(),
  round: z.int(),
  holds: POSITIONS_SCHEMA,
  gaveBack: POSITIONS_SCHEMA,
  leaves: z.boolean().default(false),
});
const HEARTBEAT_RESPONSE_SCHEMA = z.object({
  createdAt: z.int(),
  partitions: POSITIONS_SCHEMA,
  againMillis: z.int(),
  isAlone: z.boolean(),
});
const MEMBERS_SCHEMA = z.object({ beats: z.array(HEARTBEAT_SCHEMA) });

/**
 * Joins this node's clients to named consumers. While this node leads group 0, this class also handles the heartbeats
 * of members on other nodes.
 */
export class ConsumerCoordinator {
  private readonly sessions: ConsumerSessions;
  /** The members whose clients are connected to this node. */
  private readonly members = new Set<ConsumerMember>();

  constructor(private readonly options: ConsumerCoordinatorOptions) {
    this.sessions = new ConsumerSessions({ ...options, collectMembers: () => this.collectMembers() });
  }

  /** Adds a member to the consumer. Rejects with a NodeError. */
  async join(
    consumer: string,
    stream: string,
    timeoutMs: number,
    filter?: ConsumerFilter,
  ): Promise<ConsumerMembership> {
    if (!isStreamName(consumer)) {
      const message = 'The name of a consumer has 1 to 128 letters, digits, ".", "_" and "-".';
      throw new NodeError('CONSUMER_NAME_INVALID', message, { field: 'consumer' });
    }
    const { now, signal, newName, sessionTimeoutMs } = this.options;
    const heartbeat = (request: ConsumerHeartbeat, ms: number): Promise<HeartbeatResponse> =>
      this.heartbeat(request, ms);
    const memberOptions = { consumer, stream, filter, name: newName(), heartbeat, now, signal, sessionTimeoutMs };
    const member = await ConsumerMember.join(memberOptions, timeoutMs);
    this.localMemberReports();
    this.members.add(member);
    return member;
  }

  /** Answers a peer's request for the consumer members on this node (PEER_CALLS.consumerMembers). */
  serveMembers(): Buffer {
    return encodeJson({ beats: this.localMemberReports() });
  }

  /** The members whose clients are connected to this node. Each member of the cluster is served by exactly one node. */
  localMembers(): readonly ServedMember[] {
    return this.localMemberReports().map((beat) => servedMember(this.options.replica.id, beat));
  }

  /** The members on all nodes that answer. A node that is cut off is about to lose the partitions of its members. */
  async allMembers(): Promise<readonly ServedMember[]> {
    const ask = async (node: NodeId): Promise<ServedMember[]> =>
      ((await this.membersOn(node)) ?? []).map((beat) => servedMember(node, beat));
    const others = await Promise.all(this.options.others().map(ask));
    return [...this.localMembers(), ...others.flat()];
  }

  private localMemberReports(): readonly ConsumerHeartbeat[] {
    for (const member of this.members) if (member.hasEnded) this.members.delete(member);
    return [...this.members].map((member) => member.report());
  }

  /**
   * Collects the members from all nodes, so that a new leader of group 0 need not wait for a session timeout to
   * discover them.
   */
  private async collectMembers(): Promise<KnownMembers> {
    const responses = await Promise.all(this.options.others().map((node) => this.membersOn(node)));
    const beats = [this.localMemberReports(), ...responses].flatMap((response) => response ?? []);
    return { beats, isComplete: responses.every((response) => response !== undefined) };
  }

  /** Resolves to undefined if the node does not answer, but may still be running. */
  private async membersOn(node: NodeId): Promise<readonly ConsumerHeartbeat[] | undefined> {
    const { call, hasEnded } = this.options;
    try {
      const response = await call(node, PEER_CALLS.consumerMembers, encodeJson({}), QUERY_TIMEOUT_MS);
      return decodeBody(MEMBERS_SCHEMA, response).beats;
    } catch (error) {
      if (!(error instanceof CallError) && !(error instanceof PeerBodyError)) throw error;
      return hasEnded(node) ? [] : undefined;
    }
  }

  /** Handles a member's heartbeat from another node (PEER_CALLS.consumerHeartbeat). */
  async serve(body: Buffer): Promise<Buffer> {
    return encodeJson(await this.sessions.heartbeat(decodeBody(HEARTBEAT_SCHEMA, body)).catch(throwAsCallError));
  }

  /** Handles a peer's request to reset or delete a consumer (PEER_CALLS.consumerChange). */
  async serveChange(body: Buffer): Promise<Buffer> {
    await this.sessions.change(decodeBody(CHANGE_SCHEMA, body)).catch(throwAsCallError);
    return encodeJson({});
  }

  /** Resets or deletes a consumer through the leader of group 0. Rejects with a NodeError. */
  async change(change: ConsumerChange, timeoutMs: number): Promise<void> {
    const { replica, call } = this.options;
    const { leaderId } = replica;
    if (leaderId === '') throw noLeaderError('no leader is known');
    try {
      if (leaderId === replica.id) await this.sessions.change(change);
      else await call(leaderId, PEER_CALLS.consumerChange, encodeJson(change), timeoutMs);
    } catch (error) {
      // Creating a consumer only prepares a read, and has no effect if it is repeated.
      const isCreation = change.to !== 'delete' && 'start' in change.to;
      if (isCreation || !mayHaveBeenCommitted(error)) throw nodeErrorOf(error);
      const message = `The consumer may have been changed, but the leader did not confirm it (${error.message}). Repeat the call.`;
      throw new NodeError('OUTCOME_UNKNOWN', message, { retryAfterMs: 200 });
    }
  }

  private async heartbeat(heartbeat: ConsumerHeartbeat, timeoutMs: number): Promise<HeartbeatResponse> {
    const { replica, call } = this.options;
    const { leaderId } = replica;
    if (leaderId === '') throw noLeaderError('no leader is known');
    try {
      if (leaderId === replica.id) return await this.sessions.heartbeat(heartbeat);
      const response = await call(leaderId, PEER_CALLS.consumerHeartbeat, encodeJson(heartbeat), timeoutMs);
      return decodeBody(HEARTBEAT_RESPONSE_SCHEMA, response);
    } catch (error) {
      throw nodeErrorOf(error);
    }
  }
}

function servedMember(nodeId: NodeId, { consumer, stream, member, holds }: ConsumerHeartbeat): ServedMember {
  return {
    consumer,
    stream,
    id: member,
    nodeId,
    partitions: holds.map(({ partition }) => partition).sort((a, b) => a - b),
  };
}

/** Reasons for which the leader refuses a request outright. After any other error, the next heartbeat may succeed. */
const REFUSAL_REASONS: readonly Reason[] = [
  'STREAM_NOT_FOUND',
  'CONSUMER_NOT_FOUND',
  'CONSUMER_ACTIVE',
  'CONSUMER_FILTER_MISMATCH',
  'TOO_MANY_CONSUMERS',
  'RULES_TOO_OLD',
];

function mayHaveBeenCommitted(error: unknown): error is ReplicaError | CallError {
  if (error instanceof CallError && !error.remote) return error.sent;
  return (error instanceof ReplicaError || error instanceof CallError) && error.reason === 'OUTCOME_UNKNOWN';
}

function nodeErrorOf(error: unknown): unknown {
  if (error instanceof ReplicaError) return noLeaderError(error.message);
  if (!(error instanceof CallError)) return error;
  const refusal = error.remote ? REFUSAL_REASONS.find((reason) => reason === error.reason) : undefined;
  return refusal ? new NodeError(refusal, error.message) : noLeaderError(error.message);
}

function noLeaderError(reason: string): NodeError {
  const message = `The leader of group 0, which coordinates consumers, did not answer (${reason}).`;
  return new NodeError('NO_LEADER', message, { retryAfterMs: 500 });
}
