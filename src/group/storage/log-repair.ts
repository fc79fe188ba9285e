import { readHeader } from '../../log/batch';
import { boundaryAfter } from '../../log/continuity';
import { exponentialDelay } from '../../platform/exponential-delay';
import type { FileSystem } from '../../platform/files';
import { LogDamageError, type LogDamage } from '../../log/log-errors';
import { repairSegment, RepairRefusedError, type SegmentReplacement } from '../../log/repair/segment-repair';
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

export interface LogRepairOptions {
  readonly group: number;
  /** Folder of the log. */
  readonly dir: string;
  readonly files: FileSystem;
  readonly peers: Pick<RepairPeers, 'peers' | 'call'>;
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

/** `answered` means that a peer responded, but its entries are gone or don't match. */
type Outcome = 'repaired' | 'answered' | 'silent';

/** Repairs one damaged segment with entries from peers. Each entry may come from another peer. */
export class LogRepair {
  /** The entries that the last attempt lacked. */
  missing: LogDamage;

  constructor(
    private readonly options: LogRepairOptions,
    private readonly found: Pick<LogDamageError, 'damage' | 'before'>,
  ) {
    this.missing = found.damage;
  }

  /**
   * Repairs a closed log, and waits until a peer responds. Resolves to 'unavailable' if peers responded repeatedly, but
   * their entries are gone or don't match. Rejects if the node is stopped or the file system fails.
   */
  async run(pause: RepairPeers['pause']): Promise<'repaired' | 'unavailable'> {
    const { peers, events } = this.options;
    for (let round = 0, responseCount = 0; responseCount < MAX_ANSWERED_ROUNDS; round++) {
      const outcome = await this.fromPeers();
      if (outcome === 'repaired') return outcome;
      if (outcome === 'answered') responseCount += 1;
      events.warn(
        { ...this.missing, asked: peers.peers(), answered: responseCount },
        'the log is damaged; waiting for a peer that has the entries',
      );
      await pause(exponentialDelay(BACKOFF_MS.min, BACKOFF_MS.max, round));
    }
    return 'unavailable';
  }

  /** Tries a repair without peers. Flush marks and segment headers can be rebuilt from the entries around them. */
  async locally(replacement?: SegmentReplacement): Promise<boolean> {
    const { damage, before } = this.found;
    try {
      await repairSegment({ ...this.options, damage, before, replacement, batches: [], committed: 0 });
    } catch (error) {
      if (error instanceof LogDamageError) this.missing = error.damage;
      else if (!(error instanceof RepairRefusedError)) throw error;
      return false;
    }
    this.options.events.warn({ ...damage }, 'a damaged segment was repaired; no entry was lost');
    return true;
  }

  /** Makes one attempt with each peer as the first source, because a peer may have the entries of a lost term. */
  async fromPeers(replacement?: SegmentReplacement): Promise<Outcome> {
    const { peers, events } = this.options;
    const peerIds = peers.peers();
    let outcome: Outcome = 'silent';
    for (const peer of peerIds) {
      const fetched = new FetchedEntries(this.options, [peer, ...peerIds.filter((other) => other !== peer)]);
      try {
        if (!(await this.repairWith(fetched, replacement))) return fetched.wasDenied ? 'answered' : outcome;
        events.warn({ ...this.found.damage }, 'a damaged segment was repaired with entries of a peer');
        return 'repaired';
      } catch (error) {
        if (!(error instanceof RepairRefusedError)) throw error;
        events.warn({ ...this.missing, peer, err: error }, 'the entries of a peer do not repair the log');
        outcome = 'answered';
      }
    }
    return outcome;
  }

  /** Resolves to false if no peer has sent a missing entry. */
  private async repairWith(fetched: FetchedEntries, replacement: SegmentReplacement | undefined): Promise<boolean> {
    const { damage } = this.found;
    let { before } = this.found;
    if (damage.position === 0 && damage.fromIndex > 1 && !before && !replacement) {
      // The header of the oldest segment can only be rebuilt from the entry before it.
      const precedingEntry = (await fetched.request(damage.fromIndex - 1, damage.fromIndex - 1))?.batches[0];
      before = precedingEntry && boundaryAfter(readHeader(precedingEntry));
    }
    while (await fetched.fetch(this.missing)) {
      try {
        const batches = [...fetched.batches.values()];
        await repairSegment({ ...this.options, damage, before, replacement, batches, committed: fetched.committed });
        return true;
      } catch (error) {
        // The segment is corrupt at another location as well, so fetch the entries for that location next.
        if (!(error instanceof LogDamageError) || fetched.batches.has(error.damage.fromIndex)) throw error;
        this.missing = error.damage;
      }
    }
    return false;
  }
}

/** Asks one peer for entries. Resolves to undefined if it does not respond, or if its own copy is damaged. */
export async function requestEntries(
  { peers, events }: Pick<LogRepairOptions, 'peers' | 'events'>,
  peer: NodeId,
  from: number,
  to: number,
): Promise<PeerEntries | undefined> {
  try {
    return decodeEntries(
      await peers.call(peer, PEER_CALLS.entries, encodeEntriesRequest(from, to), CALL_TIMEOUT_MS),
      from,
    );
  } catch (error) {
    if (!(error instanceof CallError) && !(error instanceof PeerBodyError)) throw error;
    events.debug({ peer, err: error }, 'a peer sent no entries');
    return undefined;
  }
}

/** The entries that the peers have sent in one attempt. */
class FetchedEntries {
  /** The last of the entries that its sender knew to be committed. */
  committed = 0;
  /** Whether a peer answered the last request by saying that its log does not have the entry. */
  wasDenied = false;
  readonly batches = new Map<number, Buffer>();

  constructor(
    private readonly options: LogRepairOptions,
    private readonly peers: readonly NodeId[],
  ) {}

  /** Resolves to false if no peer has sent one of the entries. */
  async fetch({ fromIndex, toIndex }: LogDamage): Promise<boolean> {
    let index = fromIndex;
    while (index <= toIndex && this.batches.size < MAX_ENTRIES) {
      const response = await this.request(index, toIndex);
      if (!response) return false;
      for (const batch of response.batches) {
        if (index <= response.commit) this.committed = Math.max(this.committed, index);
        if (!this.batches.has(index) || index <= response.commit) this.batches.set(index, batch);
        index += 1;
      }
    }
    return index > toIndex;
  }

  /** Returns the first response that has the entry `from`. */
  async request(from: number, to: number): Promise<PeerEntries | undefined> {
    this.wasDenied = false;
    for (const peer of this.peers) {
      const response = await requestEntries(this.options, peer, from, to);
      if (response?.batches.length) return response;
      this.wasDenied ||= response !== undefined;
    }
    return undefined;
  }
}
