import type { Gossip } from '../../discovery/gossip';
import type { AddressAnswer } from '../../discovery/join-addresses';
import type { EventLog } from '../../platform/environment';
import { maintenanceTimers } from '../../platform/maintenance-timers';
import { StartupError } from '../../platform/startup-error';
import { sleep } from '../../platform/waiting';
import type { DataDirectory } from '../data/data-directory';

export interface StrayGuardOptions {
  readonly data: Pick<DataDirectory, 'clusterId' | 'knownPeers' | 'path'>;
  readonly joinAddrs: readonly string[];
  readonly gossip: Pick<Gossip, 'gossipAddr' | 'joinAddresses' | 'askJoinAddresses'>;
  readonly events: EventLog;
}

/** An address that stays silent delays the start by one second. */
const POLLS_AT_START = 50;
const POLL_INTERVAL_MS = 20;
const POLLS_BETWEEN_PINGS = 10;
const CHECK_INTERVAL_MS = 1_000;

/**
 * Ends a stray node, whose data directory belongs to one cluster while its join addresses lead to another. Its clients
 * would otherwise pay in a second ledger.
 *
 * If a join address has ever led to this node's own cluster, the addresses are right, and the stray is the other node,
 * which has taken one of them over.
 */
export class StrayGuard {
  constructor(private readonly options: StrayGuardOptions) {}

  /** The join addresses at which this node has found its cluster. They must stay among its known peers. */
  provenAddresses(): string[] {
    const { data, joinAddrs } = this.options;
    const ownCluster = this.answersOfOthers()
      .filter(({ clusterId, gossipAddr }) => clusterId === data.clusterId || data.knownPeers.includes(gossipAddr))
      .map(({ address }) => address);
    return joinAddrs.filter((address) => data.knownPeers.includes(address) || ownCluster.includes(address));
  }

  /** Rejects with a StartupError if this node is a stray. Call this before any Raft group is opened. */
  async checkAtStart(stopSignal: AbortSignal): Promise<void> {
    const { data, gossip } = this.options;
    if (data.clusterId === '') return;
    for (let poll = 0; poll < POLLS_AT_START && this.isInDoubt() && this.hasSilentAddress(); poll++) {
      if (poll % POLLS_BETWEEN_PINGS === 0) gossip.askJoinAddresses();
      await sleep(POLL_INTERVAL_MS, stopSignal);
    }
    const answer = this.otherCluster();
    if (answer) throw new StartupError(this.describe(answer), 2);
  }

  /**
   * Keeps checking, because the other cluster may have been unreachable at the start. A node that serves together with
   * other members is only warned, so that nobody can stop a cluster by starting a node. Returns a function that ends
   * the checks.
   */
  watch(isOnlyMember: () => boolean, fatal: (error: unknown) => void): () => void {
    const { gossip, events } = this.options;
    if (!this.isInDoubt()) return () => undefined;
    const stop = maintenanceTimers.every(CHECK_INTERVAL_MS, () => {
      const answer = this.otherCluster();
      if (!answer && this.isInDoubt()) return gossip.askJoinAddresses();
      stop();
      if (answer && isOnlyMember()) fatal(new StartupError(this.describe(answer), 2));
      else if (answer)
        events.error({ cluster: answer.clusterId }, `${this.describe(answer)}. Until then, it will not restart`);
    });
    return stop;
  }

  private isInDoubt(): boolean {
    const { joinAddrs, gossip } = this.options;
    return joinAddrs.some((address) => address !== gossip.gossipAddr) && this.provenAddresses().length === 0;
  }

  private hasSilentAddress(): boolean {
    const { joinAddrs, gossip } = this.options;
    return gossip.joinAddresses().length < new Set(joinAddrs).size;
  }

  private answersOfOthers(): AddressAnswer[] {
    const { gossip } = this.options;
    return gossip.joinAddresses().filter(({ gossipAddr }) => gossipAddr !== gossip.gossipAddr);
  }

  private otherCluster(): AddressAnswer | undefined {
    // An answer from this node's own cluster would have ended the doubt.
    return this.isInDoubt() ? this.answersOfOthers().find(({ clusterId }) => clusterId !== '') : undefined;
  }

  private describe({ address, clusterId }: AddressAnswer): string {
    const { data } = this.options;
    return (
      `${data.path} belongs to cluster ${data.clusterId}, but ${address} in --start-join-addrs belongs to cluster ` +
      `${clusterId}, and two clusters never merge. To join that cluster, set ${data.path} aside, and start this node ` +
      'with an empty data directory. To keep its own ledger, remove that address from --start-join-addrs'
    );
  }
}
