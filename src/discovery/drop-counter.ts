import { type Clock, type EventLog } from '../platform/environment';

/** Why a datagram or a message in it was dropped. */
export type DropReason =
  | 'malformed'
  | 'plaintext_refused'
  | 'encrypted_refused'
  | 'undecryptable'
  | 'own_datagram'
  | 'address_conflict'
  | 'foreign_cluster'
  | 'other_cluster_name'
  | 'foreign_record'
  | 'repeated'
  | 'old_session'
  | 'too_many_members'
  | 'unknown_destination'
  | 'undeliverable';

const LOG_INTERVAL_MS = 10_000;

/**
 * Log messages for the drop reasons that an operator can act on. The other reasons are normal network noise and are
 * only counted.
 */
const LOG_MESSAGES: Partial<Record<DropReason, string>> = {
  malformed: 'dropped a datagram that is not valid gossip',
  plaintext_refused: 'dropped unencrypted gossip: this node has a gossip keyring, the sender has none',
  encrypted_refused: 'dropped encrypted gossip: this node has no gossip keyring; start it with --encrypt-key-file',
  undecryptable:
    'dropped gossip that no key of this keyring can decrypt: the sender uses a different keyring, or the datagram is forged',
  address_conflict:
    'dropped gossip from another node that advertises the address of this one; give each node its own address',
  foreign_cluster:
    'dropped gossip from a node of another cluster; remove its address from this cluster, or ours from it',
  foreign_record: 'dropped an update about a node of another cluster',
  too_many_members: 'dropped an update about a new node: the maximum number of members is reached',
  undeliverable: 'a gossip datagram could not be sent',
};

interface LogState {
  nextAt: number;
  suppressed: number;
}

/**
 * Counts dropped datagrams and messages. Logs each reason at most once every ten seconds, so that junk cannot flood the
 * log.
 */
export class DropCounter {
  private readonly counts = new Map<DropReason, number>();
  private readonly logStateByReason = new Map<DropReason, LogState>();

  constructor(
    private readonly log: EventLog,
    private readonly clock: Clock,
  ) {}

  /**
   * Counts one drop, and logs it unless its reason was logged recently.
   * @param advice message to log instead of the default one for this reason
   */
  count(reason: DropReason, fields: Readonly<Record<string, unknown>>, advice = LOG_MESSAGES[reason]): void {
    this.counts.set(reason, (this.counts.get(reason) ?? 0) + 1);
    if (advice === undefined) return;
    const state = this.logStateByReason.getOrInsert(reason, { nextAt: -Infinity, suppressed: 0 });
    const now = this.clock.monotonicMs();
    if (now < state.nextAt) {
      state.suppressed += 1;
      return;
    }
    this.log.warn({ reason, ...fields, suppressed: state.suppressed }, advice);
    state.nextAt = now + LOG_INTERVAL_MS;
    state.suppressed = 0;
  }

  /** Returns the counts by reason. Reasons that never occurred are omitted. */
  snapshot(): ReadonlyMap<DropReason, number> {
    return new Map(this.counts);
  }
}
