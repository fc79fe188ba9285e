/** A cross-partition transaction that was decided under rules version 3 gets the same results under later rules. */
import { uuidForPartition } from '../../src/client';
import { type OutcomeRow } from '../../src/ledger/records/outcome-row';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { createLedger, linked, openAccount, transfer } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from './in-memory-partitions';

let partitions: InMemoryPartitions;

const pay = (id: string, from: string, to: string, amount: string) => transfer({ id, from, to, amount, ledger: '' });

/** Of four partitions, a and e are in 0, d is in 1, c is in 2, and b is in 3. Each starts with 100.00. */
beforeEach(async () => {
  partitions = new InMemoryPartitions(4, 3);
  await partitions.submit(createLedger('USD'));
  await partitions.submit(
    openAccount('bank', { min: 'none' }),
    openAccount('c', { max: '150' }),
    ...[...'abde'].map((name) => openAccount(name)),
  );
  await partitions.submit(...[...'abcde'].map((to) => pay(`fund ${to}`, 'bank', to, '100')));
});

afterEach(() => partitions.finish());

const LINKED = 'linked_transfer_failed';

describe.each([
  ['whose second payer lacked the funds', ['a d 1', 'b c 101'], [LINKED, 'insufficient_funds']],
  ['whose first payer lacked the funds', ['a d 101', 'b c 1'], ['insufficient_funds', LINKED]],
  ['whose third payer lacked the funds', ['a d 1', 'b c 1', 'e d 101'], [LINKED, LINKED, 'insufficient_funds']],
  ['whose only payer lacked the funds', ['a d 1', 'a b 101'], [LINKED, 'insufficient_funds']],
  ['that its last payee refused', ['a d 1', 'b c 51'], [LINKED, 'exceeds_max_balance']],
  ['of one payer that its first payee refused', ['a c 51', 'a d 1'], ['exceeds_max_balance', LINKED]],
  ['of one payer that its last payee refused', ['a d 1', 'a c 51'], [LINKED, 'exceeds_max_balance']],
  ['of several payers that succeeded', ['a d 1', 'b c 1'], ['ok', 'ok']],
  ['of one payer that succeeded', ['a d 1', 'a b 1'], ['ok', 'ok']],
  ['that succeeded and whose first payee has a maximum', ['a c 1', 'a d 1'], ['ok', 'ok']],
  ['that succeeded and whose payee also pays', ['a e 1', 'e d 1'], ['ok', 'ok']],
])('a transaction %s', (_, legs, results) => {
  const transfers = legs.map((leg, i) => pay(`leg ${i}`, ...(leg.split(' ') as [string, string, string])));

  // The ids have different home partitions, which decides whether the retry needs a claim.
  test.each([0, 1, 2, 3])('gets the same results after the upgrade, with an id from partition %i', async (home) => {
    const id = uuidForPartition(home);
    const submit = () => partitions.results(...linked(id, ...transfers));
    expect(await submit()).toEqual(results);
    await partitions.submit(...[...'abe'].map((to) => pay(`top up ${to}`, 'bank', to, '100')));
    await partitions.submit(pay('make room', 'c', 'bank', '100'));
    const beforeUpgrade = await submit();
    expect(beforeUpgrade.map((result) => result.replace(' again', ''))).toEqual(results);
    for (const group of partitions.groups) group.switchRules(RULES_VERSIONS.length);
    expect(await submit()).toEqual(beforeUpgrade);
    expect(await submit()).toEqual(beforeUpgrade);
  });
});

test('a refusal that only a payer has stored keeps one offset and time, once the deciding partition knows it', async () => {
  const submit = () => partitions.submit(...linked('order', pay('one', 'a', 'd', '1'), pay('two', 'b', 'c', '101')));
  await submit();
  for (const group of partitions.groups) group.switchRules(RULES_VERSIONS.length);
  const [first, second] = [await submit(), await submit()];
  const { result, offset, timestamp } = first[1] as OutcomeRow;
  expect(second[1]).toMatchObject({ result, offset, timestamp });
});
