import type { Gossip } from '../../discovery/gossip';
import { systemClock, type Clock, type EventLog, type Scheduler } from '../../platform/environment';
import { maintenanceTimers } from '../../platform/maintenance-timers';
import type { Server } from '../../raft/core';
import type { PeerTransport } from '../../raft/transport';
import type { DataDirectory } from '../data/data-directory';
import type { GroupRuntime } from '../../group/group-runtime';
import type { PeerAddresses } from '../peers/peer-addresses';
import { MembershipManager, type MembershipManagerOptions } from './membership-manager';

export interface MembershipLoopOptions extends Pick<MembershipManagerOptions, 'topology'> {
  readonly data: Pick<DataDirectory, 'clusterId' | 'nodeId' | 'saveKnownPeers'>;
  readonly group: Pick<GroupRuntime, 'replica' | 'rulesUpgrade'>;
  readonly addresses: PeerAddresses;
  readonly gossip: Pick<Gossip, 'members'>;
  readonly transport: Pick<PeerTransport, 'callAddress'>;
  readonly events: EventLog;
  readonly partitions: number;
  /** Members of the other groups, some of which may have left the cluster. */
  readonly otherServers?: () => readonly Server[];
  /** Addresses that stay among the known peers even while no member is alive there. */
  readonly keptPeers?: () => readonly string[];
  /** While this is false, the leader changes no membership. */
  readonly mayChangeMembers?: () => boolean;
  /** The system clock by default. */
  readonly clock?: Clock;
  readonly scheduler?: Pick<Scheduler, 'every'>;
}

/**
 * Interval between steps. Other maintenance tasks use the same interval, so that an idle node wakes only once for all
 * tasks.
 */
const STEP_INTERVAL_MS = 250;
const CALL_TIMEOUT_MS = 2_000;
/** How often, in steps, to check whether all members support a newer rules version. */
const STEPS_PER_RULES_CHECK = 4;

/** Keeps peer addresses up to date. On the leader, this loop also runs the MembershipManager. */
export class MembershipLoop {
  private readonly manager: MembershipManager;
  private stopTimer: (() => void) | undefined;
  private steps = 0;
  private savedPeers = '';
  private saving = false;

  constructor(private readonly options: MembershipLoopOptions) {
    const { data, group, addresses, gossip, transport, events, partitions, clock = systemClock } = options;
    this.manager = new MembershipManager({
      replica: group.replica,
      clusterId: data.clusterId,
      partitions,
      topology: options.topology,
      members: () => gossip.members(),
      callAddress: async (address, method, body) =>
        (await transport.callAddress(address, method, body, { timeoutMs: CALL_TIMEOUT_MS })).body,
      setAddress: (id, address) => addresses.set(id, address),
      requiredRules: () => group.rulesUpgrade.required,
      events,
      now: () => clock.monotonicMs(),
    });
  }

  start(): void {
    this.step();
    this.stopTimer = (this.options.scheduler ?? maintenanceTimers).every(STEP_INTERVAL_MS, () => this.step());
  }

  stop(): void {
    this.stopTimer?.();
  }

  private step(): void {
    const { data, group, addresses, gossip, otherServers } = this.options;
    const { servers } = group.replica.status().configuration;
    addresses.refresh(servers, gossip.members(), data.clusterId, otherServers?.());
    this.rememberPeers();
    if (this.options.mayChangeMembers?.() !== false) void this.manager.step();
    if (this.steps++ % STEPS_PER_RULES_CHECK === 0) void group.rulesUpgrade.step();
  }

  /** Saves the addresses of live peers, so that the node finds its cluster after a restart. */
  private rememberPeers(): void {
    const { data, gossip, keptPeers, events } = this.options;
    if (this.saving) return;
    const livePeers = gossip
      .members()
      .filter(
        (member) =>
          member.state === 'alive' && member.tags.nodeId !== data.nodeId && member.tags.clusterId === data.clusterId,
      )
      .map((member) => member.gossipAddr);
    const peers = [...new Set([...(keptPeers?.() ?? []), ...livePeers])];
    const key = peers.join(',');
    if (livePeers.length === 0 || key === this.savedPeers) return;
    this.saving = true;
    data.saveKnownPeers(peers).then(
      () => {
        this.savedPeers = key;
        this.saving = false;
      },
      (error: unknown) => {
        this.saving = false;
        events.warn({ err: error }, 'the known peers were not saved; trying again');
      },
    );
  }
}
