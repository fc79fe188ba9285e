/** Runs calls on virtual time. Every message to or from a partition, and every commit, takes a random time. */
import { NodeError, tooLateError } from '../../../src/errors/node-error';
import { decodeToken, encodeToken } from '../../../src/placement/consistency-token';
import { expiryRecords } from '../../../src/group/hold-expiry';
import { type LeaderWrite } from '../../../src/group/write';
import {
  type Committed,
  type Consistency,
  type GroupPort,
  type GroupPosition,
  type SubmitRequest,
} from '../../../src/group/node-port';
import { nodeErrorOf } from '../../../src/group/write';
import { decodeCommand } from '../../../src/ledger/codecs/command-codec';
import { iterateChunks } from '../../../src/log/chunk';
import { type Ledger } from '../../../src/partitions/ledger';
import { ReplicaError } from '../../../src/raft/replica/errors';
import { MILLISECOND, SECOND, VirtualTime } from '../../simulator/virtual-time';
import { type RareStates } from '../../support/rare-states';
import { SeededRandom } from '../../support/seeded-random';
import { type Answer, type Call, finalityOf, type Service, serviceOf } from '../../support/service-calls';
import { CLUSTER_ID, type Partition } from './partition';
import { show, showEntry } from './trace';
import { countInFlight, type Driver, newDriver, newLedger, type Timers } from './wiring';
import { type Deadline } from '../../../src/platform/deadline';

/**
 * - lose: a write or its answer is lost, or the write arrives after its sender has given up.
 * - restart: the drivers crash and a state may be restored from a snapshot, or a partition gets another leader.
 * - lag: the nodes that serve calls read from followers.
 * - skew: the clocks of the partitions differ.
 * - depose: a round's commit arrives only after another coordinator has begun its epoch.
 * - refuse: a partition refuses all writes for a while, and the reads of all nodes but the first.
 * - hurry: a call has a short deadline, and its caller may give up when it hears that nothing was done.
 */
export const FAULTS = ['lose', 'restart', 'lag', 'skew', 'depose', 'refuse', 'hurry'] as const;
export type Fault = (typeof FAULTS)[number];

/** A hold's time runs out, and later its funds are released. These are two events, even with one partition. */
const CLOCK_CALLS = new Set(['AdvanceClock', 'ExpireHolds']);

const WORK_MS = 8_000;
const PATIENCE = 120 * SECOND;
const MAX_STEPS = 500_000;
/** The node repeats no step with less than 60 ms left, so the short deadlines lie on both sides of that. */
const MAX_HURRIED_MS = 120;
const HURRY_CHANCE = 0.15;
/** Higher than the chance of the other faults, which can strike at every write. */
const DEPOSE_CHANCE = 0.1;
const MAX_SKEW = 20 * MILLISECOND;
/** How late a stalled write arrives. */
export const STALL = 200 * MILLISECOND;

/** One attempt at a call. Times are virtual. */
export interface Attempt {
  readonly call: Call;
  readonly startedAt: number;
  readonly endedAt: number;
  /** Undefined if the caller has not learned whether the attempt had an effect. */
  readonly answer: Answer;
}

interface DriverNode {
  readonly driver: Driver;
  readonly writes: readonly LeaderWrite[];
  /** Fail the writes that this node has not answered yet. */
  readonly unanswered: Set<(error: Error) => void>;
  hasCrashed: boolean;
}

function lostError(): NodeError {
  return new NodeError('OUTCOME_UNKNOWN', 'The connection to the leader was lost.');
}

