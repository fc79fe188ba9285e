/**
 * When nodes share a Postgres server, one of them writes each partition's rows. A node on which a reader waits calls
 * that writer, which stops collecting records and answers as soon as it has committed them.
 */
import { z } from 'zod';
import { decodeBody, encodeJson, PEER_CALLS } from '../../group/peers/peer-calls';
import type { AsOf } from '../../partitions/history';
import type { NodeId } from '../../raft/core';
import { CallError, type PeerTransport } from '../../raft/transport';
import { FIRST_GROUP } from '../data/data-directory';

/** A writer that needs longer has a backlog, and so collects nothing. */
const WAIT_MS = 1_000;
const CALL_TIMEOUT_MS = 2 * WAIT_MS;
const RETRY_AFTER_MS = 1_000;

const REQUEST_SCHEMA = z.object({ partition: z.int().nonnegative(), index: z.int() });
const ANSWER_SCHEMA = z.object({ index: z.int(), offset: z.int() });

export interface ProjectionPeers {
  readonly transport: Pick<PeerTransport, 'call' | 'handleInGroup'>;
  readonly idOf: (nodeName: string) => NodeId | undefined;
}

/** @param project resolves to the position of the partition's rows once they reach `index`, or after the timeout */
export function serveProjectionWaits(
  { transport }: ProjectionPeers,
  project: (partition: number, index: number, timeoutMs: number) => Promise<AsOf>,
): () => void {
  return transport.handleInGroup(FIRST_GROUP, PEER_CALLS.awaitProjection, async ({ body }) => {
    const { partition, index } = decodeBody(REQUEST_SCHEMA, body);
    return encodeJson(await project(partition, index, WAIT_MS));
  });
}

/** The node that writes one partition. All readers share one call to it at a time. */
export class ProjectionWriter {
  private wantedIndex = 0;
  private reachedIndex = 0;
  private isCalling = false;
  private retryAt = -Infinity;

  constructor(
    private readonly peers: ProjectionPeers,
    private readonly partition: number,
    private readonly onProjected: (position: AsOf) => void,
  ) {}

  /** Asks the node of this name for the rows up to `index`. */
  async request(nodeName: string, index: number): Promise<void> {
    this.wantedIndex = this.isCalling ? Math.max(this.wantedIndex, index) : index;
    if (this.isCalling || index <= this.reachedIndex || performance.now() < this.retryAt) return;
    const writer = this.peers.idOf(nodeName);
    if (writer === undefined) return;
    this.isCalling = true;
    try {
      while (this.reachedIndex < this.wantedIndex && (await this.call(writer, this.wantedIndex)));
    } catch (error) {
      this.retryAt = performance.now() + RETRY_AFTER_MS;
      // The writer is unreachable. Readers also poll the database, so they still get their rows.
      if (!(error instanceof CallError)) throw error;
    } finally {
      this.isCalling = false;
    }
  }

  /** Resolves to whether the rows have reached `index`. */
  private async call(writer: NodeId, index: number): Promise<boolean> {
    const { partition, peers } = this;
    const body = encodeJson({ partition, index });
    const answer = await peers.transport.call(writer, FIRST_GROUP, PEER_CALLS.awaitProjection, body, {
      timeoutMs: CALL_TIMEOUT_MS,
    });
    const position = decodeBody(ANSWER_SCHEMA, answer);
    this.reachedIndex = position.index;
    this.onProjected(position);
    return position.index >= index;
  }
}
