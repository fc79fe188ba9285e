import type { Gossip } from '../../discovery/gossip';
import { isLive } from '../../discovery/member';
import { maintenanceTimers } from '../../platform/maintenance-timers';
import { StartupError } from '../../platform/startup-error';
import { sleep } from '../../platform/waiting';
import type { Server } from '../../raft/core';
import type { DataDirectory } from '../data/data-directory';
import type { RpcPort } from '../rpc-port';

interface DuplicateGuardOptions {
  readonly data: Pick<DataDirectory, 'nodeId' | 'nodeName' | 'knownPeers' | 'path'>;
  /** The address that this process advertises. */
  readonly rpcAddr: string;
  readonly gossip: Pick<Gossip, 'members'>;
  readonly rpc: Pick<RpcPort, 'isDuplicateAt'>;
}

/** The first node of a stopped cluster hears from no peer, so it cannot wait long. */
const GOSSIP_POLLS = 25;
const GOSSIP_POLL_MS = 10;
const CHECK_INTERVAL_MS = 1_000;

/**
 * Ends a process that was started on a copy of a running node's data directory. Two processes with one id could vote
 * twice in a term, and each would lack the entries that the other has acknowledged.
 */
export class DuplicateGuard {
  constructor(private readonly options: DuplicateGuardOptions) {}

  /** Rejects with a StartupError if the node is running elsewhere. Call this before any Raft group is opened. */
  async checkAtStart(stopSignal: AbortSignal): Promise<void> {
    const { data, gossip } = this.options;
    const awaitsPeers = (): boolean => data.knownPeers.length > 0 && gossip.members().length === 1;
    for (let poll = 0; poll < GOSSIP_POLLS && awaitsPeers(); poll++) await sleep(GOSSIP_POLL_MS, stopSignal);
    await this.check();
  }

  /**
   * Keeps checking, because the original may have been unreachable at the start. The process that the cluster lists at
   * its own address stays. Returns a function that ends the checks.
   */
  watch(servers: () => readonly Server[], fatal: (error: unknown) => void): () => void {
    const { data, rpcAddr } = this.options;
    return maintenanceTimers.every(CHECK_INTERVAL_MS, () => {
      if (servers().some((server) => server.id === data.nodeId && server.rpcAddr !== rpcAddr))
        this.check().catch(fatal);
    });
  }

  private async check(): Promise<void> {
    const { data, rpcAddr, gossip, rpc } = this.options;
    for (const { state, tags } of gossip.members()) {
      if (tags.nodeId !== data.nodeId || tags.rpcAddr === rpcAddr || !isLive(state)) continue;
      // Gossip is not enough evidence, because it briefly lists the old address of a node that has moved.
      if (!(await rpc.isDuplicateAt(tags.rpcAddr))) continue;
      throw new StartupError(
        `node "${data.nodeName}" is already running at ${tags.rpcAddr}, and ${data.path} is a copy of its data directory: ` +
          'to add a node, use another --node-name and an empty directory',
        2,
      );
    }
  }
}
