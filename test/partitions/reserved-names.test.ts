/** No request may open, pay or change an account whose name is reserved for the money between partitions. */
import { type Command, type TransferCommand } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { chunkOf } from '../../src/partitions/requests';
import {
  createLedger,
  decodeRows,
  linked,
  openAccount,
  pending,
  post,
  reversal,
  update,
} from '../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../ledger/money-flows/flow-drawer';
import { FundedPartitions, pay } from './funded-partitions';
import { nameOf } from './in-memory-partitions';
import { Deadline } from '../../src/platform/deadline';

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

describe('the rules themselves', () => {
  /** Writes to a partition's log, past the checks of the node that routes a request. */
  async function write(partition: number, kind: 'records' | 'request', commands: Command[]): Promise<string[]> {
    const request = { type: 1, kind, subject: '', count: commands.length, chunk: chunkOf(commands) } as const;
    const { outcomes } = await partitions.ledger
      .partition(partition)
      .submit(request, new Deadline(performance, 20_000));
    return decodeRows(outcomes).map(nameOf);
  }

  test.each(REQUESTS)('refuse %s with a reserved name, in a partition and in a round', async (_, commands) => {
    await start();
    for (const [partition, kind] of [
      [1, 'records'],
      [0, 'request'],
    ] as const)
      expect(await write(partition, kind, commands)).not.toContain('ok');
    await partitions.untilIdle();
    expect(partitions.groups.map(({ reader }) => reader.account(RESERVED))).toEqual(new Array(4).fill(undefined));
  });

  test('refuse to open a reserved name for the payee of a three-step transfer', async () => {
    await start();
    await partitions.submit(openAccount('m', { ledger: 'SEK' }));
    const transfer = pay('x', 'm', RESERVED, '1', 'SEK') as TransferCommand;
    expect(
      await write(0, 'records', [{ kind: 'start_crossing', transfer, from: 0, to: 1, isThreeStep: true }]),
    ).not.toContain('ok');
    expect(partitions.groups[1]!.reader.account(RESERVED)).toBeUndefined();
  });

  test('allow any name with one partition', async () => {
    partitions = new FundedPartitions(1);
    await partitions.submit(createLedger('SEK', { autoOpen: true, min: undefined }));
    expect(
      await partitions.results(forcedPost('l', RESERVED), openAccount('in-transit:goods', { ledger: 'SEK' })),
    ).toEqual(['ok', 'ok']);
  });

  test('pay correctly beside accounts that took reserved names under rules version 6', async () => {
    await start(6);
    expect(await write(1, 'records', [forcedPost('l', RESERVED), forcedPost('l', `${RESERVED}:2`, 'y')])).toEqual([
      'ok',
      'ok',
    ]);
    for (const group of partitions.groups) group.switchRules(RULES_VERSIONS.length);
    const inRound = (id: string, from: string, to: string) => linked(`order ${id}`, pay(id, from, to, '10'));
    for (const commands of [[pay('p1', 'd', 'c')], [pay('p2', 'c', 'd', '3')], inRound('r1', 'd', 'c')])
      expect(await partitions.results(...commands)).toEqual(['ok']);
    const delivery = partitions.holdBack(1, 'apply_round');
    const paid = partitions.results(...inRound('r2', 'c', 'h'));
    await delivery.arrived;
    const names = ['d', 'h', 'c', RESERVED, `${RESERVED}:3`, 'in-transit:2:1:USD'];
    const expected = ['9200/0/0', '11000/0/0', '9800/0/0', '100/0/0', '-200/0/0', '200/0/0'];
    expect(await partitions.balances(...names)).toEqual(expected);
    delivery.release();
    expect([await paid, await partitions.balances(...names)]).toEqual([['ok'], expected]);
    // The money in such an account can still be taken back.
    expect(await partitions.results(reversal({ id: 'back', to: 'x' }))).toEqual(['ok']);
  });
});
