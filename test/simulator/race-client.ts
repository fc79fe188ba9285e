import { GRANTS_VERSION } from '../../src/ledger/commands/versions';
import { UNBORROWED_ALL_VERSION } from '../../src/ledger/commands/versions';
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { ALL_KINDS } from '../partitions/races/control-kinds';
import { addGrants } from '../partitions/races/credit-kinds';
import { isRead } from '../partitions/races/kinds';
import { MidnightCard } from '../partitions/races/midnight-card';
import { expectModel } from '../partitions/races/model-check';
import type { Partition } from '../partitions/races/partition';
import { newPartitions } from '../partitions/races/race';
import { FIRST_TIME, finalReads, type RacePlan } from '../partitions/races/race-plan';
import { Scene } from '../partitions/races/scene';
import { findMismatch } from '../partitions/races/serial-orders';
import { show } from '../partitions/races/trace';
import { type Attempt, World } from '../partitions/races/world';
import type { SeededRandom } from '../support/seeded-random';
import { type Answer, type Call } from '../support/service-calls';
import { FORCED_LEDGER } from './money-checks';
import { ServiceCaller } from './service-caller';
import type { Simulation } from './simulation';
import { violated } from './violation';
import { MILLISECOND } from './virtual-time';

const LEDGER = 'RACES';
const FAMILIES = [
  ['capped', 'capped', 'conditional', 'plain'],
  ['send', 'send-all', 'conditional', 'transaction', 'read-balances'],
  ['capture', 'release', 'refund', 'read-transaction'],
  ['spend', 'spend', 'void', 'with-balances', 'keep'],
  ['forced', 'forced-post', 'freeze', 'plain'],
];
/** Some of these calls are forced. */
const GRANT_FAMILY = ['spend-grants', 'spend-grants', 'open-grant', 'fund-grant', 'up-to', 'read-spendable'];
/** No grant expires during a run, so the serial runs need no clock. */
const GRANT_EXPIRY = 2 * FIRST_TIME;

interface Race {
  readonly plan: RacePlan;
  /** Whether the race began before an upgrade, so that the preceding rules may have decided it. */
  readonly isOld: boolean;
  /** The calls that have their final answer. */
  readonly attempts: Map<Call, Attempt>;
  readonly startTimes: Map<Call, number>;
  afterwards?: readonly Answer[];
}

/**
 * A client that overlaps sends and conditional requests on new accounts, through the service layer of any node. The
 * answers and the final state must match a serial order on one partition.
 */
export class RaceClient {
  private readonly random: SeededRandom;
  private readonly caller: ServiceCaller;
  private readonly families: typeof FAMILIES;
  private readonly races: Race[] = [];
  private readonly createLedger: Call;
  private readonly card = new MidnightCard('card', LEDGER);

  constructor(
    private readonly sim: Simulation,
    private readonly hasKeys = false,
  ) {
    this.random = sim.random('client races');
    this.caller = new ServiceCaller(sim, 'races', this.random);
    this.families = this.random.pick([FAMILIES, [this.random.pick(FAMILIES)]]);
    this.createLedger = new Scene(this.random, 0, LEDGER).setup[0]!;
    const { ledgers } = this.createLedger.request;
    ledgers.push({ ...ledgers[0], code: FORCED_LEDGER });
  }

  async run(stopped: () => boolean): Promise<void> {
    await this.caller.waitForCoordinatorRules(stopped);
    await this.caller.answer(this.createLedger, stopped);
    await Promise.all([this.runRaces(stopped), this.useCard(stopped)]);
  }

  private async useCard(stopped: () => boolean): Promise<void> {
    const { card, random, sim } = this;
    for (const name of card.accounts) sim.history.apart.add(name);
    await this.caller.answer(card.opening(), stopped);
    while (!stopped()) {
      for (const answer of await Promise.all([0, 1, 2].map(() => this.caller.answer(card.payment(), stopped)))) {
        const problem = answer && card.problemWith(answer);
        if (problem) violated('money', problem);
      }
      await sim.time.sleep(random.below(600 * MILLISECOND));
    }
  }

