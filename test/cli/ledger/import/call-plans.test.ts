/** Which rows of an import share a call. partition-order.test.ts checks random plans against a real ledger. */
import { type ImportRow, type NamedTransfer } from '../../../../src/books/import-files/import-row';
import { PartitionOrder } from '../../../../src/cli/ledger/import/partition-order';
import { type LedgerClient, LedgerError } from '../../../../src/client';
import { COORDINATOR_VERSION } from '../../../../src/ledger/commands/versions';

type Row = Partial<NamedTransfer> | Partial<NamedTransfer>[];

const pay = (debitAccount: string, creditAccount: string, amount = '1') => ({ debitAccount, creditAccount, amount });
const force = (from: string, to: string) => ({ ...pay(from, to, '5'), force: true });
const post = (pendingId: string) => ({ kind: 'post', pendingId }) as const;
const times = (count: number, row: Row): Row[] => Array(count).fill(row);
const failure = (code: string) => Object.assign(Object.create(LedgerError.prototype) as Error, { code, reason: code });
const serverWith = (...versions: number[]) => ({
  status: { groups: versions.map((rulesVersion) => ({ rulesVersion })) },
});
const UNKNOWN = { reverses: 'elsewhere' };

/** "low" can pay 2 and "full" can receive 2. "capped" has a spending limit, and "secret" may not be read. */
function importer(isHistory = false) {
  const available: Record<string, string> = { low: '2' };
  const client = {
    status: jest.fn(async (): Promise<object[]> => [serverWith(COORDINATOR_VERSION, 1)]),
    describeStream: jest.fn(async () => ({ partitions: [0, 1] })),
    getTransfer: jest.fn(),
    dryRun: jest.fn().mockRejectedValue(failure('PERMISSION_DENIED')),
    account: async (name: string) => {
      if (name === 'secret') throw failure('PERMISSION_DENIED');
      return { account: { full: { maxBalance: '5' }, capped: { spendingLimits: [{}] } }[name] ?? {} };
    },
    balances: jest.fn(async (names: string[]) => ({
      balances: names.map((name) => ({ available: available[name], posted: '2.0', creditsPending: '1.0' })),
    })),
  };
  const order = new PartitionOrder(client as unknown as LedgerClient, isHistory);
  /** Returns the row numbers of each call, with a star if the call needs the coordinator. */
  const plan = async (rows: Row[], afterCall?: (calls: number) => unknown) => {
    const units = rows.map((legs, line) => ({
      transaction: Array.isArray(legs) ? `t${line}` : '',
      rows: [legs]
        .flat()
        .map((leg, at) => ({ line, transfer: { id: `${line}${'+'.repeat(at)}`, ...leg } }) as ImportRow),
    }));
    const calls: string[] = [];
    for await (const call of order.callsOf(units)) {
      calls.push(call.units.map((unit) => unit.rows[0]!.line).join() + (call.needsCoordinator ? '*' : ''));
      afterCall?.(calls.length);
    }
    return calls.join(' ');
  };
  return { client, available, plan };
}

const sizesOf = (plan: string) => plan.split(' ').map((call) => call.split(',').length);

