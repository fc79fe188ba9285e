import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { Gossip } from '../../discovery/gossip';
import { type AddressAnswer, silentAddressesText } from '../../discovery/join-addresses';
import type { EventLog, Random } from '../../platform/environment';
import { StartupError } from '../../platform/startup-error';
import type { Server } from '../../raft/core';
import type { Identity, PeerTransport } from '../../raft/transport';
import type { NodeConfig } from '../config/node-config';
import type { DataDirectory } from '../data/data-directory';
import { searchForCluster, MAX_PAUSE_MS, type SearchResult } from './cluster-search';
import { firstConfiguration, type BootstrapPlan } from './bootstrap-plan';
import { JointBootstrap } from './joint-bootstrap';
import { BootstrapVote, NO_BALLOT } from './bootstrap-vote';
import { type AskOperator, Confirmation, listensBeyondLoopback } from './confirmation';
import type { JoinService } from './join-service';
import { LoneBootstrap } from './lone-bootstrap';
import { Neighbours } from './neighbours';
import { isLoopback } from '../../platform/loopback';

export interface ClusterEntryOptions {
  readonly config: NodeConfig;
  /** If true, no other node can know about this node, so this node bootstraps a cluster without searching first. */
  readonly alone: boolean;
  readonly data: Pick<
    DataDirectory,
    'nodeId' | 'path' | 'files' | 'beginCluster' | 'leaveCluster' | 'vote' | 'saveVote'
  >;
  readonly rpcAddr: string;
  readonly rulesVersion: number;
  readonly joinService: JoinService;
  readonly gossip: Gossip;
  readonly transport: Pick<PeerTransport, 'handle' | 'callAddress'>;
  /** Members of clusters that have connected to this node. */
  readonly callers: () => readonly Identity[];
  /** Undefined if the node has no terminal. */
  readonly askOperator: AskOperator | undefined;
  readonly stopSignal: AbortSignal;
  readonly events: EventLog;
  readonly random: Random;
  /** Milliseconds on the monotonic clock. */
  readonly now: () => number;
}

const CLUSTER_ID_BYTES = 16;
/** Each call opens a connection, so with TLS it takes four round trips. */
const CALL_TIMEOUT_MS = 2_000;
/**
 * How long to search for a cluster on loopback. Members on the same machine try to reach a lost member four times a
 * second.
 */
const LOCAL_SEARCH_MS = 750;
/** How long to search for a cluster over a network, where a connection attempt can take seconds. */
const SEARCH_MS = 3_000;
/** Time allowed for the join addresses to respond. */
const RESPONSE_TIMEOUT_MS = 1_000;
const POLL_INTERVAL_MS = 20;
const POLLS_BETWEEN_PINGS = 10;
/** Maximum number of refused clusters that are remembered, so that each refusal is logged only once. */
const MAX_REFUSED_CLUSTERS = 64;
/** Delay before the first warning that the node is still waiting. A leader normally adds a node within a second. */
const FIRST_REMINDER_MS = 3_000;
const REMINDER_INTERVAL_MS = 10_000;

/**
 * Decides how a new node gets a cluster. The node either bootstraps a new cluster, alone or with other nodes, or joins
 * an existing cluster.
 */
export class ClusterEntry {
  private readonly neighbours: Neighbours;
  private readonly self: Server;
  private readonly confirmation: Confirmation;
  private readonly lone: LoneBootstrap;
  private readonly startedAt: number;
  private readonly refusedClusters = new Set<string>();
  private hasBootstrapped = false;

  constructor(private readonly options: ClusterEntryOptions) {
    const { config, data, gossip, rpcAddr, transport, callers, events, now } = options;
    this.startedAt = now();
    this.self = { id: data.nodeId, name: config.nodeName, rpcAddr };
    this.neighbours = new Neighbours({
      self: { name: config.nodeName, nodeId: data.nodeId },
      members: () => gossip.members(),
      callAddress: async (address, method, body) =>
        (await transport.callAddress(address, method, body, { timeoutMs: CALL_TIMEOUT_MS })).body,
      events,
    });
    this.confirmation = new Confirmation({ data, ask: options.askOperator, events });
    this.lone = new LoneBootstrap({
      self: this.self,
      gossipAddr: gossip.gossipAddr,
      config,
      gossip,
      neighbours: this.neighbours,
      callers,
      confirmation: this.confirmation,
      onFound: (result) => this.prepareToJoin(result),
      begin: (checkedAt) => this.bootstrapAlone(checkedAt),
      events,
      now,
    });
  }

