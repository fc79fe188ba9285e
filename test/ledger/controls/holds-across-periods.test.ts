/** A hold that is placed in one period of a spending limit, and raised in a later one, gives back only to the later one. */
import { type Command } from '../../../src/ledger/commands/commands';
import { type SpendingLimit } from '../../../src/ledger/spending/spending-limits';
import { timeZoneOf } from '../../../src/text/time-zones';
import { SeededRandom } from '../../support/seeded-random';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { adjust, createLedger, linked, openAccount, pending, post, transfer, voids } from '../ledger-under-test';
import { ComparedLedgers } from '../model/compared-ledgers';
import { periodName } from '../model/spending';
import { STEP_MS } from './control-drawer';
import { STARTS } from './control-history';

const SEED = testSeed('LEDGER_SEED');
const DAY_MS = 86_400_000;
const DAYS_OF = { day: 1, week: 7, month: 31 } as const;
const PERIODS = ['day', 'week', 'month'] as const;
const SHOPS = ['shop:a', 'shop:b', 'shop:c'];

/** Each way to release some or all of a hold. The amount is less than the hold. */
const RELEASES: Record<string, (id: string, to: string, amount: bigint) => Command | undefined> = {
  void: (id, to) => voids({ id, to }),
  'partial void': (id, to, amount) => ({ ...voids({ id, to, amount }), keepRest: true }) as Command,
  'partial post': (id, to, amount) => post({ id, to, amount }),
  decrease: (id, to, amount) => adjust({ id, to, amount }),
  expiry: () => undefined,
};

const SITUATIONS = PERIODS.flatMap((per) =>
  Object.keys(RELEASES).flatMap((release) => [false, true].map((isLater) => ({ per, release, isLater }))),
);
type Situation = (typeof SITUATIONS)[number];

const titleOf = ({ per, release, isLater }: Situation): string =>
  `${release} ${isLater ? 'after' : 'in'} the ${per} of the raise`;

class RaisedHolds extends ComparedLedgers {
  private readonly random: SeededRandom;
  private readonly zone: SpendingLimit['zone'];
  private ids = 0;

  constructor(seed: number, usesFour: boolean) {
    const [start, zone] = STARTS[seed % STARTS.length]!;
    super(Date.parse(start) * 1000, usesFour);
    this.random = new SeededRandom(seed);
    this.zone = timeZoneOf(zone, this.time / 1000)!;
  }

  async run(situations: readonly Situation[]): Promise<void> {
    for (const command of [createLedger('USD'), ...SHOPS.map((name) => openAccount(name))]) await this.do(command);
    for (const situation of situations) await this.play(situation);
  }

  /** Other payments stand between the steps. Without them, a period that got back too much would still show zero. */
  private async play({ per, release, isLater }: Situation): Promise<void> {
    const { random, zone } = this;
    const [card, hold] = [this.id(), this.id()];
    const limitOf = (kind: Situation['per']): SpendingLimit => ({ per: kind, zone, amount: '20', count: 9 });
    const limits = PERIODS.filter((kind) => kind === per || random.chance(0.4)).map(limitOf);
    const period = (): string => periodName(limitOf(per), this.time);
    const payment = (id = this.id()) => ({ id, from: card, to: random.pick(SHOPS), amount: this.amount() });
    const spendMore = async (): Promise<void> => {
      for (let left = random.below(3); left > 0; left--) await this.do(random.pick([transfer, pending])(payment()));
    };
    await this.do({ ...openAccount(card, { min: 'none' }), spendingLimits: limits } as Command);
    const placed = payment(hold);
    await this.do(...(random.chance(0.3) ? linked(hold, pending(placed), pending(payment())) : [pending(placed)]));
    let [held, raisedIn] = [placed.amount, period()];
    for (let raises = random.pick([1, 1, 2]); raises > 0; raises--) {
      // Usage is kept for even and for odd periods, so both distances matter.
      this.wait(random.pick([1, 1, 2]) * DAYS_OF[per] * DAY_MS);
      await spendMore();
      expect(await this.do(adjust({ id: this.id(), to: hold, amount: (held += this.amount()) }))).toBe('ok');
      raisedIn = period();
    }
    if (isLater) this.wait(random.pick([1, 2]) * DAYS_OF[per] * DAY_MS);
    await spendMore();
    const command = RELEASES[release]!(this.id(), hold, BigInt(1 + random.below(Number(held) - 1)));
    const timeout = { ...adjust({ id: this.id(), to: hold }), timeoutMs: STEP_MS / 2 } as Command;
    expect(await this.do(command ?? timeout)).toBe('ok');
    this.wait(STEP_MS);
    await this.expireHolds();
    this.seen.add(titleOf({ per, release, isLater: period() !== raisedIn }));
    await this.do(voids({ id: this.id(), to: hold }));
    await this.do(transfer({ ...payment(), amount: 4n * this.amount() }));
  }

  private do(...commands: Command[]): Promise<string> {
    this.wait(STEP_MS);
    return this.apply(() => commands);
  }

  private amount(): bigint {
    return BigInt(2 + this.random.below(200));
  }

  private id(): string {
    return `name-${this.ids++}`;
  }
}

describe(`a hold that is raised in a later period (LEDGER_SEED=${SEED} npm test -- holds-across-periods)`, () => {
  test('leaves the allowances of the model, however and whenever it is released', async () => {
    const seen = new Set<string>();
    for (let round = 0; round < testSize(3, 30); round++)
      for (const [i, per] of PERIODS.entries()) {
        const history = new RaisedHolds(SEED + 3 * round + i, false);
        await history.run(SITUATIONS.filter((situation) => situation.per === per));
        for (const kind of history.seen) seen.add(kind);
      }
    expect([...seen]).toEqual(expect.arrayContaining(SITUATIONS.map(titleOf)));
  });

  test('leaves the same allowances with four partitions', async () => {
    const random = new SeededRandom(SEED);
    await new RaisedHolds(SEED, true).run(Array.from({ length: testSize(8, 30) }, () => random.pick(SITUATIONS)));
  });
});
