import type { Message } from '../../src/raft/core';
import type { SeededRandom } from '../support/seeded-random';
import type { FaultCounts } from './fault-counts';
import { MILLISECOND, type VirtualTime } from './virtual-time';

export interface NetworkConditions {
  /** Minimum and maximum of the normal delay, in microseconds. */
  readonly delay: readonly [number, number];
  /** Probabilities that a message is lost, duplicated, or delayed by up to `lateMicros` so that others overtake it. */
  readonly loss: number;
  readonly duplication: number;
  readonly late: number;
  readonly lateMicros: number;
}

/** The longest round trip at which a cluster with default settings must work. */
export const MAX_ROUND_TRIP_MS = 200;

export const FAIR_WEATHER: NetworkConditions = {
  delay: [100, 600],
  loss: 0,
  duplication: 0,
  late: 0,
  lateMicros: 0,
};

/**
 * Carries messages between machines, identified by name. Each direction of each link can be cut or slowed
 * independently.
 */
export class Network {
  weather: NetworkConditions = FAIR_WEATHER;
  /**
   * Set once the faults are healed. No link may be broken after that, because the failure would be blamed on the
   * server.
   */
  isHealed = false;
  private readonly cut = new Map<string, Set<string>>();
  private readonly slow = new Map<string, number>();

  constructor(
    private readonly time: VirtualTime,
    private readonly random: SeededRandom,
    private readonly counts: FaultCounts,
  ) {}

  cutLink(from: string, to: string): void {
    this.expectFaults(from, to);
    this.cut.set(from, (this.cut.get(from) ?? new Set<string>()).add(to));
  }

  /** Restores a link that was cut. */
  openLink(from: string, to: string): void {
    this.cut.get(from)?.delete(to);
  }

  /** Adds `micros` of delay to a link. */
  slowLink(from: string, to: string, micros: number): void {
    this.expectFaults(from, to);
    this.slow.set(linkOf(from, to), micros);
  }

  setRoundTrip(one: string, other: string, ms: number): void {
    this.slowLink(one, other, (ms * MILLISECOND) / 2);
    this.slowLink(other, one, (ms * MILLISECOND) / 2);
  }

  /** Restores all links. */
  mend(): void {
    this.cut.clear();
    this.slow.clear();
  }

  private expectFaults(from: string, to: string): void {
    if (this.isHealed) throw new Error(`The link ${linkOf(from, to)} was to be broken after the faults were healed.`);
  }

  passes(from: string, to: string): boolean {
    return this.cut.get(from)?.has(to) !== true;
  }

  /** Delivers a message once, several times or never. With `once` it is never duplicated, as on a single connection. */
  transmit(from: string, to: string, deliver: () => void, once = false): void {
    if (!this.passes(from, to)) return;
    const { random, weather } = this;
    if (random.chance(weather.loss)) {
      this.counts.add('message lost');
      return;
    }
    this.deliverLater(from, to, deliver);
    if (once || !random.chance(weather.duplication)) return;
    this.counts.add('message doubled');
    this.deliverLater(from, to, deliver);
  }

  private deliverLater(from: string, to: string, deliver: () => void): void {
    const { random, weather } = this;
    const [low, high] = weather.delay;
    let delay = low + random.below(high - low + 1);
    if (this.slow.size > 0) delay += this.slow.get(linkOf(from, to)) ?? 0;
    if (random.chance(weather.late)) {
      delay += random.below(weather.lateMicros + 1);
      this.counts.add('message late');
    }
    this.time.after(delay, () => {
      if (this.passes(from, to)) deliver();
    });
  }
}

function linkOf(from: string, to: string): string {
  return `${from}>${to}`;
}

/** Draws the network conditions for the fault phase, which are mild in some runs and severe in others. */
export function drawNetworkConditions(random: SeededRandom): NetworkConditions {
  return {
    delay: [50, 200 + random.below(4 * MILLISECOND)],
    loss: [0, 0.01, 0.05, 0.15][random.below(4)]!,
    duplication: [0, 0.02, 0.1][random.below(3)]!,
    late: [0, 0.02, 0.1][random.below(3)]!,
    lateMicros: (10 + random.below([400, 400, 3_000][random.below(3)]!)) * MILLISECOND,
  };
}

/** Describes a message in one line. */
export function describeMessage(message: Message): string {
  const head = `${message.type} term ${message.term}`;
  switch (message.type) {
    case 'append':
      return `${head} after ${message.prevIndex}.${message.prevTerm} +${message.entries.length} commit ${message.commit}`;
    case 'appendResp':
      return `${head} ${message.reject ? `reject, hint ${message.hintIndex}.${message.hintTerm}` : 'match'} ${message.index}`;
    case 'vote':
    case 'preVote':
      return `${head} log ${message.lastIndex}.${message.lastTerm}`;
    case 'voteResp':
    case 'preVoteResp':
      return `${head} ${message.reject ? 'no' : 'yes'}`;
    case 'heartbeat':
      return `${head} commit ${message.commit} round ${message.context}${message.rest === true ? ' rest' : ''}`;
    case 'heartbeatResp':
      return `${head} round ${message.context}${message.rest === true ? ' rests' : ''}`;
    case 'readIndex':
      return `${head} round ${message.context}`;
    case 'readIndexResp':
      return `${head} round ${message.context} index ${message.index} ${message.refusal}`;
    case 'snapshot':
      return `${head} at ${message.meta.index}.${message.meta.term}`;
    case 'timeoutNow':
      return head;
  }
}
