/**
 * Nodes compare digests of their states, see LogTree. If a majority of the voters have the same state, that state is
 * considered correct. A node with a different state has suffered a memory error or a bug, and must stop serving
 * requests.
 */
import { z } from 'zod';
import type { NodeId } from '../../raft/core';
import type { EventLog } from '../../platform/environment';
import type { Replica } from '../../raft/replica/replica';
import { CallError } from '../../raft/transport';
import type { StateCheck } from './log-tree';
import { decodeBody, encodeJson, PEER_CALLS, PeerBodyError, type QueryMember } from '../peers/peer-calls';

export interface StateComparisonOptions {
  readonly replica: Pick<Replica, 'status'>;
  readonly checks: () => readonly StateCheck[];
  readonly call: QueryMember;
  readonly nameOf: (id: NodeId) => string;
  readonly events: EventLog;
  /**
   * Called if this node's state differs from the state of the majority. `reason` is one sentence that says where the
   * states differ.
   */
  readonly diverged: (reason: string) => void;
}

/** State digests in hexadecimal, keyed by log index. */
type Checks = ReadonlyMap<number, string>;

/** Maximum number of checks accepted in a response. Peers keep fewer than this. */
const MAX_CHECKS = 1024;
const CHECKS_SCHEMA = z.object({
  checks: z.array(z.tuple([z.number(), z.string().regex(/^[0-9a-f]{64}$/)])).max(MAX_CHECKS),
});

export class StateComparison {
  private busy = false;
  /** Index of the last check that was compared. */
  private lastComparedIndex = 0;
  /** Nodes whose divergence was already logged. Once a node diverges, all its later checks differ too. */
  private readonly reportedNodeIds = new Set<string>();

  constructor(private readonly options: StateComparisonOptions) {}

  /** Index of the last check that was compared; 0 if there is none. */
  get comparedIndex(): number {
    return this.lastComparedIndex;
  }

  /** Answers a peer's request for this node's state checks (PEER_CALLS.checks). */
  serve(): Buffer {
    return encodeJson({ checks: this.options.checks().map(({ index, digest }) => [index, digest.toString('hex')]) });
  }

  /**
   * Compares this node's new state checks with the checks of the other voters. This method is called periodically, and
   * never rejects.
   */
  async step(): Promise<void> {
    const local = this.options.checks();
    if (this.busy || (local.at(-1)?.index ?? 0) <= this.lastComparedIndex) return;
    this.busy = true;
    try {
      await this.compare(new Map(local.map(({ index, digest }) => [index, digest.toString('hex')])));
    } catch (error) {
      this.options.events.error({ err: error }, 'the state was not compared with that of the peers; trying again');
    } finally {
      this.busy = false;
    }
  }

  private async compare(local: Checks): Promise<void> {
    const { id, configuration } = this.options.replica.status();
    const { voters } = configuration;
    const otherVoters = voters.filter((voter) => voter !== id);
    if (otherVoters.length === 0) return;
    const responses = await Promise.all(
      otherVoters.map(async (voter) => [voter, await this.fetchChecks(voter)] as const),
    );
    const checksByVoter = new Map<NodeId, Checks>(
      responses.flatMap(([voter, checks]) => (checks ? [[voter, checks]] : [])),
    );
    if (voters.includes(id)) checksByVoter.set(id, local);
    for (const index of [...local.keys()].sort((a, b) => a - b)) {
      if (
        index > this.lastComparedIndex &&
        !this.compareAt(index, local.get(index) as string, checksByVoter, voters.length)
      )
        return;
    }
  }

  /**
   * Fetches a voter's checks. Resolves to undefined if the voter does not respond, or runs a version that lacks this
   * call.
   */
  private async fetchChecks(voter: NodeId): Promise<Checks | undefined> {
    try {
      return new Map(
        decodeBody(CHECKS_SCHEMA, await this.options.call(voter, PEER_CALLS.checks, encodeJson({}))).checks,
      );
    } catch (error) {
      if (!(error instanceof CallError) && !(error instanceof PeerBodyError)) throw error;
      this.options.events.debug({ peer: voter, err: error }, 'a peer did not send the checks of its state');
      return undefined;
    }
  }

  /**
   * Compares the digests at one index. Returns false if too few voters have reported a digest. In that case the
   * comparison is repeated later.
   */
  private compareAt(index: number, local: string, checksByVoter: ReadonlyMap<NodeId, Checks>, voters: number): boolean {
    const digests = new Map<string, NodeId[]>();
    for (const [voter, checks] of checksByVoter) {
      const digest = checks.get(index);
      if (digest !== undefined) digests.set(digest, [...(digests.get(digest) ?? []), voter]);
    }
    const majority = Math.floor(voters / 2) + 1;
    const majorityDigest = [...digests].find(([, nodes]) => nodes.length >= majority)?.[0];
    if (majorityDigest === undefined) {
      const reportCount = [...digests.values()].flat().length;
      if (digests.size > 1) this.report('nobody', index, 'states differ, and no majority of the voters agrees on one');
      if (reportCount === voters) this.lastComparedIndex = index;
      return reportCount === voters;
    }
    this.lastComparedIndex = index;
    for (const [digest, nodes] of digests) {
      if (digest === majorityDigest) continue;
      for (const voter of nodes) this.report(voter, index, 'the state of a node differs from that of the majority');
    }
    if (local !== majorityDigest) this.options.diverged(divergenceMessage(index));
    return true;
  }

  private report(nodeId: NodeId, index: number, message: string): void {
    if (this.reportedNodeIds.has(nodeId)) return;
    this.reportedNodeIds.add(nodeId);
    const { events, nameOf } = this.options;
    events.error({ index, ...(nodeId !== 'nobody' && { differs: nameOf(nodeId) }) }, message);
  }
}

function divergenceMessage(index: number): string {
  return `At entry ${index}, the state of this node differs from that of the majority, so its memory or its program is faulty.`;
}