  /** Whether this node is about to begin a cluster alone. Other nodes query this value. */
  get isBeginning(): boolean {
    return this.lone.isBeginning;
  }

  /** What keeps this node from having a cluster, if an operator can do something about it. */
  get obstacle(): string | undefined {
    const { gossip } = this.options;
    const request = this.lone.obstacle ?? this.confirmation.request;
    if (request !== undefined || gossip.joined) return request;
    return silentAddressesText(gossip.silentJoinAddresses());
  }

  /**
   * Resolves when this node belongs to a cluster. Rejects with StartupError if the node can neither bootstrap nor join
   * a cluster.
   */
  async enter(): Promise<void> {
    const { joinService, stopSignal, events } = this.options;
    const abortOnEntry = new AbortController();
    const signal = AbortSignal.any([stopSignal, abortOnEntry.signal]);
    const adoption = joinService.waitForAdoption((clusterId) => this.joinRefusal(clusterId));
    const stopLogging = this.logWhileWaiting();
    // When the node is stopped, the wait below never ends. Clear the timer in that case, so that the timer does not
    // keep the process alive.
    stopSignal.addEventListener('abort', stopLogging, { once: true });
    signal.addEventListener('abort', () => this.confirmation.withdrawQuestion(), { once: true });
    try {
      const { clusterId } = await Promise.race([adoption, this.bootstrapOrSearch(signal).then(() => adoption)]);
      await this.confirmation.end();
      if (!this.hasBootstrapped) events.info({ cluster: clusterId }, 'the cluster has taken this node in');
    } finally {
      stopLogging();
      abortOnEntry.abort();
    }
  }

  private async bootstrapOrSearch(signal: AbortSignal): Promise<void> {
    const { config, alone, data, events, now } = this.options;
    const { bootstrap, bootstrapExpect, startJoinAddrs: joinAddrs } = config;
    if (bootstrap && data.vote?.accepted) throw bootstrapAfterVoteError(config.dataDir);
    if (alone) return this.bootstrapAlone(now());
    const isExposed = listensBeyondLoopback(config);
    if (isExposed && bootstrapExpect !== undefined && config.hasDefaultDataDir)
      throw defaultDataDirError(config.dataDir);
    if (bootstrap || bootstrapExpect !== undefined) {
      const searchResult = await this.searchForCluster(signal);
      // A node that waits for a confirmation can also wait for the doubt to end.
      if (searchResult.kind === 'in_doubt' && !(bootstrap && isExposed))
        throw new StartupError(`no cluster begins here: ${searchResult.reason}`, 2);
      if (bootstrap) return this.lone.run(searchResult, signal);
      if (searchResult.kind === 'former_cluster') await this.prepareToJoin(searchResult);
    }
    events.info({ joinAddrs }, 'looking for the cluster');
    if (bootstrapExpect !== undefined || data.vote) await this.bootstrapTogether(signal);
  }

  private searchForCluster(signal: AbortSignal): Promise<SearchResult> {
    const { config, gossip, callers, events, now } = this.options;
    const isLocal = isLoopback(config.bindAddr.host) && isLoopback(config.rpcAddr.host);
    const hasAddresses = config.bootstrap && config.startJoinAddrs.length > 0;
    events.info({}, 'checking whether a cluster already has a member of this name');
    return searchForCluster({
      gossip,
      neighbours: this.neighbours,
      callers,
      durationMs: isLocal && !hasAddresses ? LOCAL_SEARCH_MS : SEARCH_MS,
      signal,
      now,
      ...(config.bootstrap && { onEachRound: () => this.lone.checkRivals() }),
    });
  }

