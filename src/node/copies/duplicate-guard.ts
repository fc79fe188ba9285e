import { isIP } from 'node:net';
import { parseAddress } from '../../discovery/address';
import type { Gossip } from '../../discovery/gossip';
import { isLive } from '../../discovery/member';
import { maintenanceTimers } from '../../platform/maintenance-timers';
import { StartupError } from '../../platform/startup-error';
import { sleep } from '../../platform/waiting';
import type { Server } from '../../raft/core';
import type { DataDirectory } from '../data/data-directory';
import type { RpcPort } from '../rpc-port';
import type { CopyCheck } from './copy-check';

interface DuplicateGuardOptions {
  readonly data: Pick<DataDirectory, 'clusterId' | 'nodeId' | 'nodeName' | 'knownPeers' | 'path'>;
  /** The address that this process advertises. */
  readonly rpcAddr: string;
  readonly rpc: Pick<RpcPort, 'processAt'>;
  readonly copyCheck: Pick<CopyCheck, 'mayContactPeers' | 'noteDuplicate'>;
}

/** The first node of a stopped cluster hears from no peer, so it cannot wait long. */
const GOSSIP_POLLS = 25;
const GOSSIP_POLL_MS = 10;
const CHECK_INTERVAL_MS = 1_000;
const NAME_CHECK_INTERVAL_MS = 5_000;

/**
 * Finds the running original of a disk image that looks like it in every other way, tells the CopyCheck, and ends the
 * process. Two processes with one id could vote twice in a term, and each would lack entries that the other has acknowledged.
 */
export class DuplicateGuard {
  /** Whether this node's own host name is yet to lead to this process. */
  private isNameInDoubt: boolean;

  constructor(private readonly options: DuplicateGuardOptions) {
    const host = parseAddress(options.rpcAddr)?.host;
    this.isNameInDoubt = options.data.clusterId !== '' && host !== undefined && isIP(host) === 0;
  }

  /**
   * Rejects with a StartupError if the node's own host name leads to another process with its id. Gossip cannot reveal
   * such a copy, which advertises the same addresses as the original. Call this before gossip starts.
   */
  async checkOwnName(): Promise<void> {
    if (!this.isNameInDoubt || !this.options.copyCheck.mayContactPeers) return;
    const { rpc, rpcAddr } = this.options;
    const found = await rpc.processAt(rpcAddr);
    if (found === 'duplicate') throw await this.duplicateError(rpcAddr);
    if (found === 'this') this.isNameInDoubt = false;
  }

  /** Rejects with a StartupError if the node is running elsewhere. Call this before any Raft group is opened. */
  async checkAtStart(gossip: Pick<Gossip, 'members'>, stopSignal: AbortSignal): Promise<void> {
    const awaitsPeers = (): boolean => this.options.data.knownPeers.length > 0 && gossip.members().length === 1;
    for (let poll = 0; poll < GOSSIP_POLLS && awaitsPeers(); poll++) await sleep(GOSSIP_POLL_MS, stopSignal);
    await this.check(gossip);
  }

  /**
   * Keeps checking, because the original may have been unreachable at the start. The process that the cluster lists at
   * its own address stays. Returns a function that ends the checks.
   */
  watch(
    gossip: Pick<Gossip, 'members'>,
    servers: () => readonly Server[],
    fatal: (error: unknown) => void,
  ): () => void {
    const { data, rpcAddr } = this.options;
    const stopNameChecks = maintenanceTimers.every(NAME_CHECK_INTERVAL_MS, () => void this.checkOwnName().catch(fatal));
    const stopChecks = maintenanceTimers.every(CHECK_INTERVAL_MS, () => {
      if (servers().some((server) => server.id === data.nodeId && server.rpcAddr !== rpcAddr))
        this.check(gossip).catch(fatal);
    });
    return () => {
      stopNameChecks();
      stopChecks();
    };
  }

  private async check(gossip: Pick<Gossip, 'members'>): Promise<void> {
    const { data, rpcAddr, rpc } = this.options;
    for (const { state, tags } of gossip.members()) {
      if (tags.nodeId !== data.nodeId || tags.rpcAddr === rpcAddr || !isLive(state)) continue;
      // Gossip is not enough evidence, because it briefly lists the old address of a node that has moved.
      if ((await rpc.processAt(tags.rpcAddr)) === 'duplicate') throw await this.duplicateError(tags.rpcAddr);
    }
  }

  private async duplicateError(address: string): Promise<StartupError> {
    const { data, copyCheck } = this.options;
    await copyCheck.noteDuplicate();
    return new StartupError(
      `node "${data.nodeName}" is already running at ${address}, and ${data.path} is a copy of its data directory: ` +
        'to add a node, use another --node-name and an empty directory',
      2,
    );
  }
}
