/** The audit of the state finds a fault in any account or hold, wherever its slices and pages end. */
import '../support/small-pieces';
import { Posting } from '../../src/ledger/rules/posting';
import { ColdWord, HotWord } from '../../src/ledger/tables/account-table';
import { type Tables } from '../../src/ledger/tables/tables';
import { createLedger, openAccount, pending } from '../ledger/ledger-under-test';
import { FundedPartitions, pay } from '../partitions/funded-partitions';
import { auditLedger } from '../support/audit-ledger';

const NAMES = Array.from({ length: 7 }, (_, i) => `account-${i}`);

let world: FundedPartitions;
afterEach(() => world.stop());

const tablesOf = (partition: number): Tables => world.groups[partition]!['state']['tables'];
const differences = async () => (await auditLedger(world.ledger, { pause: async () => undefined })).differences;

describe('in one partition', () => {
  beforeEach(async () => {
    world = new FundedPartitions(1);
    await world.submit(
      createLedger('USD', { min: undefined }),
      openAccount('bank'),
      ...NAMES.map((name) => openAccount(name)),
    );
    await world.submit(...NAMES.map((to) => pending({ id: `hold of ${to}`, from: 'bank', to, amount: '5' })));
    expect(await differences()).toEqual([]);
  });

  function addTo(name: string, table: 'hot' | 'cold', word: number): void {
    const { accounts } = tablesOf(0);
    const handle = accounts.findText(name);
    accounts[table].writablePageOf(handle)[accounts[table].startOf(handle) + word]! += 1;
  }

  test.each(NAMES)('money that appears in %s is found', async (name) => {
    addTo(name, 'hot', HotWord.CREDITS_POSTED);
    expect(await differences()).toMatchObject([{ cause: 'ledger_unbalanced', amount: '0.01' }]);
  });

  test.each(NAMES)('a held amount of %s that no hold explains is found', async (name) => {
    for (const word of [ColdWord.DEBITS_PENDING, ColdWord.CREDITS_PENDING]) addTo(name, 'cold', word);
    const difference = { cause: 'held_amount_wrong', message: expect.stringContaining(name) };
    expect(await differences()).toMatchObject([difference, difference]);
  });
});

// Each partition has three in-transit accounts, and the pair 2 and 3 is the last one of both.
test.each([
  [0, 1],
  [1, 2],
  [2, 3],
])('a payment from partition %i that never reached partition %i is found', async (from, to) => {
  world = await FundedPartitions.start();
  const names = [...'adcb'];
  for (const [i, payer] of names.entries())
    for (const payee of names.slice(i + 1)) await world.submit(pay(payer + payee, payer, payee));
  await world.untilIdle();
  const tables = tablesOf(from);
  const [payer, inTransit] = [names[from]!, `in-transit:${from}:${to}:USD`].map((name) =>
    tables.accounts.findText(name),
  );
  new Posting(tables).post(payer!, inTransit!, Uint32Array.of(700, 0, 0, 0));
  expect(await differences()).toMatchObject([{ cause: 'in_transit_unbalanced', partitions: [from, to] }]);
});
