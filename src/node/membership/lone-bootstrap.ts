import { setTimeout as pause } from 'node:timers/promises';
import type { EventLog } from '../../platform/environment';
import { StartupError } from '../../platform/startup-error';
import type { Server } from '../../raft/core';
import type { NodeConfig } from '../config/node-config';
import {
  type ClusterSigns,
  decisiveResult,
  doubtAbout,
  type SearchResult,
  unconfirmedClusters,
} from './cluster-search';
import { type Confirmation, listensBeyondLoopback } from './confirmation';
import type { Introduction } from './introduction';
import type { Neighbour } from './neighbours';

export interface LoneBootstrapOptions extends ClusterSigns {
  readonly self: Server;
  readonly gossipAddr: string;
  readonly config: NodeConfig;
  readonly confirmation: Pick<Confirmation, 'isGiven'>;
  /** Called once if there is a cluster for this node to join. */
  readonly onFound: (result: SearchResult) => Promise<void>;
  /** Begins the cluster. `checkedAt` is the time at which the other nodes were last asked. */
  readonly begin: (checkedAt: number) => Promise<void>;
  readonly events: EventLog;
  readonly now: () => number;
}

const POLL_INTERVAL_MS = 200;
/** With these, three disks must be empty at once, as with `--bootstrap-expect 3`. */
const MIN_EMPTY_NODES = 2;

/**
 * Decides whether a node with `--bootstrap` begins a cluster, after its first search. The search goes on until it does.
 *
 * Several nodes may have the flag. Each announces that it is about to begin, and only then asks the others whether they
 * are. Of two nodes that reach each other, at least one therefore sees the other's announcement, however they are
 * delayed. The node whose name sorts later then withdraws, and joins the other's cluster.
 */
export class LoneBootstrap {
  /** The announcement, which is part of this node's introduction. */
  isBeginning = false;
  /** Why no cluster begins here even with a confirmation. */
  obstacle: string | undefined;
  private hasFoundCluster = false;
  /** The live nodes that were seen waiting with `--bootstrap`. */
  private rivals = new Set<string>();

  constructor(private readonly options: LoneBootstrapOptions) {}

  /** Runs until this node has begun a cluster, or until `signal` is aborted because it has joined one or stops. */
  async run(firstResult: SearchResult, signal: AbortSignal): Promise<void> {
    const { gossip, neighbours, onFound } = this.options;
    if (firstResult.kind === 'former_cluster' || firstResult.kind === 'cluster_at_address') {
      this.hasFoundCluster = true;
      await onFound(firstResult);
    }
    // The node also keeps asking after it has found a cluster, because it joins only one that it can still identify.
    while (this.hasFoundCluster || !(await this.beginIfSafe(signal))) {
      gossip.askJoinAddresses();
      neighbours.requestIntroductions();
      await pause(POLL_INTERVAL_MS, undefined, { signal });
    }
  }

  /**
   * Fails the startup if another node has `--bootstrap-expect`, because the two would not agree on one cluster, or if a
   * rival has begun a cluster that this node has no address to join.
   */
  checkRivals(): void {
    const { neighbours, gossip } = this.options;
    const rivals = neighbours
      .all()
      .filter((one) => one.introduction?.begins !== undefined || this.rivals.has(idOf(one)));
    this.rivals = new Set(rivals.map(idOf));
    for (const { member, introduction } of rivals) {
      const { name, clusterId } = member.tags;
      const refusal = (reason: string): StartupError =>
        new StartupError(`--bootstrap refused: "${name}" at ${member.gossipAddr} ${reason}`, 2);
      if (typeof introduction?.begins === 'number') {
        throw refusal(
          `was started with --bootstrap-expect ${introduction.begins}, and only one cluster may begin. Start this node ` +
            'without --bootstrap to join that cluster, or give all nodes the same one of the two flags',
        );
      }
      const isListed = gossip.joinAddresses().some(({ gossipAddr }) => gossipAddr === member.gossipAddr);
      if (!isListed && neighbours.membershipIn(clusterId) === 'stranger')
        throw refusal(`has just begun cluster ${clusterId}. To join it, add that address to --start-join-addrs`);
    }
  }

