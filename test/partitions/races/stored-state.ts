/** Checks what the partitions have stored after a race, which the answers to calls do not show. */
import { isDeepStrictEqual } from 'node:util';
import { resultsOf } from '../../support/service-calls';
import { hasId } from './kinds';
import { type RacePlan } from './race-plan';
import { type History } from './serial-orders';
import { show } from './trace';
import { copiesOf } from './wiring';
import { type World } from './world';

export interface Problem {
  /** The name of the check that failed. */
  readonly check: string;
  readonly text: string;
}

export function* storedProblems(world: World, plan: RacePlan, history: History): Generator<Problem> {
  yield* copyProblems(world, plan, history);
  yield* sumProblems(world, plan);
  for (const { balance } of history.afterwards) {
    const stored = balance && world.ledger.reader.balance(balance.handle);
    const shown = balance && [balance.posted, balance.debits_pending, balance.credits_pending].join();
    if (stored && [stored.posted, stored.debitsPending, stored.creditsPending].join() !== shown)
      yield { check: 'in-flight', text: `A read shows ${show(balance)}, but the partition stores ${show(stored)}.` };
  }
}

/** Every copy of every transfer of a request has the time of the answer, and the copies have equal labels. */
function* copyProblems({ ledger }: World, { scene }: RacePlan, history: History): Generator<Problem> {
  const setup = scene.setup.map((call, i) => ({ call, answer: history.setup[i] }));
  for (const { call, answer } of [...setup, ...history.attempts]) {
    const results = answer && hasId(call) ? resultsOf(answer) : [];
    if (results.length === 0 || results.some(({ result }) => result !== 'ok')) continue;
    const items = call.request.transfers;
    const isOneRequest = !items || items.length === 1 || items[0].group;
    if (!isOneRequest) continue;
    const times = new Set(results.map(({ timestamp }) => timestamp));
    for (const { id } of items ?? answer.transfers) {
      const copies = copiesOf(ledger, id);
      const labels = copies.map((copy) => ({ ...copy?.labels }));
      if (copies.includes(undefined)) yield { check: 'copies', text: `A partition lacks its copy of ${id}.` };
      else if (!isDeepStrictEqual(labels[0], labels.at(-1)))
        yield { check: 'label-copies', text: `The copies of ${id} have the labels ${show(labels)}.` };
      for (const copy of copies) if (copy) times.add(copy.timestamp);
    }
    if (times.size > 1) yield { check: 'time', text: `${show(call.request)} has the times ${[...times].join(', ')}.` };
  }
}

/** Each partition sums to zero. So do the users' accounts of all partitions in each closed period. */
function* sumProblems({ partitions }: World, { scene }: RacePlan): Generator<Problem> {
  const periodSums: bigint[] = [];
  for (const [number, { leader }] of partitions.entries()) {
    const { reader } = leader.state;
    const balances = reader.accountsFrom(1, 1_000, scene.ledger).map(({ handle }) => reader.balance(handle)!);
    const posted = balances.reduce((sum, one) => sum + one.posted, 0n);
    const held = balances.reduce((sum, one) => sum + one.creditsPending - one.debitsPending, 0n);
    if (posted !== 0n || held !== 0n)
      yield { check: 'sum', text: `Partition ${number} sums to ${posted}, and its holds to ${held}.` };
    if (reader.books(scene.ledger).periods.length === 0) continue;
    for (const [period, movements] of leader.state.periodMovements().get(scene.ledger)!.entries())
      for (const [name, amount] of movements)
        if (!name.startsWith('in-transit:')) periodSums[period] = (periodSums[period] ?? 0n) + amount;
  }
  if (periodSums.some((sum) => sum !== 0n))
    yield { check: 'period-sum', text: `The closed periods sum to ${periodSums.join(', ')}.` };
}
