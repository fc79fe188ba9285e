/** In a ledger that opens accounts automatically, refused sends and transactions open none, as with one partition. */
import { inspect } from 'node:util';
import { partitionOfKey } from '../../src/client';
import { type Command } from '../../src/ledger/commands/commands';
import { type Condition } from '../../src/ledger/commands/conditions';
import { resultName } from '../../src/ledger/commands/result-codes';
import { type LedgerReader } from '../../src/ledger/reader';
import { type Outcome } from '../../src/partitions/ledger';
import { createLedger, LedgerUnderTest, linked, transfer, update } from '../ledger/ledger-under-test';
import { FlowDrawer, recordsOf } from '../ledger/money-flows/flow-drawer';
import { clusterOfSeed } from '../support/new-cluster';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { InMemoryPartitions } from './in-memory-partitions';

const SEED = testSeed('LEDGER_SEED');
/** Set LEDGER_HISTORIES for a longer manual run. */
const CALLS = 150 * Number(process.env['LEDGER_HISTORIES'] ?? 1);

function nameIn(partition: number, role: string): string {
  return Array.from({ length: 100 }, (_, i) => `${role}:${i}`).find((name) => partitionOfKey(name, 4) === partition)!;
}

function answerOf(outcome: Outcome): string {
  if (!('result' in outcome)) return outcome.name;
  const { result, replayed, amountMoved, condition } = outcome;
  return `${resultName(result)} ${replayed} ${amountMoved} ${condition}`;
}

/** Draws a send or a transaction from the payers to the payees. Some have a condition on a payer's balance. */
function draw(random: SeededRandom, drawer: FlowDrawer, payers: string[], payees: string[]): Command[] {
  const condition: Condition = { account: drawer.pick(payers), test: 'posted_gte', number: 2, value: '-2' };
  const conditions = random.chance(0.4) ? [condition] : [];
  const send = drawer.send();
  if (random.chance(0.6)) {
    const sources = send.order.sources.map((source, i) => ({ ...source, account: payers[i]! }));
    const destinations = send.order.destinations.map((one) => ({ ...one, account: drawer.pick(payees) }));
    const order = { ...send.order, sources, destinations, timeoutMs: 0 };
    return recordsOf({ ...send, order, ledger: 'USD', conditions });
  }
  const [first, last] = payers.map((from) =>
    transfer({
      id: `from ${from}`,
      from,
      to: drawer.pick(payees),
      amount: BigInt(1 + random.below(500)),
      ledger: 'USD',
    }),
  );
  return linked(`by ${payers[0]}`, first!, { ...last, conditions } as Command);
}

test(`random writes (LEDGER_SEED=${SEED} npm test -- test/partitions/refused-openings)`, async () => {
  const random = new SeededRandom(SEED);
  const drawer = new FlowDrawer(random, [...'abcd']);
  const [partitions, single] = [new InMemoryPartitions(clusterOfSeed(4, SEED)), new LedgerUnderTest()];
  const results = new Set<string>();
  const call = async (commands: Command[], names: readonly string[] = []): Promise<void> => {
    const opened = (reader: LedgerReader): string[] => names.filter((name) => reader.account(name));
    const [rows, head] = [single.do(...commands), commands[0]];
    const answers = (await partitions.submit(...commands)).map(answerOf);
    const text = inspect(commands, { depth: 5, breakLength: Infinity, compact: true });
    const expected = rows.map(answerOf);
    expect([text, await partitions.read(opened)]).toEqual([text, opened(single.state.reader)]);
    expect([text, answers]).toEqual([text, expected]);
    const id = head?.kind === 'split' ? head.request?.id : head?.kind === 'transfer' ? head.group?.id : undefined;
    const storedResult = (reader: LedgerReader) => id && reader.transactionById(id)?.result;
    expect([text, await partitions.read(storedResult)]).toEqual([text, storedResult(single.state.reader)]);
    for (const { result } of rows) results.add(`${commands[0]!.kind} ${resultName(result)}`);
  };
  try {
    await call([createLedger('USD', { autoOpen: true, min: -500n, max: 400n })]);
    await call([transfer({ id: 'opens', from: 'a', to: 'e', amount: 1n, ledger: 'USD' })]);
    await call([update('e', { closed: true })]);
    for (let i = 0; i < CALLS; i++) {
      const payers = ['first', 'second'].map((role) => nameIn(1, `${role} ${i}`));
      const payees = [2, 2, 3].map((partition) => nameIn(partition, `payee ${i}`));
      const commands = draw(random, drawer, payers, random.chance(0.2) ? [...payees, 'e'] : payees);
      await call(commands, [...payers, ...payees]);
      if (random.chance(0.5)) await call(commands, [...payers, ...payees]);
    }
    for (const group of partitions.groups) group['state'].assertInvariants();
  } finally {
    await partitions.finish();
  }
  const common = ['ok', 'exceeds_max_balance'];
  expect([...results]).toEqual(expect.arrayContaining(common.flatMap((one) => [`split ${one}`, `transfer ${one}`])));
  expect([...results].join()).toContain('condition_failed');
});