  private async runRaces(stopped: () => boolean): Promise<void> {
    while (!stopped()) {
      const [plan, isOld] = [this.newPlan(), !this.caller.hasRules(UNBORROWED_ALL_VERSION)];
      if (isOld) plan.scene.allowOverdrafts(plan.racers.map(({ call }) => call));
      for (const call of plan.scene.setup.slice(1)) if (!(await this.caller.answer(call, stopped))) return;
      const race = { plan, isOld, attempts: new Map(), startTimes: new Map() };
      this.races.push(race);
      await this.play(race, stopped);
      await this.sim.time.sleep(this.random.below(200 * MILLISECOND));
    }
  }

  /** Gets the answers that are still missing, and reads the final state. */
  async finish(): Promise<boolean> {
    const never = (): boolean => false;
    const finishing = this.races.map(async (race) => {
      await this.play(race, never);
      const afterwards: Answer[] = [];
      for (const call of race.plan.afterwards) afterwards.push(await this.caller.answer(call, never));
      race.afterwards = afterwards;
    });
    await Promise.all(finishing);
    return true;
  }

  async check(): Promise<void> {
    let reference: Partition[] = [];
    for (const { plan, isOld, attempts: answered, afterwards = [] } of this.races) {
      // An attempt that was reported as not done has no place in the order, so its effect would be a mismatch.
      const attempts = [...answered.values()].flatMap((attempt) =>
        isRead(attempt.call) || !this.caller.inDoubt.has(attempt.call)
          ? [attempt]
          : [attempt, { ...attempt, answer: undefined }],
      );
      const mismatchUnder = (rulesVersion: number) => {
        const newReference = () => new World((reference = newPartitions({ partitions: 1, rulesVersion })), FIRST_TIME);
        return findMismatch(plan, { setup: [], attempts, afterwards, hasLag: true }, newReference, []);
      };
      let mismatch = await mismatchUnder(NEWEST_RULES_VERSION);
      if (mismatch && isOld) mismatch = await mismatchUnder(UNBORROWED_ALL_VERSION - 1);
      const calls = [...plan.scene.setup, ...plan.racers.map(({ call }) => call)];
      if (mismatch) violated('serial order', [...calls.map(show), mismatch.text].join('\n'));
      // The serial order has the same answers as the cluster, so this also compares the cluster with the model.
      expectModel(reference[0]!);
    }
  }

  private newPlan(): RacePlan {
    const hasGrants = this.caller.hasRules(GRANTS_VERSION) && this.random.chance(0.2);
    const family = hasGrants ? GRANT_FAMILY : this.random.pick(this.families);
    const scene = new Scene(
      this.random,
      this.races.length,
      hasGrants || family.includes('forced') ? FORCED_LEDGER : LEDGER,
      this.hasKeys,
    );
    scene.setup[0] = this.createLedger;
    if (hasGrants) addGrants(scene, GRANT_EXPIRY);
    for (const name of [...scene.accounts, ...scene.grants, scene.bank, scene.unopened])
      this.sim.history.apart.add(name);
    // No month ends during a run, so the serial runs need no clock.
    if (family.includes('spend')) scene.limitSpending('month');
    const racers = Array.from({ length: scene.pick([2, 3]) }, (_, node) => {
      const kind = scene.pick(family);
      return { kind, call: ALL_KINDS[kind]!(scene, FIRST_TIME, []), delay: this.random.below(10 * MILLISECOND), node };
    });
    return { scene, startTime: FIRST_TIME, racers, afterwards: finalReads(scene) };
  }

  private async play({ plan, attempts, startTimes }: Race, stopped: () => boolean): Promise<void> {
    const { time } = this.sim;
    const racing = plan.racers.map(async ({ call, delay }) => {
      if (attempts.has(call)) return;
      await time.sleep(delay);
      const startedAt = startTimes.get(call) ?? time.now;
      startTimes.set(call, startedAt);
      const answer = await this.caller.answer(call, stopped);
      if (answer) attempts.set(call, { call, answer, startedAt, endedAt: time.now });
    });
    await Promise.all(racing);
  }
}
