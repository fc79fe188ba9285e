import type { GossipMember } from '../../discovery/member';
import { sleep } from '../../platform/waiting';
import type { NodeId, Server } from '../../raft/core';
import type { PeerTransport } from '../../raft/transport';
import type { NodeConfig } from '../config/node-config';
import { FIRST_GROUP, type DataDirectory } from '../data/data-directory';
import type { RepairPeers } from '../../group/storage/log-repair';
import type { PeerAddresses } from './peer-addresses';
import { StartupError } from '../../platform/startup-error';

export interface RepairPeersOptions {
  readonly group: number;
  readonly config: Pick<NodeConfig, 'startJoinAddrs'>;
  readonly data: Pick<DataDirectory, 'stable' | 'clusterId' | 'nodeId' | 'knownPeers'>;
  readonly gossip: () => readonly GossipMember[];
  readonly addresses: Pick<PeerAddresses, 'refresh'>;
  readonly transport: Pick<PeerTransport, 'call'>;
  readonly stopSignal: AbortSignal;
}

/**
 * Returns the peers that a node knows before it has opened its log. They come from the stored configuration and from
 * gossip.
 */
export function repairPeers(options: RepairPeersOptions): RepairPeers {
  const { group, config, data, gossip, addresses, transport, stopSignal } = options;
  const storedServers = (): readonly Server[] =>
    (data.stable.snapshot(group)?.configuration.servers ?? []).filter(({ id }) => id !== data.nodeId);
  const alivePeers = (): NodeId[] =>
    gossip()
      .filter(({ state, tags }) => state === 'alive' && tags.clusterId === data.clusterId)
      .flatMap(({ tags }) => (tags.nodeId === data.nodeId ? [] : [tags.nodeId]));
  return {
    peers: () => {
      // Only group 0 needs its addresses set here. The other groups open after group 0 is running, and all their
      // members are also members of group 0.
      if (group === FIRST_GROUP) addresses.refresh(storedServers(), gossip(), data.clusterId);
      return [...new Set([...alivePeers(), ...storedServers().map(({ id }) => id)])];
    },
    alone: () =>
      storedServers().length === 0 &&
      alivePeers().length === 0 &&
      data.knownPeers.length === 0 &&
      config.startJoinAddrs.length === 0,
    call: (to, method, body, timeoutMs) => transport.call(to, group, method, body, { timeoutMs }),
    pause: (ms) => sleepUnlessStopped(ms, stopSignal),
  };
}

async function sleepUnlessStopped(ms: number, stopSignal: AbortSignal): Promise<void> {
  await sleep(ms, stopSignal);
  if (stopSignal.aborted) throw new StartupError('stopped while waiting for a peer that can repair its files', 1);
}
