import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { hasId } from '../partitions/races/kinds';
import { transfers } from '../partitions/races/scene';
import { show } from '../partitions/races/trace';
import type { SeededRandom } from '../support/seeded-random';
import { type Answer, type Call, hasSucceeded, resultsOf } from '../support/service-calls';
import { Fixture } from '../workloads/fixture';
import { REQUEST_KINDS } from '../workloads/request-kinds';
import { callOf, optionsOf } from '../workloads/variants';
import { ServiceCaller } from './service-caller';
import type { Simulation } from './simulation';
import { violated } from './violation';
import { MILLISECOND } from './virtual-time';

const LEDGER = 'RETRIES';
/** Ended holds leave their table in blocks of eight consecutive ones, which clients that take turns rarely fill. */
const HOLDS_AT_ONCE = 16;
const CALM_STEPS = [10, 30];
/** A dry run stores nothing, and a run ends only when no hold is left to expire. */
const UNUSED_OPTIONS = ['dry_run', 'timeout_ms'];

/**
 * A client that makes a drawn selection of all kinds of requests. It lets time pass between a request and the one that
 * it refers to, and retries earlier requests, so that both meet rows of every age.
 */
export class RetryClient {
  private readonly random: SeededRandom;
  private readonly caller: ServiceCaller;
  private readonly kinds: readonly string[];
  /** The requests whose setup is done. */
  private readonly prepared: Call[] = [];
  private readonly succeeded: { call: Call; answer: Answer }[] = [];
  private fixtures = 0;

  constructor(private readonly sim: Simulation) {
    this.random = sim.random('client retries');
    this.caller = new ServiceCaller(sim, 'retries', this.random);
    const all = Object.keys(REQUEST_KINDS).filter((kind) => !REQUEST_KINDS[kind]!.needs.includes('open ledger'));
    this.kinds = Array.from({ length: this.random.pick([2, 5, 40]) }, () => this.random.pick(all));
  }

  async run(stopped: () => boolean): Promise<void> {
    await this.caller.waitForCoordinatorRules(stopped);
    await this.createLedger(stopped);
    const repeat = async (step: () => Promise<void>): Promise<void> => {
      while (!stopped()) await step().then(() => this.sim.time.sleep(this.random.below(150 * MILLISECOND)));
    };
    await Promise.all([repeat(() => this.write(stopped)), repeat(() => this.retry(stopped))]);
  }

  /** Few requests succeed during faults, so the history first grows in the healed cluster. Then all of it is retried. */
  async finish(): Promise<boolean> {
    const never = (): boolean => false;
    if (!this.caller.hasCoordinatorRules) return true;
    this.caller.useOnlyMembers();
    await this.createLedger(never);
    for (let left = this.random.pick(CALM_STEPS); left > 0; left--)
      await Promise.all([this.write(never), this.retry(never)]);
    await Promise.all(this.succeeded.map((earlier) => this.retry(never, earlier)));
    return true;
  }

  private async createLedger(stopped: () => boolean): Promise<void> {
    await this.caller.answer(this.newFixture().setup[0]!, stopped);
  }

  private async write(stopped: () => boolean): Promise<void> {
    for (const call of this.nextCalls()) {
      const answer = await this.caller.answer(call, stopped);
      if (answer && hasId(call) && hasSucceeded(answer)) this.succeeded.push({ call, answer });
    }
  }

  private nextCalls(): Call[] {
    const { prepared, random } = this;
    if (prepared.length > 0 && random.chance(0.45)) return prepared.splice(random.below(prepared.length), 1);
    const fixture = this.newFixture();
    if (random.chance(0.3)) {
      const ids = Array.from({ length: HOLDS_AT_ONCE }, () => fixture.transferId());
      const kind = random.pick([TransferKind.POST, TransferKind.VOID]);
      const holds = ids.map((id) => ({ ...fixture.payment('payer', 'payee', id), kind: TransferKind.PENDING }));
      const ends = ids.map((pending_id) => ({ id: fixture.transferId(), kind, pending_id }));
      return [...fixture.setup.slice(1), transfers(...holds), transfers(...ends)];
    }
    const kind = random.pick(this.kinds);
    const options = optionsOf(kind).filter((name) => !UNUSED_OPTIONS.includes(name) && random.chance(0.12));
    prepared.push(callOf({ kind, options }, fixture));
    for (const name of fixture.grants) this.sim.history.apart.add(name);
    return fixture.setup.slice(1);
  }

  private async retry(stopped: () => boolean, earlier = this.random.pick(this.succeeded)): Promise<void> {
    const answer = earlier && (await this.caller.answer(earlier.call, stopped));
    if (!answer) return;
    const expected = resultsOf(earlier.answer).map((result) => ({ ...result, replayed: true }));
    if (show(resultsOf(answer)) !== show(expected))
      violated('idempotency', `${show(earlier.call)} got ${show(earlier.answer)}, and its retry got ${show(answer)}`);
  }

  private newFixture(): Fixture {
    const fixture = new Fixture(this.fixtures++, 'none', LEDGER);
    for (const name of [...fixture.accounts, fixture.bank, fixture.unopened]) this.sim.history.apart.add(name);
    return fixture;
  }
}