  /** Discards a confirmation, which could otherwise begin a second ledger if the cluster went out of reach. */
  private async prepareToJoin(result: SearchResult): Promise<void> {
    await this.confirmation.end();
    if (result.kind === 'former_cluster') this.logRejoin(result.clusterId);
    if (result.kind !== 'cluster_at_address') return;
    const { address, clusterId: cluster } = result.answer;
    this.options.events.info(
      { cluster },
      `${address} has a cluster already, so this node joins it and begins no other`,
    );
  }

  private logRejoin(clusterId: string): void {
    this.options.events.warn(
      { cluster: clusterId },
      `cluster ${clusterId} has a member "${this.self.name}", so no other cluster begins here: ` +
        'this node waits to rejoin it with the new disk',
    );
  }

  /** @param checkedAt when this node last made sure that no other node begins a cluster */
  private async bootstrapAlone(checkedAt: number): Promise<void> {
    const { config, data, joinService, now } = this.options;
    const clusterId = randomBytes(CLUSTER_ID_BYTES).toString('hex');
    const founding = { clusterId, partitions: config.partitions, configuration: firstConfiguration([this.self]) };
    await joinService.enter(founding, async () => {
      await this.confirmation.end();
      await data.beginCluster(founding);
      if (config.startJoinAddrs.length > 0 && now() - checkedAt > MAX_PAUSE_MS) await this.undoIfClusterExists();
      this.logBootstrap(founding);
    });
  }

  /** Undoes the bootstrap if another node created a cluster while this process was paused. */
  private async undoIfClusterExists(): Promise<void> {
    const { data, now } = this.options;
    const deadline = now() + RESPONSE_TIMEOUT_MS;
    const [answer] = await this.clustersAtAddresses((clusters) => clusters.length > 0 || now() >= deadline);
    if (!answer) return;
    await data.leaveCluster();
    throw new StartupError(
      `cluster ${answer.clusterId} began at ${answer.address} while this node was paused. Start this node again to join it`,
      1,
    );
  }

  private async bootstrapTogether(signal: AbortSignal): Promise<void> {
    const { config, gossip, transport, data, joinService, random, events, rulesVersion } = this.options;
    const needsConfirmation = config.bootstrapExpect === 1 && listensBeyondLoopback(config);
    const jointBootstrap = new JointBootstrap({
      self: this.self,
      // Without `--bootstrap-expect`, this only checks whether the cluster was already created with this node as a
      // bootstrap member.
      expected: config.bootstrapExpect ?? Infinity,
      addresses: config.startJoinAddrs.length,
      mayPropose: async () => !needsConfirmation || this.confirmation.isGiven(),
      partitions: config.partitions,
      rulesVersion,
      vote: new BootstrapVote(data.vote ?? { promised: NO_BALLOT }, (record) => data.saveVote(record)),
      gossip,
      neighbours: this.neighbours,
      callAddress: async (address, method, body) =>
        (await transport.callAddress(address, method, body, { timeoutMs: CALL_TIMEOUT_MS })).body,
      enter: async (founding) => {
        await joinService.enter(founding, async () => {
          await this.confirmation.end();
          await data.beginCluster(founding);
          this.logBootstrap(founding);
        });
      },
      random,
      events,
    }).serve(transport);
    await jointBootstrap.run(signal);
  }

  private logBootstrap({ clusterId, configuration }: BootstrapPlan): void {
    this.hasBootstrapped = true;
    const [first] = configuration.servers.map(({ name }) => name).sort();
    const isFirstMember = first === this.self.name;
    this.options.events.info(
      { cluster: clusterId },
      isFirstMember ? 'a new cluster begins here' : `this node begins a cluster together with "${first}"`,
    );
    if (configuration.servers.length === 1 && !this.options.alone)
      this.options.events.info({}, 'the cluster has one voter and no second copy; add nodes until it has three voters');
  }

