import type { DiskSpace } from '../../platform/disk-space';
import type { NodeId } from '../../raft/core';
import type { EventLog } from '../../platform/environment';
import type { Replica } from '../../raft/replica/replica';
import { CallError } from '../../raft/transport';
import { type QueryMember, decodeJson, encodeJson, PEER_CALLS, PeerBodyError } from '../peers/peer-calls';

interface FullDiskHandoverOptions {
  readonly space: Pick<DiskSpace, 'full'>;
  readonly replica: Pick<Replica, 'isLeader' | 'status'>;
  readonly call: QueryMember;
  /** Starts a leadership transfer. Rejects if a transfer is not possible now. */
  readonly handOver: (to: NodeId) => Promise<void>;
  readonly nameOf: (id: NodeId) => string;
  readonly events: EventLog;
}

/**
 * Transfers leadership when the leader's disk is full, because such a leader can't accept writes. The new leader is the
 * most up-to-date voter with free disk space. If there is no such voter, this node stays leader, so that reads still
 * work.
 */
export class FullDiskHandover {
  private busy = false;

  constructor(private readonly options: FullDiskHandoverOptions) {}

  /** Answers a peer that asks whether this node's disk is full (PEER_CALLS.disk). */
  serve(): Buffer {
    return encodeJson({ full: this.options.space.full });
  }

  /**
   * Transfers leadership if this node is the leader and its disk is full. This method is called periodically, and never
   * rejects.
   */
  async step(): Promise<void> {
    const { space, replica, events } = this.options;
    if (this.busy || !space.full || !replica.isLeader) return;
    this.busy = true;
    try {
      await this.handOver();
    } catch (error) {
      events.warn({ err: error }, 'the disk is full, and leadership was not handed over; trying again');
    } finally {
      this.busy = false;
    }
  }

  private async handOver(): Promise<void> {
    for (const voter of this.candidates()) {
      if (!(await this.hasFreeSpace(voter))) continue;
      const { space, replica, events, nameOf, handOver } = this.options;
      if (!space.full || !replica.isLeader) return;
      events.warn({ to: nameOf(voter) }, 'the disk is full: handing leadership over to a voter with free space');
      await handOver(voter);
      return;
    }
  }

  private candidates(): NodeId[] {
    const { id, configuration, peers } = this.options.replica.status();
    const voters = new Set(configuration.voters);
    const eligiblePeers = peers.filter((peer) => peer.id !== id && voters.has(peer.id) && peer.recentActive);
    return eligiblePeers.sort((a, b) => b.match - a.match).map((peer) => peer.id);
  }

  /**
   * Asks a voter whether it has free disk space. Resolves to false if the voter does not respond, or runs a version
   * that lacks this call.
   */
  private async hasFreeSpace(voter: NodeId): Promise<boolean> {
    try {
      return decodeJson(await this.options.call(voter, PEER_CALLS.disk, encodeJson({})))['full'] === false;
    } catch (error) {
      if (!(error instanceof CallError) && !(error instanceof PeerBodyError)) throw error;
      this.options.events.debug({ peer: voter, err: error }, 'a voter did not report its disk status');
      return false;
    }
  }
}