test.each<[string, Row[], string]>([
  ['a single row', [pay('a', 'b')], '0'],
  ['rows that fill a payer exactly', times(3, pay('low', 'a')), '0,1 2'],
  ['rows that fill a payee exactly', times(3, pay('a', 'full')), '0,1 2'],
  ['rows that exceed the room by one unit', [pay('low', 'a'), pay('low', 'b', '1.1')], '0 1'],
  ['amounts that may be rounded up', [pay('low', 'a', '0.95'), pay('low', 'b')], '0 1'],
  ['such amounts without a limit', times(2, pay('a', 'b', '0.95')), '0,1'],
  ['a payment that needs an earlier deposit', [pay('a', 'low'), pay('low', 'b', '3')], '0 1'],
  ['a deposit after a payment that must fail', [pay('low', 'b', '3'), pay('a', 'low')], '0 1'],
  ['a payer with a spending limit', times(2, pay('capped', 'a')), '0 1'],
  ['a payee with a spending limit', times(2, pay('a', 'capped', '0.95')), '0,1'],
  ['an account that may not be read', times(2, pay('a', 'secret')), '0 1'],
  ['an independent row after a waiting one', [...times(2, pay('capped', 'a')), pay('b', 'c')], '0,2 1'],
  ['the account of a waiting row', [pay('capped', 'a'), pay('capped', 'low'), pay('low', 'b', '3')], '0 1 2'],
  ['the id of a waiting row', [...times(2, pay('capped', 'a')), { ...pay('b', 'c'), id: '1' }], '0 1 2'],
  ['the id of a second leg', [[pay('a', 'b'), pay('a', 'c')], { ...pay('d', 'e'), id: '0+' }], '0 1'],
  ['the account of a second leg', [[pay('a', 'b'), pay('low', 'c', '2')], pay('low', 'd')], '0 1'],
  ['two posts of one hold', [post('x'), post('x'), post('y')], '0,2 1'],
  ['posts between payments', [pay('a', 'b'), post('x'), post('y'), pay('c', 'd')], '0 1,2 3'],
  ['a transaction of a payment and a post', [pay('a', 'b'), [pay('c', 'd'), post('x')], pay('e', 'f')], '0 1 2'],
  ['a forced post', [post('x'), { ...post('y'), force: true }], '0 1'],
  ['an adjustment', [post('x'), { kind: 'adjust', pendingId: 'y', amount: '1' }], '0 1'],
  ['rows with unknown accounts', [UNKNOWN, { reverses: 'other' }, pay('a', 'b')], '0 1 2'],
  ['a reversal, which the payee pays', [pay('a', 'low', '2'), { reverses: '0' }, pay('low', 'b')], '0 1 2'],
  ['a reversal of other accounts', [pay('a', 'b'), { reverses: '0' }, pay('c', 'd')], '0,2 1'],
  [
    'a reversal of an id that two rows have',
    [pay('a', 'b'), { ...pay('c', 'd'), id: '0' }, { reverses: '0' }, pay('e', 'f')],
    '0 1 2 3',
  ],
  ['a forced post of what is left', [pay('a', 'b'), { ...post('0'), force: true }, pay('c', 'd')], '0 1 2'],
  ['a reversal of a post', [{ ...post('x'), ...pay('a', 'b') }, { reverses: '0' }, pay('c', 'd')], '0 1 2'],
  ['forced rows', times(2, force('low', 'full')), '0,1'],
  ['forced rows around a plain one', [force('low', 'a'), pay('low', 'a'), force('low', 'a')], '0 1 2'],
  ['forced rows that take what is left', times(2, { ...force('low', 'a'), balancing: true }), '0 1'],
])('the calls for %s', async (_, rows, calls) => {
  expect(await importer().plan(rows)).toBe(calls);
});

test.each<[string, Row[], string, string]>([
  ['one payer', [pay('a', 'b'), pay('a', 'c')], '0,1', '0,1'],
  ['two payers, and an unrelated row', [pay('a', 'b'), pay('c', 'b'), pay('d', 'e')], '0,1,2*', '0 1,2'],
  ['a payer that has just been paid', [pay('a', 'b'), pay('c', 'a'), pay('a', 'b')], '0,1,2*', '0 1 2'],
  ['two payers without room', [pay('a', 'full', '2'), pay('c', 'full'), pay('d', 'e')], '0 1,2', '0 1,2'],
  ['a forced row between plain ones', [pay('a', 'b'), force('a', 'b'), pay('a', 'b')], '0 1 2', '0 1 2'],
  ['two transactions of one payer', times(2, [pay('a', 'b')]), '0,1*', '0 1'],
  ['a forced transaction', [pay('a', 'b'), [force('a', 'b')]], '0 1', '0 1'],
  ['posts of unknown holds', [post('x'), post('y')], '0 1', '0 1'],
])('the calls for a history with %s, with and without a coordinator', async (_, rows, calls, olderCalls) => {
  const older = importer(true);
  older.client.status.mockResolvedValue([serverWith(COORDINATOR_VERSION - 1, 1)]);
  expect([await importer(true).plan(rows), await older.plan(rows)]).toEqual([calls, olderCalls]);
});

test.each<[string, Row[], number, string]>([
  ['an earlier call', [pay('a', 'b'), [pay('c', 'd'), pay('low', 'b')], post('x')], 1, '0,1 2 3 4'],
  ['a row with unknown accounts', [UNKNOWN], 1, '0 1 2'],
  ['an amount that is rounded up', [pay('low', 'a', '0.05'), post('x')], 1, '0 1 2 3'],
])('the room that %s has taken is not used again', async (_, rows, call, expected) => {
  const { plan, available } = importer();
  const spend = (calls: number) => calls === call && (available['low'] = '1');
  expect(await plan([...rows, ...times(2, pay('low', 'a'))], spend)).toBe(expected);
});

test('a balance is read again only if it may have changed, and rows wait for it', async () => {
  const { plan, client } = importer();
  expect(await plan([...times(4, pay('a', 'full')), post('x'), ...times(2, pay('a', 'b'))])).toBe('0,1 2,3 4 5,6');
  expect(client.balances.mock.calls).toEqual([[['a', 'full', 'b']], [['full']]]);
});

test('what is left after an amount that may be rounded up is not computed', async () => {
  const { plan, available } = importer();
  const rows = [
    pay('low', 'a', '0.05'),
    post('x'),
    pay('low', 'a', '0.05'),
    post('y'),
    pay('low', 'a'),
    pay('low', 'a', '0.9'),
  ];
  expect(await plan(rows, () => (available['low'] = '1.8'))).toBe('0 1 2 3 4 5');
});

