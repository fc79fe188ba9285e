import type { SeededRandom } from '../support/seeded-random';
import { FaultInjector, type FaultTargets } from './fault-injector';
import { TimedCrashes } from './timed-crashes';
import { DeposedLeader } from './deposed-leader';
import { DiskFaults } from './disk-faults';
import { JointSplit } from './joint-split';
import { LaggingReader } from './lagging-reader';
import type { LateSteps } from './late-steps';
import { LateReadConfirmation } from './late-read-confirmation';
import { MachineFaults } from './machine-faults';
import { MembershipOrders } from './membership-orders';
import { NetworkFaults } from './network-faults';
import { Overtaken } from './overtaken';
import type { Scene } from './scene';
import { Seesaw } from './seesaw';
import { SlowLookUp } from './slow-look-up';
import type { SimClient } from './sim-client';
import { MILLISECOND } from './virtual-time';

/** The faults that are injected at random during the fault phase. */
const RANDOM_KINDS = [
  'partition',
  'isolated-leader',
  'stranded-leader',
  'bounce',
  'one-way',
  'slow-link',
  'kill',
  'power',
  'power-everywhere',
  'pause',
  'clock',
  'slow-disk',
  'slow-look-ups',
  'failed-sync',
  'hand-over',
  'snapshot',
  'weather',
  'join',
  'remove',
  'set-voters',
  'rush',
  'lost-disk',
  'move',
  'doubt',
  'upgrade',
  'rot',
  'rot-at-the-end',
  'rot-everywhere',
  'misdirected-write',
  'ambush',
  'away',
  'seesaw',
  'joint-split',
  'overtaken',
  'late-word',
  'slow-look-up',
  'lagging-reader',
  'full-disk',
  'late-steps',
  'hung-disk',
  'distance',
  'rot-during-snapshot',
  'misplaced-blocks',
  'lost-write',
  'pages',
  'deposed-leader',
] as const;
type RandomKind = (typeof RANDOM_KINDS)[number];

/**
 * All kinds of faults that a run can be told to skip. Those that are not random are separate phases that follow the
 * random faults, except that runs with `lasting` faults have no others.
 */
export const FAULT_KINDS = [
  ...RANDOM_KINDS,
  'half-connected',
  'overslept',
  'leaderless',
  'hung-leader',
  'lasting',
] as const;
export type FaultKind = (typeof FAULT_KINDS)[number];

/** These faults write directly to one log, without the routing that a partitioned ledger needs. */
const NEED_ONE_PARTITION: readonly FaultKind[] = [
  'overtaken',
  'late-word',
  'slow-look-up',
  'lagging-reader',
  'deposed-leader',
];

/** Returns the kinds of faults that do not apply to this number of partitions. */
export function kindsNotFor(partitions: number): readonly FaultKind[] {
  return partitions > 1 ? NEED_ONE_PARTITION : ['late-steps'];
}

type Action = readonly [weight: number, action: () => unknown];

/** Probability that a process which exited because its version was too old is restarted with a newer version. */
const UPGRADES = 0.3;

/** Injects one fault after another, and repairs some of them, until `heal` is called. */
export class FaultPlan extends FaultInjector {
  private active = false;
  private readonly actions: readonly Action[];
  /** Maximum time between two faults, in milliseconds. */
  private readonly pauseMillis: number;
  private readonly orders: MembershipOrders;
  private readonly network: NetworkFaults;
  private readonly machines: MachineFaults;
  private readonly ambushes: TimedCrashes;
  private readonly seesaw: Seesaw;
  private readonly jointSplit: JointSplit;
  private overtaken: Overtaken | undefined;
  private lateWord: LateReadConfirmation | undefined;
  private slowLookUp: SlowLookUp | undefined;
  private laggingReader: LaggingReader | undefined;
  private deposedLeader: DeposedLeader | undefined;

  constructor(
    targets: FaultTargets,
    random: SeededRandom,
    private readonly without: ReadonlySet<FaultKind>,
    private readonly lateSteps: LateSteps,
  ) {
    super(targets, random);
    this.orders = new MembershipOrders(targets, random);
    this.network = new NetworkFaults(targets, random);
    this.machines = new MachineFaults(targets, random);
    this.ambushes = new TimedCrashes(targets, random);
    this.seesaw = new Seesaw(targets, random);
    this.jointSplit = new JointSplit(targets, random);
    this.pauseMillis = [60, 250, 1_000][random.below(3)]!;
    this.actions = this.drawMix();
  }

  /** @param client creates a client with the given name, for faults that need to make their own writes */
  start(client: (name: string) => SimClient, durationMicros: number): void {
    this.active = true;
    this.overtaken = new Overtaken(this.targets, this.random, this.ambushes, client('patient'));
    this.lateWord = new LateReadConfirmation(this.targets, this.random, client('reader'));
    this.slowLookUp = new SlowLookUp(this.targets, this.random, client('repeater'));
    this.laggingReader = new LaggingReader(this.targets, this.random, client('payer'));
    this.deposedLeader = new DeposedLeader(this.targets, this.random, client('witness'));
    if (!this.without.has('weather')) this.network.changeWeather();
    if (!this.without.has('late-steps')) this.lateSteps.start();
    if (!this.without.has('upgrade') && this.targets.beginsUpgrade) this.orders.upgrade(durationMicros / 2);
    this.next();
  }

