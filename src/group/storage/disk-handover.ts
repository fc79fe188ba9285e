import type { DiskSpace } from '../../platform/disk-space';
import type { NodeId } from '../../raft/core';
import type { EventLog } from '../../platform/environment';
import type { Replica } from '../../raft/replica/replica';
import { CallError } from '../../raft/transport';
import { type QueryMember, decodeJson, encodeJson, PEER_CALLS, PeerBodyError } from '../peers/peer-calls';
import type { SyncMonitor } from './sync-monitor';

interface DiskHandoverOptions {
  readonly space: Pick<DiskSpace, 'full'>;
  readonly syncs: Pick<SyncMonitor, 'stalled'>;
  readonly replica: Pick<Replica, 'isLeader' | 'status'>;
  readonly call: QueryMember;
  /** Starts a leadership transfer. Rejects if a transfer is not possible now. */
  readonly handOver: (to: NodeId) => Promise<void>;
  readonly nameOf: (id: NodeId) => string;
  readonly events: EventLog;
}

/**
 * Transfers leadership when the leader's disk is full or stalled, because such a leader can't complete writes, although
 * its heartbeats prevent an election. The new leader is the most up-to-date voter with a usable disk. If there is no
 * such voter, this node stays leader, so that reads still work.
 */
export class DiskHandover {
  private busy = false;

  constructor(private readonly options: DiskHandoverOptions) {}

  /** Answers a peer that asks whether this node's disk is usable (PEER_CALLS.disk). */
  serve(): Buffer {
    return encodeJson({ full: this.options.space.full, stalled: this.options.syncs.stalled });
  }

  /**
   * Transfers leadership if this node is the leader and its disk is full or stalled. This method is called
   * periodically, and never rejects.
   */
  async step(): Promise<void> {
    if (this.busy || !this.isDue) return;
    this.busy = true;
    try {
      await this.handOver();
    } catch (error) {
      this.options.events.warn(
        { err: error },
        `the disk is ${this.fault}, and leadership was not handed over; trying again`,
      );
    } finally {
      this.busy = false;
    }
  }

  private get isDue(): boolean {
    const { space, syncs, replica } = this.options;
    return (space.full || syncs.stalled) && replica.isLeader;
  }

  private get fault(): string {
    return this.options.space.full ? 'full' : 'stalled';
  }

  private async handOver(): Promise<void> {
    const { syncs, replica, events, nameOf, handOver } = this.options;
    // A stalled disk cannot store a vote, so the other voters must be able to elect the successor by themselves.
    const neededVoters = syncs.stalled ? Math.floor(replica.status().configuration.voters.length / 2) + 1 : 1;
    const usableVoters: NodeId[] = [];
    for (const voter of this.candidates()) {
      if (usableVoters.length < neededVoters && (await this.hasUsableDisk(voter))) usableVoters.push(voter);
    }
    const [successor] = usableVoters;
    if (successor === undefined || usableVoters.length < neededVoters || !this.isDue) return;
    events.warn({ to: nameOf(successor) }, `the disk is ${this.fault}: handing leadership over to another voter`);
    await handOver(successor);
  }

  private candidates(): NodeId[] {
    const { id, configuration, peers } = this.options.replica.status();
    const voters = new Set(configuration.voters);
    const eligiblePeers = peers.filter((peer) => peer.id !== id && voters.has(peer.id) && peer.recentActive);
    return eligiblePeers.sort((a, b) => b.match - a.match).map((peer) => peer.id);
  }

  /**
   * Asks a voter whether its disk is neither full nor stalled. Resolves to false if the voter does not respond, or runs
   * a version that lacks this call.
   */
  async hasUsableDisk(voter: NodeId): Promise<boolean> {
    try {
      const { full, stalled } = decodeJson(await this.options.call(voter, PEER_CALLS.disk, encodeJson({})));
      return full === false && stalled !== true;
    } catch (error) {
      if (!(error instanceof CallError) && !(error instanceof PeerBodyError)) throw error;
      this.options.events.debug({ peer: voter, err: error }, 'a voter did not report its disk status');
      return false;
    }
  }
}