export class World {
  readonly time = new VirtualTime();
  /** What the drivers have logged as errors. They retry after an error, so the answers alone would hide it. */
  readonly errors: unknown[] = [];
  readonly ledger: Ledger;
  trace: ((line: string) => void) | undefined;
  states: RareStates | undefined;
  /** The shortest delay of a message, and the resolution of the wall clock during a race, in microseconds. */
  timing = { latency: 20, clockStep: 1 };
  /** The node to which the answers to its writes come late during a race. */
  distantNode: number | undefined;
  /** The most faults in one race. */
  maxFaults = 2;
  /** The chance of each fault at each step where it can strike. */
  faultChance = 0.03;
  private stalled: readonly string[] = [];
  private readonly random: SeededRandom;
  private readonly services: Service[] = [];
  private readonly leaders: DriverNode[] = [];
  private readonly nextCommitAt: number[];
  private skews: readonly number[] = [];
  private faults: readonly Fault[] = [];
  private faultsLeft = 0;
  private outages: ({ readonly until: number; readonly error: NodeError } | undefined)[] = [];
  private isRacing = false;
  private messages = 0;

  /** @param epoch the wall clock at the start, in microseconds */
  constructor(
    readonly partitions: readonly Partition[],
    private epoch: number,
    seed = 0,
  ) {
    this.random = new SeededRandom(seed ^ 0x5bd1e995);
    this.nextCommitAt = partitions.map(() => 0);
    this.ledger = newLedger(this.ports(), this.timers());
    if (partitions.length > 1) this.startDriver([...partitions.keys()]);
  }

  /** @param wallClock in microseconds */
  setClock(wallClock: number): void {
    this.epoch = wallClock - this.time.now;
  }

  /** Sets the wall clock, and turns on delays and faults until `settle` has finished. */
  beginRace(wallClock: number, faults: readonly Fault[], stalled: readonly string[] = []): void {
    this.stalled = stalled;
    this.setClock(wallClock);
    this.isRacing = true;
    this.faultsLeft = this.maxFaults;
    this.faults = faults;
    if (faults.includes('skew')) this.skews = this.partitions.map(() => this.random.below(MAX_SKEW));
    if (faults.includes('lag')) for (const partition of this.partitions) partition.replicate();
  }

  /** Runs a task in the next turn of a node's event loop. */
  readonly defer = (task: () => void): void => void (this.isRacing ? this.time.after(0, task) : queueMicrotask(task));

  /** Creates the ledger of a further node. */
  ledgerOfNode(node: number): Ledger {
    return newLedger(this.portsOfNode(node), this.timers());
  }

  /**
   * Retries a call as the client does. Returns the attempts that may have had an effect; the last has the answer.
   * @param mayGiveUp whether the caller may stop after "not done", without an answer. A retry would hide a late effect
   */
  async attempts(call: Call, node = 0, mayGiveUp = false): Promise<Attempt[]> {
    const { time, random } = this;
    const service = (this.services[node] ??= serviceOf(node === 0 ? this.ledger : this.ledgerOfNode(node), this.defer));
    const mayHurry = this.faults.includes('hurry');
    const attempts: Attempt[] = [];
    for (let pause = 10 * MILLISECOND; ; pause = Math.min(2 * pause, SECOND)) {
      const startedAt = time.now;
      this.trace?.(`call ${call.method} ${show(call.request)}`);
      const workMs = mayHurry && random.chance(HURRY_CHANCE) ? MAX_HURRIED_MS ** random.next() : WORK_MS;
      const answer = await (CLOCK_CALLS.has(call.method) ? this.runClockCall(call) : service(call, workMs));
      this.trace?.(`answer to ${call.method} of ${startedAt / MILLISECOND} ms: ${show(answer)}`);
      // A send that was refused has no transfers to label.
      const dependsOnState =
        call.method === 'ClosePeriod' || (call.method === 'LabelTransaction' && answer.error === 'LABELS_INVALID');
      // An invalid call would get the same answer everywhere, and test nothing.
      if (answer.code === 'INVALID_ARGUMENT' && !dependsOnState && !call.mayBeInvalid)
        throw new Error(`${answer.error}: ${show(call)}`);
      const [finality, times] = [finalityOf(answer), { startedAt, endedAt: time.now }];
      if (finality === 'final') return [...attempts, { call, answer, ...times }];
      if (finality === 'unknown') attempts.push({ call, answer: undefined, ...times });
      else if (mayGiveUp && mayHurry && random.chance(0.5)) return attempts;
      // A settlement waits for the release of expired holds, and no timers run here.
      if (call.method === 'Settle' && answer.error === 'OVERLOADED')
        await this.runClockCall({ method: 'ExpireHolds', request: {} });
      await time.sleep(random.below(pause));
    }
  }

