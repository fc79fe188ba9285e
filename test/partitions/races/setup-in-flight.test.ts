/** Partition 0 decides a chart or a close only when its delivery arrives, which can be long after the round's commit. */
import { type RoundView } from '../../../src/ledger/participant/round-reader';
import { type LedgerReader } from '../../../src/ledger/reader';
import { MILLISECOND, SECOND } from '../../simulator/virtual-time';
import { checkBooks, newPartitions } from './race';
import { FIRST_TIME } from './race-plan';
import { World } from './world';

const NAMES = Array.from({ length: 40 }, (_, i) => `n${i}`);
const CLOSED_BEFORE = FIRST_TIME - SECOND;
const CHART = {
  method: 'SetChart',
  request: { ledger: 'L', strict: true, accounts: [{ pattern: 'known:*', type: 'asset' }] },
};
const CLOSE = { method: 'ClosePeriod', request: { ledger: 'L', before: CLOSED_BEFORE } };

interface Parties {
  readonly payer: string;
  readonly payee: string;
  readonly unopened: string;
  readonly id: string;
}

function send({ id, payer }: Parties, to: string, fields: object = {}) {
  const request = { id, ledger: 'L', amount: '5', from: [{ account: payer }], to: [{ account: to }], ...fields };
  return { method: 'Send', request };
}

describe.each([
  ['the same coordinator', false],
  ['a new coordinator', true],
])('while a committed change is on its way to partition 0, %s refuses', (_, isReplaced) => {
  test.each([
    [
      'an account outside the new chart',
      CHART,
      ({ unopened: name }: Parties) => ({ method: 'OpenAccounts', request: { accounts: [{ name, ledger: 'L' }] } }),
      'account_not_in_chart',
    ],
    [
      'a payment that would open such an account',
      CHART,
      (one: Parties) => send(one, one.unopened),
      'account_not_in_chart',
    ],
    [
      'a payment in the closed period',
      CLOSE,
      (one: Parties) => send(one, one.payee, { effective_time: CLOSED_BEFORE - SECOND }),
      'period_closed',
    ],
  ])('%s', async (_, change, callOf, refusal) => {
    for (let seed = 0; seed < 5; seed++) {
      const world = new World(newPartitions({}), FIRST_TIME, seed);
      const namesIn = (partition: number) => NAMES.filter((name) => world.ledger.partitionOf(name) === partition);
      const [[payer], [payee, unopened]] = [namesIn(1), namesIn(2)] as [[string], [string, string]];
      const accounts = [payer, payee].map((name) => ({ name, ledger: 'L', no_min_balance: true }));
      await world.run(
        world.answers([
          { method: 'CreateLedgers', request: { ledgers: [{ code: 'L', scale: 0, auto_open: true }] } },
          { method: 'OpenAccounts', request: { accounts } },
        ]),
      );
      const until = (partition: number, isReady: (rounds: RoundView) => boolean) => {
        const { leader } = world.partitions[partition]!;
        return leader.until(() => isReady(leader.state.reader.rounds));
      };
      // The locks of the change make the partition hand even a local request to the coordinator.
      const overlap = until(2, (rounds) => rounds.status().hasLocks).then(() =>
        world.answers([callOf({ payer, payee, unopened, id: `order-${seed}` })]),
      );
      const committed = until(0, (rounds) => rounds.decisions().deliveries.length > 0).then(() => {
        if (isReplaced) world.startDriver([0]);
      });
      world.beginRace(FIRST_TIME + 10 * MILLISECOND, [], ['apply_round']);
      const [, [answer]] = await world.run(Promise.all([world.answers([change]), overlap, committed]));
      await world.settle();
      expect((answer.results?.[0] ?? answer).result.result).toBe(refusal);
      await checkBooks(world);
    }
  });
});

describe.each([
  ['chart', CHART, 'set_chart'],
  ['close', CLOSE, 'close_period'],
])('no partition is unlocked before it has the %s', (_, change, kind) => {
  type Step = (reader: LedgerReader) => boolean;
  const hasChange: Step = (reader) => reader.books('L').chart !== undefined || reader.books('L').periods.length > 0;
  test.each<[string, number, Step | undefined]>([
    ['under one coordinator', 0, undefined],
    ['if the coordinator crashes after the commit', 0, ({ rounds }) => rounds.decisions().deliveries.length > 0],
    ['if it crashes once partition 0 has decided', 0, hasChange],
    ['if it crashes between two copies', 2, hasChange],
  ])('%s', async (_, watched, isStepDone) => {
    for (let seed = 0; seed < 6; seed++) {
      const world = new World(newPartitions({}), FIRST_TIME, seed);
      await world.run(world.answers([{ method: 'CreateLedgers', request: { ledgers: [{ code: 'L', scale: 0 }] } }]));
      world.beginRace(FIRST_TIME + SECOND, [], seed % 3 ? [kind] : ['apply_round']);
      world.distantNode = 1;
      const unlockedWithChange = world.partitions.map(async ({ leader }) => {
        let wasLocked = false;
        let isCopied = false;
        await leader.until(() => {
          const { hasLocks } = leader.state.reader.rounds.status();
          isCopied = hasChange(leader.state.reader);
          return (wasLocked ||= hasLocks) && !hasLocks;
        });
        return isCopied;
      });
      const { leader } = world.partitions[watched]!;
      const crash =
        isStepDone && leader.until(() => isStepDone(leader.state.reader)).then(() => world['crashLeaderOf'](0));
      const [copies] = await world.run(
        Promise.all([Promise.all(unlockedWithChange), world.attempts(change, 1), crash]),
      );
      await world.settle();
      expect([seed, copies]).toEqual([seed, [true, true, true, true]]);
    }
  });
});
