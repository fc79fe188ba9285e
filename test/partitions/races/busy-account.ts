/** Checks that no call starves while other callers use the same account without a pause. */
import { inspect } from 'node:util';
import { LimitChange, TransferKind } from '../../../src/proto/generated/ledger-v1';
import { MILLISECOND, SECOND } from '../../simulator/virtual-time';
import { SeededRandom } from '../../support/seeded-random';
import { type Call, resultsOf } from '../../support/service-calls';
import { checkBooks, newPartitions, type RaceOptions, type RaceResult, traceTo } from './race';
import { FIRST_TIME, PHASE } from './race-plan';
import { transfers } from './scene';
import { type Problem } from './stored-state';
import { show } from './trace';
import { World } from './world';

const CALLERS = 8;
/** In virtual time. A call that waits once for each of the other callers takes about a tenth of this. */
const MAX_WAIT = 2 * SECOND;
const OTHERS = [...'abcdefgh'];
const [LEDGER, BUSY, BANK] = ['USD', 'busy', 'bank'];

function payment(id: string, debit_account: string, credit_account: string, amount = '1'): object {
  return { id, debit_account, credit_account, amount };
}

function send(id: string, amount: string, from: readonly string[], to: readonly object[]): Call {
  return { method: 'Send', request: { id, amount, from: from.map((account) => ({ account })), to } };
}

type Draw = (id: string, one: string, other: string) => Call;

const LOADS: Record<string, Draw> = {
  credits: (id, one) => transfers(payment(id, one, BUSY)),
  debits: (id, one) => transfers(payment(id, BUSY, one)),
  fees: (id, one, other) =>
    send(
      id,
      '10',
      [one],
      [
        { account: BUSY, share: '10%' },
        { account: other, share: 'remaining' },
      ],
    ),
  conditions: (id, one) => transfers({ ...payment(id, one, BUSY), conditions: [{ account: BUSY, posted_gte: '0' }] }),
};

const WAITERS: Record<string, Draw> = {
  plain: LOADS['debits']!,
  hold: (id, one) => transfers({ ...payment(id, BUSY, one), kind: TransferKind.PENDING }),
  balancing: (id, one) => transfers({ ...payment(id, BUSY, one, '9000000'), balancing: true }),
  conditional: (id, one, other) =>
    transfers({ ...payment(id, one, other), conditions: [{ account: BUSY, posted_gte: '1' }] }),
  transaction: (group, one, other) =>
    transfers({ ...payment('in', one, BUSY), group }, { ...payment('out', BUSY, other), group }),
  'send-all': (id, one, other) => send(id, 'all', [one, BUSY], [{ account: other }]),
  refund: (id) => ({ method: 'ReverseTransaction', request: { id, transaction: 'order' } }),
  limit: () => ({
    method: 'UpdateAccounts',
    request: { accounts: [{ account: BUSY, max_change: LimitChange.SET, max_balance: '9000000' }] },
  }),
  'close-account': () => ({ method: 'UpdateAccounts', request: { accounts: [{ account: BUSY, closed: true }] } }),
  'close-period': () => ({ method: 'ClosePeriod', request: { ledger: LEDGER, before: FIRST_TIME + PHASE } }),
  'read-balances': () => ({ method: 'GetBalances', request: { accounts: [BUSY, ...OTHERS] } }),
};

const SETUP: readonly Call[] = [
  { method: 'CreateLedgers', request: { ledgers: [{ code: LEDGER, scale: 0 }] } },
  {
    method: 'OpenAccounts',
    request: {
      accounts: [BANK, BUSY, ...OTHERS].map((name) => ({ name, ledger: LEDGER, no_min_balance: name === BANK })),
    },
  },
  transfers(...[BUSY, ...OTHERS].map((name) => payment(`fund-${name}`, BANK, name, '1000000'))),
  LOADS['fees']!('order', 'a', 'b'),
];

/** This many consecutive seeds combine every waiting call with every load, and with a mix of the loads. */
export const BUSY_COMBINATIONS = Object.keys(WAITERS).length * (Object.keys(LOADS).length + 1);

async function compete(world: World, random: SeededRandom, waiter: Draw, loads: readonly Draw[]): Promise<Problem[]> {
  const { time } = world;
  const problems: Problem[] = [];
  const giveUpAt = time.now + MAX_WAIT + SECOND / 10;
  let [calls, isWaiting] = [0, true];
  const timed = async (draw: Draw, node: number): Promise<void> => {
    const rest = [...OTHERS];
    const [one, other] = [0, 1].flatMap(() => rest.splice(random.below(rest.length), 1));
    const [call, startedAt] = [draw(`call-${calls++}`, one!, other!), time.now];
    const { answer } = (await world.attempts(call, node)).at(-1)!;
    if (time.now - startedAt > MAX_WAIT)
      problems.push({ check: 'starved', text: `${show(call)} took ${(time.now - startedAt) / SECOND} s.` });
    if (draw === waiter && (answer.error || resultsOf(answer).some(({ result }) => result !== 'ok')))
      problems.push({ check: 'refused', text: `${show(call)} got ${show(answer)}.` });
  };
  const callers = Array.from({ length: CALLERS }, async (_, caller) => {
    while (isWaiting && time.now < giveUpAt) await timed(loads[caller % loads.length]!, caller % 3);
  });
  const waiting = time.sleep(30 * MILLISECOND).then(() => timed(waiter, 3));
  await Promise.all([...callers, waiting.finally(() => (isWaiting = false))]);
  return problems;
}

export async function* runBusyAccounts(
  first: number,
  count: number,
  options: RaceOptions = {},
): AsyncGenerator<RaceResult> {
  const [waiters, loads] = [Object.keys(WAITERS), [...Object.keys(LOADS), 'mixed']];
  for (let seed = first; seed < first + count; seed++) {
    const [waiter, load] = [waiters[seed % waiters.length]!, loads[Math.floor(seed / waiters.length) % loads.length]!];
    const world = new World(newPartitions(options), FIRST_TIME, seed);
    const problems: Problem[] = [];
    try {
      await world.run(world.answers(SETUP));
      traceTo(world, options);
      world.beginRace(FIRST_TIME + PHASE, options.faults ?? []);
      const draws = LOADS[load] ? [LOADS[load]] : Object.values(LOADS);
      problems.push(...(await world.run(compete(world, new SeededRandom(seed), WAITERS[waiter]!, draws))));
      await world.settle();
      await checkBooks(world);
    } catch (error) {
      problems.push({ check: 'error', text: inspect(error) });
    }
    yield {
      seed,
      kinds: [waiter, load],
      problems,
      describe: () => `${waiter} on an account that is busy with ${load}`,
    };
  }
}