test('a later part of the file does not rely on old balances', async () => {
  const { plan, client, available } = importer(true);
  client.status.mockResolvedValue([]);
  const rows = times(2, pay('low', 'a', '0.5'));
  expect(await plan(rows)).toBe('0,1');
  available['low'] = '0.5';
  expect(await plan(rows)).toBe('0 1');
});

test('the order is left to the ledger only if it is known to have one partition', async () => {
  const planWith = (status: object[] | Error, partitions: number[] | Error = [0, 1]) => {
    const { plan, client } = importer();
    client.status.mockImplementation(async () => (Array.isArray(status) ? status : Promise.reject(status)));
    client.describeStream.mockImplementation(async () =>
      Array.isArray(partitions) ? { partitions } : Promise.reject(partitions),
    );
    return plan(times(2, pay('capped', 'a')));
  };
  expect([await planWith([serverWith(1)]), await planWith([serverWith(1, 1)], [0])]).toEqual(['0,1', '0,1']);
  for (const status of [[serverWith(1), {}], [serverWith(1), serverWith(1, 1)], failure('UNAVAILABLE')])
    expect(await planWith(status)).toBe('0 1');
  expect(await planWith([{}], failure('PERMISSION_DENIED'))).toBe('0 1');
  await expect(planWith(failure('INTERNAL'))).rejects.toMatchObject({ code: 'INTERNAL' });
  await expect(planWith([{}], failure('UNAVAILABLE'))).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});

test('after eight calls, rows that an earlier import has sent stop waiting, but new rows do not', async () => {
  const { plan, client } = importer();
  const rows = times(12, pay('capped', 'a'));
  expect(await plan(rows)).toMatch(/ 7 8 9 10 11$/);
  client.dryRun.mockResolvedValue({
    transfers: [true, false, true, false].map((replayed) => ({ result: 'ok', replayed })),
  });
  expect(await plan(rows)).toMatch(/ 7 8,9,10 11$/);
  client.dryRun.mockRejectedValue(Object.assign(failure('FAILED_PRECONDITION'), { reason: 'LEDGER_PARTITIONED' }));
  expect(await plan(rows)).toMatch(/ 7 8 9 10 11$/);
  client.dryRun.mockRejectedValue(new Error('unexpected'));
  await expect(plan(rows)).rejects.toThrow('unexpected');
});

test('a row overtakes at most 32 waiting rows for each row of its call', async () => {
  for (const waiting of [64, 65]) {
    const plan = await importer().plan([post('a'), ...times(waiting + 1, post('b')), post('c')]);
    expect(sizesOf(plan)[0]).toBe(waiting === 64 ? 3 : 2);
  }
});

test.each<[string, Row[], number[]]>([
  ['a second payer at the start', [pay('c', 'b'), ...times(500, pay('a', 'b'))], [500, 1]],
  ['a second payer at the end', [...times(500, pay('a', 'b')), pay('c', 'b')], [500, 1]],
  ['a transaction at the start', [[pay('c', 'd')], ...times(500, pay('a', 'b'))], [500, 1]],
  ['one payer', times(501, pay('a', 'b')), [501]],
])('only a call for the coordinator is limited to one round: %s', async (_, rows, sizes) => {
  expect(sizesOf(await importer(true).plan(rows))).toEqual(sizes);
});

const STORED: Record<string, object> = {
  paid: { ...pay('a', 'low'), result: 'ok', amountMoved: '1' },
  held: { ...pay('low', 'a'), result: 'ok', amountMoved: '1', hold: {} },
  refused: { ...pay('a', 'low'), result: 'exceeds_credits', amountMoved: '0' },
};

test.each<[Row, boolean, string]>([
  [{ reverses: 'paid' }, false, '0 1,2,3 4'],
  [{ reverses: 'held' }, false, '0 1 2,3,4'],
  [{ reverses: 'refused' }, false, '0 1 2,3,4'],
  [{ kind: 'adjust', pendingId: 'held', amount: '1' }, false, '0 1,2,3 4'],
  [{ kind: 'adjust', pendingId: 'held' }, false, '0 1,2,3,4'],
  [{ reverses: 'absent', debitAccount: 'a', amount: '1' }, false, '0 1 2,3,4'],
  [{ reverses: 'absent', creditAccount: 'a', amount: '1' }, false, '0 1 2,3,4'],
  [post('held'), true, '0 1,2 3,4'],
])('%j takes its accounts from the stored transfer (a history: %s)', async (row, isHistory, calls) => {
  const { plan, client } = importer(isHistory);
  client.getTransfer.mockImplementation(async (id: string) => STORED[id]);
  expect(await plan([UNKNOWN, row, pay('c', 'd'), ...times(2, pay('low', 'b'))])).toBe(calls);
});

test('the old room of an account is not used if its balance may no longer be read', async () => {
  const { plan, client } = importer();
  const deny = () => client.balances.mockRejectedValue(failure('PERMISSION_DENIED'));
  expect(await plan([pay('low', 'a'), post('x'), ...times(3, pay('low', 'a', '0.5'))], deny)).toBe('0 1 2 3 4');
});
