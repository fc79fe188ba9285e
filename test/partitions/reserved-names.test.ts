/** No request may open, pay or change an account whose name is reserved for the money between partitions. */
import { type Command } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { createLedger, linked, openAccount, pending, post, update } from '../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../ledger/money-flows/flow-drawer';
import { FundedPartitions, pay } from './funded-partitions';
import { nameOf } from './in-memory-partitions';

const RESERVED = 'in-transit:1:2:USD';

const forcedPost = (from: string, payee: string, id = 'x') =>
  ({ ...post({ id, to: 'no hold', from, payee, amount: '1', ledger: 'SEK' }), force: true }) as Command;
const send = (from: string, to: string) =>
  recordsOf({ ...sendOf(from, to, '1'), id: normaliseId('x')!, ledger: 'SEK' });

// The account "l" would be in partition 1, like the reserved name, and "m" in partition 0.
const REQUESTS = ['l', 'm'].flatMap((other): [string, Command[], string][] => [
  [`a payment from ${other}`, [pay('x', other, RESERVED, '1', 'SEK')], 'credit_account_invalid'],
  [`a payment to ${other}`, [pay('x', RESERVED, other, '1', 'SEK')], 'debit_account_invalid'],
  [
    `a hold of ${other}`,
    [pending({ id: 'x', from: other, to: RESERVED, amount: '1', ledger: 'SEK' })],
    'credit_account_invalid',
  ],
  [`a forced post from ${other}`, [forcedPost(other, RESERVED)], 'credit_account_invalid'],
  [`a forced post to ${other}`, [forcedPost(RESERVED, other)], 'debit_account_invalid'],
  [`a transaction of ${other}`, linked('order', forcedPost(other, RESERVED)), 'credit_account_invalid'],
  [`a send from ${other}`, send(other, RESERVED), 'credit_account_invalid'],
  [`a send to ${other}`, send(RESERVED, other), 'debit_account_invalid'],
]);
REQUESTS.push(
  ['an opening', [openAccount(RESERVED, { ledger: 'SEK' })], 'account_name_invalid'],
  ['an update', [update(RESERVED, { closed: true })], 'account_name_invalid'],
);

let partitions: FundedPartitions;

async function start(rules?: number): Promise<void> {
  partitions = await FundedPartitions.start(rules);
  await partitions.submit(createLedger('SEK', { autoOpen: true, min: undefined }));
}

afterEach(() => partitions.finish());

test.each(REQUESTS)('%s with a reserved name is refused, also in a dry run', async (_, commands, refusal) => {
  await start();
  expect(partitions.ledger.dryRun(commands, (outcomes) => nameOf(outcomes[0]!))).toBe(refusal);
  expect((await partitions.results(...commands))[0]).toBe(refusal);
  expect(await partitions.read((reader) => reader.account(RESERVED))).toBeUndefined();
});
