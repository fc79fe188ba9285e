/** Transfers that depend on earlier ones of their transaction get the results of one partition, on every route. */
import { type Command, encodeCommands } from '../../src/ledger/codecs/command-codec';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { resultName } from '../../src/ledger/commands/result-codes';
import { type LedgerReader } from '../../src/ledger/reader';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { RoutedWriter } from '../../src/partitions/routed-writer';
import { type Outcome } from '../../src/partitions/ledger';
import { yieldToEventLoop } from '../../src/platform/waiting';
import {
  createLedger,
  LedgerUnderTest,
  linked,
  openAccount,
  pending,
  post,
  reversal,
  transfer,
  voids,
} from '../ledger/ledger-under-test';
import { clusterOfSeed } from '../support/new-cluster';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { FundedPartitions, pay } from './funded-partitions';
import { remoteNodeOf } from './remote-node';
import { submitCommands, submitRecords } from '../support/ledger-writes';

const SEED = testSeed('LEDGER_SEED');
const LINEARIZABLE = { level: 'LINEARIZABLE' } as const;
const OPTIONS = { subject: '', timeoutMs: 60_000 };
const nameOf = (outcome: Outcome): string => ('result' in outcome ? resultName(outcome.result) : outcome.name);

/** The results of each list depend on its order. Only `bank` and `rich` can pay 1.00 at first, and `fresh` is not open yet. */
function chainsOf(prefix: string): Command[][] {
  const [bank, a, b, fresh] = [`${prefix}bank`, `${prefix}a`, `${prefix}b`, `${prefix}fresh`];
  const [first, second, third] = [`${prefix}1`, `${prefix}2`, `${prefix}3`];
  const hold = pending({ id: first, from: bank, to: a, amount: '1' });
  return [
    [pay(first, bank, a), pay(second, a, b), pay(third, b, bank)],
    [pay(first, bank, a), reversal({ id: second, to: first }), pay(third, bank, b)],
    [hold, post({ id: second, to: first }), pay(third, a, b)],
    [hold, post({ id: second, to: first, amount: '0.5' }), voids({ id: third, to: first })],
    [
      pay(first, bank, `${prefix}rich`),
      transfer({ id: second, from: `${prefix}rich`, to: a, amount: '9', flags: TransferFlag.BALANCING }),
      pay(third, a, b),
    ],
    [hold, voids({ id: second, to: first }), pay(third, bank, b)],
    [pay(first, bank, fresh, '0.5', 'USD'), pay(second, bank, fresh, '0.5'), pay(third, fresh, a, '1', 'USD')],
  ];
}

describe(`LEDGER_SEED=${SEED}`, () => {
  let four: FundedPartitions;
  afterEach(() => four.finish());

  test.each([...chainsOf('').keys()])(
    'chain %i gives the same results in any order and on any node, also as a dry run and as a retry',
    async (chain) => {
      four = new FundedPartitions(clusterOfSeed(4, SEED + chain));
      const [random, one] = [new SeededRandom(SEED + chain), new LedgerUnderTest(undefined, RULES_VERSIONS.length)];
      const inBoth = async (...commands: Command[]): Promise<void> =>
        expect(await four.results(...commands)).toEqual(one.results(...commands));
      for (const group of four.groups)
        group.beforeCommit = async () => {
          while (random.chance(0.6)) await yieldToEventLoop();
        };
      await inBoth(createLedger('USD', { autoOpen: true }));
      for (let round = 0; round < testSize(8, 100); round++) {
        const prefix = `${round}-${random.below(1e6)}`;
        await inBoth(
          openAccount(`${prefix}bank`, { min: '-1' }),
          openAccount(`${prefix}rich`, { min: '-1' }),
          openAccount(`${prefix}a`),
          openAccount(`${prefix}b`),
        );
        const members = chainsOf(prefix)[chain]!;
        if (round % 2 === 1) members.push(...members.splice(random.below(2), 1));
        const commands = linked(prefix, ...members);
        const expected = one.results(...commands);
        const node = round % 4 < 2 ? four.ledger : remoteNodeOf(four);
        const { value: dry } = await node.read(LINEARIZABLE, 60_000, () =>
          node.dryRun(commands, (outcomes) => outcomes.map(nameOf)),
        );
        const real = (await submitCommands(node, commands, OPTIONS)).outcomes.map(nameOf);
        const retry = (await four.submit(...commands)).map(nameOf);
        expect({ members, dry, real, retry }).toEqual({ members, dry: expected, real: expected, retry: expected });
        await four.untilIdle();
        for (const name of ['bank', 'a', 'b'].map((suffix) => prefix + suffix)) {
          const posted = (reader: LedgerReader): bigint => reader.balance(reader.account(name)!.handle)!.posted;
          expect((await node.ofAccounts([name]).read(LINEARIZABLE, 60_000, posted)).value).toBe(one.posted(name));
        }
      }
    },
  );

  test.each([1, 2, 3])('a read succeeds although the node gives up its replicas during wait %i', async (waits) => {
    four = new FundedPartitions(4);
    await four.submit(createLedger('USD', { autoOpen: true, min: undefined }));
    await four.submit(pending({ id: 'held', from: 'a', to: 'b', amount: '1', ledger: 'USD' }));
    await four.untilIdle();
    for (const group of four.groups) group.beforeRead = () => void waits--;
    const port = remoteNodeOf(four, () => waits > 0).ofAccounts(['b']);
    const { value } = await port.read(LINEARIZABLE, 60_000, (reader) => reader.balance(reader.account('b')!.handle));
    expect(value).toMatchObject({ creditsPending: 100n });
  });
});

test('every encoded record gets a row, even if no time is left to write it', async () => {
  const four = await FundedPartitions.start();
  const hasTime = jest.spyOn(RoutedWriter.prototype, 'hasTime', 'get').mockReturnValue(false);
  const commands = linked('late', pay('1', 'a', 'b'), pay('2', 'b', 'c'));
  const { outcomes } = await submitRecords(four.ledger, [encodeCommands(commands)], 2, OPTIONS).finally(() => {
    hasTime.mockRestore();
    return four.finish();
  });
  expect(outcomes.map(({ result }) => resultName(result))).toEqual(commands.map(() => 'partition_unavailable'));
});