  /** Makes the calls one after another. */
  async answers(calls: readonly Call[]): Promise<Answer[]> {
    const answers: Answer[] = [];
    for (const call of calls) answers.push((await this.attempts(call)).at(-1)!.answer);
    return answers;
  }

  /** Lets time pass until the work is done. */
  async run<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const finish = (): boolean => (isDone = true);
    work.then(finish, finish);
    await this.runUntil(() => isDone, 'A call got no final answer');
    return work;
  }

  /** Lets time pass until nothing is in flight. */
  async settle(): Promise<void> {
    await this.runUntil(() => this.isIdle, 'A request is still in flight');
    this.isRacing = false;
    this.faults = [];
    this.outages = [];
    this.epoch += MAX_SKEW;
    this.skews = [];
  }

  private get isIdle(): boolean {
    return this.messages === 0 && this.partitions.every(({ leader }) => countInFlight(leader.state.reader) === 0);
  }

  /** Ends when nothing is in flight, because a request may have got its time before, or may have locked the hold. */
  private async runClockCall({ method, request }: Call): Promise<Answer> {
    this.epoch += request.micros ?? 0;
    for (let pause = MILLISECOND; ; pause = Math.min(2 * pause, SECOND / 4)) {
      const wasIdle = this.isIdle;
      for (const [number, { leader }] of this.partitions.entries()) {
        const due = method === 'ExpireHolds' && expiryRecords(leader.state.reader, this.wallClock(number));
        if (due) await this.commit(number, { type: 1, kind: 'records', subject: '', ...due }, () => true);
      }
      if (wasIdle && this.isIdle) return {};
      await this.time.sleep(pause);
    }
  }

  private async runUntil(isDone: () => boolean, complaint: string): Promise<void> {
    const { time } = this;
    const [deadline, lastStep] = [time.now + PATIENCE, time.events + MAX_STEPS];
    time.after(0, () => undefined);
    while (!isDone()) {
      if (this.errors.length > 0) throw this.errors[0];
      if (time.now > deadline || time.events > lastStep || !(await time.step()))
        throw new Error(`${complaint} after ${Math.round(time.now / SECOND)} s.`);
    }
  }

  /** Delays differ by orders of magnitude, so that a whole request often fits between two steps of another. */
  private delay(): number {
    return this.timing.latency * 2 ** (this.random.next() * 7) * (this.random.chance(0.08) ? 20 : 1);
  }

  private async travel(micros?: number): Promise<void> {
    if (!this.isRacing) return;
    this.messages++;
    await this.time.sleep(micros ?? this.delay());
    this.messages--;
  }

  private strikes(fault: Fault, what: string, chance = this.faultChance): boolean {
    if (this.faultsLeft === 0 || !this.faults.includes(fault) || !this.random.chance(chance)) return false;
    this.faultsLeft--;
    this.trace?.(`FAULT: ${what}`);
    return true;
  }

  timers(isAlive = () => true): Timers {
    const after: Timers['after'] = (ms, task) => this.time.after(ms * MILLISECOND, () => isAlive() && task());
    const every: Timers['every'] = (ms, task) => {
      const tick = (): void => {
        cancel = after(ms, tick);
        task();
      };
      let cancel = after(ms, tick);
      return () => cancel();
    };
    return { now: () => this.time.now / MILLISECOND, after, every };
  }

  /** Makes a new node the leader of these partitions. */
  startDriver(led: readonly number[]): void {
    const isAlive = (): boolean => !node.hasCrashed;
    const leads = (number: number): boolean => this.leaders[number] === node;
    const driver = newDriver(this.ports(isAlive, true), leads, this.timers(isAlive), (error) =>
      this.errors.push(error),
    );
    const writes = this.partitions.map((_, number) =>
      driver.wrapWrite(number, (request) => this.commit(number, request, () => leads(number))),
    );
    const node: DriverNode = { driver, writes, unanswered: new Set(), hasCrashed: false };
    for (const number of led) this.leaders[number] = node;
    driver.start();
  }

  private crashLeaderOf(number: number): void {
    const node = this.leaders[number]!;
    node.hasCrashed = true;
    node.driver.stop();
    for (const fail of node.unanswered) fail(lostError());
    // A snapshot costs as much as several races.
    if (this.random.chance(0.25)) this.partitions[number]!.leader.restart();
    this.startDriver([...this.leaders.keys()].filter((other) => this.leaders[other] === node));
  }

  wallClock(number: number): number {
    const step = this.isRacing ? this.timing.clockStep : 1;
    return Math.ceil((this.epoch + this.time.now + (this.skews[number] ?? 0)) / step) * step;
  }

  /** A leader commits chunks in the order in which it got them. */
  private async commit(number: number, request: SubmitRequest, isLeader: () => boolean): Promise<Committed> {
    const { time, nextCommitAt } = this;
    const partition = this.partitions[number]!;
    if (this.isRacing) {
      nextCommitAt[number] = Math.max(nextCommitAt[number]!, time.now + Math.round(this.delay() / 4));
      await this.travel(nextCommitAt[number] - time.now);
    } else this.epoch += 10;
    if (!isLeader()) throw lostError();
    const entry = partition.commit(request, this.wallClock(number));
    const index = partition.log.length;
    if (request.kind === 'records')
      this.states?.observe(number, entry.batch, entry.outcomes, partition.leader.state.transfers);
    this.trace?.(`partition ${number} commits at ${entry.batch.time}${showEntry(entry)}`);
    if (this.faults.includes('lag'))
      this.travel(2 * this.delay())
        .then(() => partition.replicate(index))
        .catch((error: unknown) => this.errors.push(error));
    if (this.leaders.length > 0) {
      const victim = this.random.below(this.leaders.length);
      if (this.strikes('restart', `the leader of partition ${victim} crashes`)) this.crashLeaderOf(victim);
      else if (this.strikes('restart', `partition ${victim} gets another leader`)) this.startDriver([victim]);
    }
    const { baseOffset, time: committedAt } = entry.batch;
    return { index, term: 1, baseOffset, time: committedAt, outcomes: Buffer.from(entry.outcomes), leader: 'leader' };
  }

  private async deliver(number: number, request: SubmitRequest, deadline: Deadline): Promise<Committed> {
    await this.travel();
    const node = this.leaders[number];
    if (!node) return this.commit(number, request, () => true);
    return new Promise((resolve, reject) => {
      node.unanswered.add(reject);
      node.writes[number]!(request, deadline)
        .finally(() => node.unanswered.delete(reject))
        .then(resolve, (error: Error) => reject(error instanceof ReplicaError ? nodeErrorOf(error) : error));
    });
  }

  private async submit(number: number, request: SubmitRequest, deadline: Deadline): Promise<Committed> {
    if (this.isStalled(request)) {
      this.stalled = [];
      await this.travel(STALL);
    }
    if (this.faults.includes('refuse')) await this.refuseDuringOutage(number);
    if (number === 0 && this.faults.includes('depose')) await this.deposeBefore(request);
    if (this.strikes('lose', `a write to partition ${number} is lost`)) throw lostError();
    if (this.strikes('lose', `a write to partition ${number} fails, but arrives later`)) {
      this.travel(50 * this.delay())
        .then(() => this.deliver(number, request, deadline))
        .catch((error: unknown) => error instanceof NodeError || this.errors.push(error));
      throw lostError();
    }
    const committed = await this.deliver(number, request, deadline);
    await this.travel();
    if (this.strikes('lose', `an answer of partition ${number} is lost`)) throw lostError();
    return committed;
  }

  private async refuseDuringOutage(number: number): Promise<void> {
    const { time, random, outages } = this;
    if (this.strikes('refuse', `partition ${number} begins to refuse requests`)) {
      const error = random.chance(0.5) ? tooLateError() : new NodeError('NO_LEADER', 'No leader is known.');
      outages[number] = { until: time.now + 10 * this.delay(), error };
    }
    const outage = outages[number];
    if (!outage || time.now > outage.until) return;
    await this.travel();
    throw outage.error;
  }

  private isStalled({ kind, chunk }: SubmitRequest): boolean {
    if (this.stalled.length === 0 || kind === 'request') return false;
    const command = decodeCommand(iterateChunks(chunk)[0]!.record(0));
    const beginsEpoch = command?.kind === 'commit_round' && command.deliveries.length === 0;
    return !beginsEpoch && this.stalled.includes(command?.kind ?? '');
  }

  /** Sometimes replaces the coordinator that wants to commit a round, and waits until its successor has taken over. */
  private async deposeBefore({ chunk }: SubmitRequest): Promise<void> {
    const command = decodeCommand(iterateChunks(chunk)[0]!.record(0));
    if (command?.kind !== 'commit_round' || command.deliveries.length === 0) return;
    if (!this.strikes('depose', 'a commit is held back while the coordinator is replaced', DEPOSE_CHANCE)) return;
    const { leader } = this.partitions[0]!;
    this.startDriver([0]);
    await leader.until(() => leader.state.reader.rounds.decisions().epoch > command.epoch);
  }

  private portsOfNode(node: number): GroupPort[] {
    return this.ports().map((port, number) => {
      const submit: GroupPort['submit'] = async (...write) => {
        const committed = await port.submit(...write);
        if (node === this.distantNode) await this.travel(STALL);
        return committed;
      };
      const barrier: GroupPort['barrier'] = async (...read) => {
        if (this.faults.includes('refuse')) await this.refuseDuringOutage(number);
        return port.barrier(...read);
      };
      return Object.create(port, { submit: { value: submit }, barrier: { value: barrier } });
    });
  }

  ports(isAlive = () => true, readsLeaders = false): GroupPort[] {
    return this.partitions.map((partition, group): GroupPort => {
      const replica = () => (!readsLeaders && this.faults.includes('lag') ? partition.follower : partition.leader);
      const tokenFor = (index: number): string => encodeToken(CLUSTER_ID, { group, index });
      const barrier = async (consistency: Consistency): Promise<void> => {
        await this.travel();
        const { index } =
          consistency.level === 'AT_LEAST'
            ? (decodeToken(CLUSTER_ID, consistency.token) as GroupPosition)
            : partition.leader;
        await replica().until(() => replica().index >= index);
      };
      return {
        get reader() {
          return replica().state.reader;
        },
        submit: (...write) => (isAlive() ? this.submit(group, ...write) : new Promise(() => undefined)),
        runDryRun: (work) => replica().state.dryRunSteps(this.wallClock(group), work),
        barrier,
        position: () => {
          const { index, state } = replica();
          return { appliedIndex: index, offset: state.nextOffset - 1, token: tokenFor(index) };
        },
        tokenFor,
        // The log looks as if retention had deleted all records.
        readRecords: async () => {
          const { nextOffset } = replica().state;
          return { records: [], firstOffset: nextOffset, nextOffset };
        },
        waitForOffset: (offset) => replica().until(() => replica().state.nextOffset > offset),
        leaderOffset: () => barrier({ level: 'LINEARIZABLE' }).then(() => replica().state.nextOffset),
        leaderId: () => 'leader',
      };
    });
  }
}