  /** Repairs all faults and starts all nodes. From here on, the cluster must recover. */
  heal(): void {
    this.targets.trace.add('world', 'heals');
    this.active = false;
    this.orders.end();
    this.network.heal();
    this.machines.heal();
    this.ambushes.heal();
    this.lateSteps.heal();
    for (const scene of this.scenes) scene.end();
    this.supervise();
  }

  private get scenes(): Scene[] {
    const { seesaw, jointSplit, overtaken, lateWord, slowLookUp, laggingReader, deposedLeader } = this;
    return [seesaw, jointSplit, overtaken, lateWord, slowLookUp, laggingReader, deposedLeader].filter(
      (scene) => scene !== undefined,
    );
  }

  /** Draws this run's mix of faults. Some runs have no network partitions, and others have nothing else. */
  private drawMix(): Action[] {
    const { orders, network, machines, ambushes, seesaw, jointSplit } = this;
    const disks = new DiskFaults(this.targets, this.random);
    const usual: Record<RandomKind, Action> = {
      partition: [6, () => network.partition()],
      'isolated-leader': [3, () => network.isolateLeader()],
      'stranded-leader': [5, () => network.strandLeader()],
      bounce: [5, () => machines.bounce()],
      'one-way': [3, () => network.cutOneWay()],
      'slow-link': [1, () => network.slowLink()],
      distance: [2, () => network.addDistance()],
      kill: [5, () => machines.killProcess()],
      power: [5, () => machines.losePower()],
      'power-everywhere': [0.5, () => machines.losePowerEverywhere()],
      pause: [3, () => machines.pause()],
      clock: [2, () => machines.skewClock()],
      'slow-disk': [2, () => machines.slowDisk()],
      'slow-look-ups': [2, () => machines.slowLookUps()],
      'failed-sync': [2, () => machines.failSync()],
      'hand-over': [2, () => machines.handOver()],
      snapshot: [2, () => machines.takeSnapshot()],
      weather: [1, () => network.changeWeather()],
      join: [2, () => orders.join()],
      remove: [1, () => orders.remove()],
      'set-voters': [2, () => orders.setVoters()],
      rush: [2, () => orders.rush()],
      'lost-disk': [2, () => orders.loseDisk()],
      move: [1, () => orders.move()],
      doubt: [1, () => orders.doubt()],
      upgrade: [2, () => orders.upgrade()],
      rot: [2, () => disks.rot()],
      'rot-at-the-end': [2, () => disks.rotAtTheEnd()],
      'rot-everywhere': [8, () => disks.rotEverywhere()],
      'rot-during-snapshot': [3, () => disks.rotDuringSnapshot()],
      'misdirected-write': [2, () => disks.misdirect()],
      'misplaced-blocks': [3, () => disks.misplaceBlocks()],
      'lost-write': [3, () => (this.random.chance(0.3) ? disks.misdirect(true) : disks.loseEarlierWrite())],
      pages: [3, () => (this.random.chance(0.5) ? disks.rotPage() : ambushes.layAtPage())],
      ambush: [10, () => ambushes.lay()],
      away: [1, () => ambushes.stayAway()],
      seesaw: [3, () => seesaw.start()],
      'joint-split': [3, () => jointSplit.start()],
      overtaken: [4, () => this.overtaken?.start()],
      'late-word': [4, () => this.lateWord?.start()],
      'slow-look-up': [6, () => this.slowLookUp?.start()],
      'lagging-reader': [4, () => this.laggingReader?.start()],
      'deposed-leader': [4, () => this.deposedLeader?.start()],
      'full-disk': [1.5, () => machines.fillDisk()],
      'hung-disk': [0.5, () => machines.hangDisk()],
      'late-steps': [8, () => this.lateSteps.silenceOne()],
    };
    const drawn = RANDOM_KINDS.map((kind): Action => {
      const [weight, action] = usual[kind];
      const share = this.random.chance(0.2) ? 0 : 0.2 + this.random.next();
      return [this.without.has(kind) ? 0 : weight * share, action];
    });
    const mending: Action[] = [
      [6, () => network.mendLinks()],
      [12, () => machines.restart((node) => orders.start(node, UPGRADES))],
      [6, () => machines.resume()],
    ];
    return [...drawn, ...mending];
  }

  /**
   * Restarts processes, as a service manager would, because an earlier disk fault may still cause a process to exit.
   */
  private supervise(): void {
    for (const node of this.inService) if (!node.life) this.orders.start(node, 1);
    this.targets.time.after(100 * MILLISECOND, () => this.supervise());
  }

  private next(): void {
    this.targets.time.after(this.random.below(this.pauseMillis * MILLISECOND), () => {
      if (!this.active) return;
      if (!this.scenes.some(({ isRunning }) => isRunning)) this.draw()();
      this.next();
    });
  }

  private draw(): () => unknown {
    let dice = this.random.next() * this.actions.reduce((sum, [weight]) => sum + weight, 0);
    for (const [weight, action] of this.actions) {
      dice -= weight;
      if (dice < 0) return action;
    }
    return () => undefined;
  }
}