  private async beginIfSafe(signal: AbortSignal): Promise<boolean> {
    const { config, confirmation, neighbours, begin, now } = this.options;
    const isExposed = listensBeyondLoopback(config);
    const isClear = await this.isClearOfClusters();
    const emptyNodes = isExposed ? this.emptyNodesAtAddresses() : [];
    const isAllowed = isClear && (!isExposed || emptyNodes.length > 0 || (await confirmation.isGiven()));
    this.isBeginning = isAllowed;
    if (!isAllowed) return false;
    const checkedAt = now();
    // Earlier answers may be old, so everyone who could begin a cluster, or vouches for this one, is asked again.
    const witnesses = neighbours
      .all()
      .filter((neighbour) => mayBegin(neighbour) || emptyNodes.includes(idOf(neighbour)));
    const answers = await Promise.all(witnesses.map(({ member }) => neighbours.askAgain(member)));
    const silent = witnesses.find((_, i) => answers[i] === undefined)?.member.tags;
    if (silent) this.reportObstacle(`node "${silent.name}" gossips, but does not answer at ${silent.rpcAddr} over TCP`);
    if (answers.some((answer) => answer?.isBeginning && this.sortsBefore(answer))) this.isBeginning = false;
    if (!answers.every((answer) => answer?.clusterId === '' && !answer.isBeginning)) return false;
    if (!emptyNodes.every((id) => witnesses.some((witness) => idOf(witness) === id))) return false;
    if (!(await this.isClearOfClusters())) return false;
    signal.throwIfAborted();
    await begin(checkedAt);
    return true;
  }

  /** Whether it is certain that no cluster in reach is this node's. */
  private async isClearOfClusters(): Promise<boolean> {
    const { options } = this;
    const answer = options.gossip.joinAddresses().find(({ clusterId }) => clusterId !== '');
    const found = decisiveResult(options) ?? (answer && { kind: 'cluster_at_address', answer });
    if (found) {
      [this.hasFoundCluster, this.isBeginning, this.obstacle] = [true, false, undefined];
      await options.onFound(found);
      return false;
    }
    this.checkRivals();
    const [unconfirmed] = unconfirmedClusters(options);
    if (unconfirmed !== undefined) this.reportObstacle(doubtAbout(options, unconfirmed));
    else if (!this.isBeginning) this.obstacle = undefined;
    return unconfirmed === undefined;
  }

  /** Returns the ids of the nodes at the join addresses if all are empty and they replace a confirmation, or else none. */
  private emptyNodesAtAddresses(): string[] {
    const { config, gossip, gossipAddr, neighbours } = this.options;
    // If all nodes were started in another working directory, all of them would be empty.
    if (config.hasDefaultDataDir) return [];
    const [answers, all] = [gossip.joinAddresses(), neighbours.all()];
    const ids = new Set<string>();
    for (const address of config.startJoinAddrs) {
      const answer = answers.find((one) => one.address === address);
      if (address === gossipAddr || answer?.gossipAddr === gossipAddr) continue;
      const neighbour = all.find(({ member }) => member.gossipAddr === answer?.gossipAddr);
      if (neighbour?.introduction?.clusterId !== '') return [];
      ids.add(idOf(neighbour));
    }
    return ids.size >= MIN_EMPTY_NODES ? [...ids] : [];
  }

  private sortsBefore({ name, nodeId }: Introduction): boolean {
    const { self } = this.options;
    return name === self.name ? nodeId < self.id : name < self.name;
  }

  private reportObstacle(reason: string): void {
    const obstacle = `no cluster begins here: ${reason}`;
    if (obstacle !== this.obstacle) this.options.events.warn({}, obstacle);
    this.obstacle = obstacle;
  }
}

function idOf({ member }: Neighbour): string {
  return member.tags.nodeId;
}

/** A node without a cluster may begin one, unless it has said that it only joins. */
function mayBegin({ member, introduction }: Neighbour): boolean {
  return member.tags.clusterId === '' && (introduction === undefined || introduction.begins !== undefined);
}
