import { type Clock, type EventLog, type Random } from '../platform/environment';
import { exponentialDelay } from '../platform/exponential-delay';
import { silentAddressesText } from './join-addresses';

export interface ClusterContactOptions {
  readonly self: string;
  /**
   * The addresses to contact: the configured join addresses, plus the addresses known from an earlier run. This node's
   * own address is ignored.
   */
  readonly seeds: readonly string[];
  readonly retryMinMs: number;
  readonly retryMaxMs: number;
  readonly resyncMs: number;
  readonly sync: (hosts: readonly string[]) => void;
  /** Pings the join addresses; see JoinAddresses. */
  readonly pingJoinAddresses: () => void;
  readonly silentJoinAddresses: () => readonly string[];
  readonly liveHosts: () => readonly string[];
  readonly failedHosts: () => readonly string[];
  readonly clock: Clock;
  readonly random: Random;
  readonly log: EventLog;
}

const SEEDS_PER_ATTEMPT = 16;
/**
 * Number of failed or silent hosts contacted per resync. The number is greater than one because a member that has lost
 * its disk waits only a few seconds for its cluster to find it.
 */
const UNREACHABLE_HOSTS_PER_RESYNC = 4;
/**
 * The full member list is exchanged with a live member once in this many resyncs. Updates normally travel with probes,
 * so such an exchange is only a safeguard and can be infrequent.
 */
const RESYNCS_PER_EXCHANGE = 5;
/** Above this cluster size, full exchanges become less frequent. Otherwise their traffic would grow quadratically. */
const MEMBERS_AT_FULL_RATE = 32;

/**
 * Finds the cluster and keeps this node connected to all of the cluster's members. The seeds are contacted with
 * exponential backoff until a member answers. In addition, the full member list is regularly exchanged with a few hosts
 * that have failed or never answered, and occasionally with a live member. SWIM never contacts failed members again, so
 * without this the two sides of a healed network partition would not find each other.
 */
export class ClusterContact {
  private readonly seeds: readonly string[];
  private joinAttempts = 0;
  private nextJoinAt = -Infinity;
  private nextResyncAt: number;
  private resyncCount = 0;
  private hasFoundCluster: boolean;

  constructor(private readonly options: ClusterContactOptions) {
    this.seeds = [...new Set(options.seeds)].filter((seed) => seed !== options.self);
    this.hasFoundCluster = this.seeds.length === 0;
    this.nextResyncAt = options.clock.monotonicMs() + options.resyncMs;
  }

  /** True once a member of the cluster has answered, or if there are no seeds to contact. */
  get joined(): boolean {
    return this.hasFoundCluster;
  }

  /** Called when an answer arrives from a member of the cluster that this node belongs to or is configured to join. */
  heardFromCluster(sender: string, clusterId: string): void {
    if (this.hasFoundCluster) return;
    this.hasFoundCluster = true;
    this.options.log.info({ sender, clusterId, attempts: this.joinAttempts }, 'a member of the cluster answered');
  }

  /**
   * Runs the join attempt and the resync if they are due.
   * @param now milliseconds on the monotonic clock
   */
  round(now: number): void {
    if (!this.hasFoundCluster && now >= this.nextJoinAt) this.join(now);
    if (now >= this.nextResyncAt) this.resync(now);
  }

  private join(now: number): void {
    const { retryMinMs, retryMaxMs, random, log } = this.options;
    const delayMs = exponentialDelay(retryMinMs, retryMaxMs, this.joinAttempts) * (0.75 + 0.5 * random.next());
    const fields = { seeds: this.seeds, attempt: this.joinAttempts + 1, retryInMs: Math.round(delayMs) };
    const advice = silentAddressesText(this.options.silentJoinAddresses());
    if (this.joinAttempts === 0) log.info(fields, 'asking for the cluster');
    else log.warn(fields, `no member of a cluster has answered yet; asking again${advice ? `: ${advice}` : ''}`);
    this.joinAttempts += 1;
    this.nextJoinAt = now + delayMs;
    this.options.pingJoinAddresses();
    this.options.sync(this.sample(this.seeds, SEEDS_PER_ATTEMPT));
  }

  private resync(now: number): void {
    const { resyncMs, random, sync } = this.options;
    const aliveHosts = this.options.liveHosts();
    const delayMs = resyncMs * Math.max(1, (aliveHosts.length + 1) / MEMBERS_AT_FULL_RATE);
    this.nextResyncAt = now + delayMs * (0.75 + 0.5 * random.next());
    const unreachableHosts = new Set([...this.options.failedHosts(), ...this.seeds]);
    for (const host of aliveHosts) unreachableHosts.delete(host);
    const includesLiveMember = this.resyncCount++ % RESYNCS_PER_EXCHANGE === 0;
    const chosen = [
      ...this.sample(aliveHosts, includesLiveMember ? 1 : 0),
      ...this.sample([...unreachableHosts], UNREACHABLE_HOSTS_PER_RESYNC),
    ];
    if (chosen.length > 0) sync(chosen);
  }

  private sample(hosts: readonly string[], count: number): string[] {
    return pickAtRandom(hosts, count, this.options.random);
  }
}

/** Returns up to `count` randomly chosen hosts (Fisher–Yates shuffle). */
export function pickAtRandom(hosts: readonly string[], count: number, random: Random): string[] {
  const pool = [...hosts];
  const chosen = Math.min(count, pool.length);
  for (let at = 0; at < chosen; at++) {
    const swapIndex = at + Math.floor(random.next() * (pool.length - at));
    const [a, b] = [pool[at], pool[swapIndex]];
    if (a === undefined || b === undefined) throw new Error('The random source gave a number outside of [0, 1).');
    pool[at] = b;
    pool[swapIndex] = a;
  }
  return pool.slice(0, chosen);
}
