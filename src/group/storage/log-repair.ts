import { readHeader } from '../../log/batch';
import { boundaryAfter } from '../../log/continuity';
import type { FileSystem } from '../../platform/files';
import { LogDamageError, type LogDamage } from '../../log/log-errors';
import { repairSegment, RepairRefusedError } from '../../log/segment-repair';
import type { NodeId } from '../../raft/core';
import type { EventLog } from '../../platform/environment';
import { CallError } from '../../raft/transport';
import { decodeEntries, encodeEntriesRequest, type PeerEntries } from '../peers/peer-entries';
import { type CallMember, PEER_CALLS, PeerBodyError } from '../peers/peer-calls';

/** Access to the peers that may have the entries that this node has lost. */
export interface RepairPeers {
  /** Ids of the other known members. Members that are probably alive come first. */
  readonly peers: () => readonly NodeId[];
  /**
   * True if this node has never learned of another member, either from disk or from gossip. In that case, waiting for a
   * peer is pointless.
   */
  readonly alone: () => boolean;
  readonly call: CallMember;
  /** Sleeps for `ms` milliseconds. Rejects if the node is stopped. */
  readonly pause: (ms: number) => Promise<void>;
}

interface LogRepairOptions {
  readonly group: number;
  /** Folder of the log. */
  readonly dir: string;
  readonly files: FileSystem;
  readonly peers: RepairPeers;
  readonly events: EventLog;
}

const CALL_TIMEOUT_MS = 3_000;
const BACKOFF_MS = { min: 100, max: 2_000 };
/**
 * The repair gives up after this many rounds in which at least one peer responded. Several rounds are needed for two
 * reasons: the peers may not know that an entry is committed until they have elected a leader, and a peer that is down
 * now may respond later.
 */
const MAX_ANSWERED_ROUNDS = 8;
/** Maximum number of entries that are fetched for one repair. No segment has more entries than this. */
const MAX_ENTRIES = 1_000_000;

/**
 * Repairs one corrupt location in a log, using entries from peers. The log must be closed. The repair waits until a
 * peer responds.
 */
export class LogRepair {
  constructor(private readonly options: LogRepairOptions) {}

  /**
   * Repairs the damage. Resolves to 'unavailable' if peers responded repeatedly, but their entries are gone or don't
   * match. Rejects if the node is stopped or the file system fails.
   */
  async run(damage: LogDamage): Promise<'repaired' | 'unavailable'> {
    const { peers, events } = this.options;
    let pause = BACKOFF_MS.min;
    for (let responseCount = 0; responseCount < MAX_ANSWERED_ROUNDS;) {
      const peerIds = peers.peers();
      let hasAnswer = false;
      for (const peer of peerIds) {
        const outcome = await this.repairFrom(peer, damage);
        if (outcome === 'repaired') {
          events.warn({ ...damage, peer }, 'a damaged segment was repaired with entries of a peer');
          return 'repaired';
        }
        hasAnswer ||= outcome === 'answered';
      }
      if (hasAnswer) responseCount += 1;
      events.warn(
        { ...damage, asked: peerIds, answered: responseCount },
        'the log is damaged; waiting for a peer that has the entries',
      );
      await peers.pause(pause);
      pause = Math.min(2 * pause, BACKOFF_MS.max);
    }
    return 'unavailable';
  }

  private async repairFrom(peer: NodeId, damage: LogDamage): Promise<'repaired' | 'answered' | 'silent'> {
    const fetched = new FetchedEntries((from, to) => this.requestEntries(peer, from, to));
    try {
      return (await this.repairWith(fetched, damage)) ? 'repaired' : 'answered';
    } catch (error) {
      if (error instanceof RepairRefusedError) {
        this.options.events.warn({ ...damage, peer, err: error }, 'the entries of a peer do not repair the log');
        return 'answered';
      }
      if (!(error instanceof CallError) && !(error instanceof PeerBodyError)) throw error;
      this.options.events.debug({ peer, err: error }, 'a peer sent no entries');
      return 'silent';
    }
  }

  /** Repairs the damage with one peer's entries. Resolves to false if that peer does not have the missing entries. */
  private async repairWith(fetched: FetchedEntries, damage: LogDamage): Promise<boolean> {
    const { dir, files, group } = this.options;
    // Fetch the preceding entry too. If the segment header is corrupt, the header is rebuilt from that entry.
    let [from, to] = [Math.max(1, damage.fromIndex - 1), damage.toIndex];
    for (;;) {
      if (!(await fetched.fetch(from, to, damage.fromIndex))) return false;
      try {
        const precedingEntry = fetched.get(damage.fromIndex - 1);
        await repairSegment({
          dir,
          files,
          group,
          damage,
          batches: fetched.from(damage.fromIndex),
          ...(precedingEntry && { before: boundaryAfter(readHeader(precedingEntry)) }),
          committed: fetched.commit,
        });
        return true;
      } catch (error) {
        // The segment is corrupt at another location as well, so fetch the entries for that location next.
        if (!(error instanceof LogDamageError) || fetched.get(error.damage.fromIndex)) throw error;
        [from, to] = [error.damage.fromIndex, error.damage.toIndex];
      }
    }
  }

  private async requestEntries(peer: NodeId, from: number, to: number): Promise<PeerEntries> {
    const response = await this.options.peers.call(
      peer,
      PEER_CALLS.entries,
      encodeEntriesRequest(from, to),
      CALL_TIMEOUT_MS,
    );
    return decodeEntries(response, from);
  }
}

/** The entries that one peer has sent. */
class FetchedEntries {
  commit = 0;
  private readonly batches = new Map<number, Buffer>();

  constructor(private readonly requestEntries: (from: number, to: number) => Promise<PeerEntries>) {}

  get(index: number): Buffer | undefined {
    return this.batches.get(index);
  }

  from(index: number): Buffer[] {
    return [...this.batches].filter(([at]) => at >= index).map(([, batch]) => batch);
  }

  /**
   * Fetches the entries `from` to `to`. Entries before `needed` are optional.
   * @returns false if the peer lacks a required entry
   */
  async fetch(from: number, to: number, needed: number): Promise<boolean> {
    let nextIndex = from;
    while (nextIndex <= to && this.batches.size < MAX_ENTRIES) {
      const { batches, firstIndex, commit } = await this.requestEntries(nextIndex, to);
      this.commit = Math.max(this.commit, commit);
      for (const batch of batches) this.batches.set(readHeader(batch).index, batch);
      if (batches.length > 0) nextIndex += batches.length;
      else if (nextIndex < needed && firstIndex <= needed) nextIndex = needed;
      else return false;
    }
    return nextIndex > to;
  }
}