  /**
   * Returns the reason why this node must not join the cluster, or undefined if the node may join. The check is needed
   * because an unrelated cluster may try to add this node, if a former member of that cluster had this node's address.
   */
  private async joinRefusal(clusterId: string): Promise<string | undefined> {
    const { config, now } = this.options;
    const mayBootstrap = config.bootstrap || config.bootstrapExpect !== undefined;
    if (mayBootstrap && this.neighbours.membershipIn(clusterId) === 'knows') return undefined;
    if (config.startJoinAddrs.length === 0) return 'this node has no --start-join-addrs, so it joins no other cluster';
    const deadline = now() + RESPONSE_TIMEOUT_MS;
    const answers = await this.clustersAtAddresses((clusters, allResponded) => {
      const isAtJoinAddress = clusters.some((answer) => answer.clusterId === clusterId);
      return now() >= deadline || (isAtJoinAddress && (allResponded || now() >= this.startedAt + RESPONSE_TIMEOUT_MS));
    });
    const other = answers.find((answer) => answer.clusterId !== answers[0]?.clusterId);
    if (answers[0] && other) throw twoClustersError(answers[0], other);
    return answers[0]?.clusterId === clusterId ? undefined : this.explainRefusal(clusterId);
  }

  private explainRefusal(clusterId: string): string {
    const { events, config } = this.options;
    const addresses = config.startJoinAddrs.join(', ');
    const joinRefusal = `cluster ${clusterId} is not at ${addresses}, where this node was told to join`;
    if (!this.refusedClusters.has(clusterId)) {
      if (this.refusedClusters.size < MAX_REFUSED_CLUSTERS) this.refusedClusters.add(clusterId);
      events.warn({ cluster: clusterId }, `refused to join another cluster: ${joinRefusal}`);
    }
    return joinRefusal;
  }

  /**
   * Pings the join addresses until `isEnough` returns true. Resolves to the responses of nodes that belong to a
   * cluster.
   */
  private async clustersAtAddresses(
    isEnough: (clusters: readonly AddressAnswer[], allResponded: boolean) => boolean,
  ): Promise<readonly AddressAnswer[]> {
    const { gossip, config } = this.options;
    const addresses = new Set(config.startJoinAddrs).size;
    for (let poll = 0; ; poll += 1) {
      if (poll % POLLS_BETWEEN_PINGS === 0) gossip.askJoinAddresses();
      await pause(POLL_INTERVAL_MS);
      const answers = gossip.joinAddresses();
      const clusters = answers.filter(({ clusterId }) => clusterId !== '');
      if (isEnough(clusters, answers.length === addresses)) return clusters;
    }
  }

  private logWhileWaiting(): () => void {
    const { gossip, events } = this.options;
    const remind = (): void => {
      timer = setTimeout(remind, REMINDER_INTERVAL_MS);
      const cluster = gossip.joinAddresses().find(({ clusterId }) => clusterId !== '')?.clusterId;
      if (cluster === undefined && !this.neighbours.isKnownToCluster) return;
      const message = 'the cluster has not added this node yet: it needs a leader, and a majority of its voters';
      events.warn({ cluster }, message);
    };
    let timer = setTimeout(remind, FIRST_REMINDER_MS);
    return () => clearTimeout(timer);
  }
}

function twoClustersError(answer: AddressAnswer, other: AddressAnswer): StartupError {
  return new StartupError(
    `--start-join-addrs leads to two clusters: ${answer.address} belongs to ${answer.clusterId}, ${other.address} to ${other.clusterId}. ` +
      'Remove the address of the wrong one',
    2,
  );
}

function defaultDataDirError(dataDir: string): StartupError {
  return new StartupError(
    `--bootstrap-expect needs --data-dir beyond loopback: the default, ${dataDir}, has no ledger, and depends on the working ` +
      'directory, so a start in another one would begin a second ledger. Give the absolute path of the data directory',
    2,
  );
}

function bootstrapAfterVoteError(dataDir: string): StartupError {
  return new StartupError(
    `--bootstrap refused: this node has agreed to begin a cluster with others. Start it with the same --bootstrap-expect ` +
      `and --start-join-addrs as before, or remove ${dataDir} if that cluster never began`,
    2,
  );
}
