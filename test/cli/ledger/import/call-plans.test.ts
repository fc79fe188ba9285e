/** Which rows of an import share a call. partition-order.test.ts checks random files against real partitions. */
import { type ImportRow, type NamedTransfer } from '../../../../src/books/import-files/import-row';
import { PartitionOrder } from '../../../../src/cli/ledger/import/row-sender';
import { type LedgerClient, LedgerError } from '../../../../src/client';
import { SINGLE_PARTITION } from '../../../../src/placement/account-placement';

type Row = Partial<NamedTransfer> | Partial<NamedTransfer>[];

const pay = (debitAccount: string, creditAccount: string) => ({ debitAccount, creditAccount, amount: '1' });
const post = (pendingId: string) => ({ kind: 'post', pendingId }) as const;
const times = (count: number, row: Row): Row[] => Array(count).fill(row);
const failure = (code: string) => Object.assign(Object.create(LedgerError.prototype) as Error, { code, reason: code });
const serverWith = (groups: number) => ({ status: { groups: Array(groups).fill({}) } });

/** Of four partitions, a and e are in 0, d and h in 1, c and g in 2, b and f in 3. */
function importer(placement = { partitions: 4, hasKeys: false }) {
  const client = {
    layout: { placement },
    status: jest.fn(async (): Promise<object[]> => [serverWith(2)]),
    getTransfer: jest.fn(async (id: string) => ({ id, transaction: id.startsWith('leg') ? 'order' : '' })),
    describeStream: jest.fn(async () => ({ partitions: [0, 1] })),
  };
  /** Returns the row numbers of each call. A coordinated row has a star, and a call that must be one message brackets. */
  const plan = async (rows: Row[]) => {
    const units = rows.map((legs, line) => ({
      transaction: Array.isArray(legs) ? `t${line}` : '',
      rows: [legs]
        .flat()
        .map((leg, at) => ({ line, transfer: { id: `${line}${'+'.repeat(at)}`, ...leg } }) as ImportRow),
    }));
    const calls = await new PartitionOrder(client as unknown as LedgerClient<'return'>).callsOf(units);
    const texts = calls.map((call) => {
      const text = call.units.map((unit) => `${unit.rows[0]!.line}${call.coordinated.has(unit) ? '*' : ''}`).join();
      return call.isOrdered ? `[${text}]` : text;
    });
    return texts.join(' ');
  };
  return { client, plan };
}

test.each<[string, Row[], string]>([
  ['a single row', [pay('a', 'b')], '0'],
  ['rows without a common account', [pay('a', 'b'), pay('c', 'd'), pay('e', 'f')], '0,1,2'],
  ['local rows of one account', [pay('a', 'e'), pay('e', 'a'), pay('c', 'd')], '[0,1,2]'],
  ['one payer', [pay('a', 'b'), pay('a', 'c'), pay('a', 'e')], '[0*,1*,2]'],
  ['a local row after a crossing one', [pay('a', 'b'), pay('b', 'f')], '[0*,1]'],
  ['a crossing row after a local one', [pay('a', 'e'), pay('b', 'e')], '[0,1*]'],
  ['one payee, and an unrelated row', [pay('a', 'b'), pay('d', 'e'), pay('c', 'b')], '[0*,1,2*]'],
  ['two spellings of a name', [pay('a', 'b'), pay(' a ', 'c')], '[0*,1*]'],
  ['one id in two partitions', [pay('a', 'e'), { ...pay('b', 'f'), id: '0' }], '[0,1*]'],
  ['the id of a second leg', [[pay('a', 'e'), pay('e', 'a')], { ...pay('d', 'h'), id: '0+' }], '[0,1*]'],
  ['the account of a second leg', [[pay('a', 'e'), pay('c', 'g')], pay('g', 'c')], '[0*,1]'],
  ['a post after other rows', [pay('a', 'b'), pay('c', 'g'), post('x')], '[0*,1,2]'],
  ['rows after a reversal', [{ reverses: 'x' }, pay('c', 'g'), pay('a', 'b')], '[0,1,2*]'],
  ['posts of unrelated holds', [post('x'), post('leg 1'), post('y')], '[0,1,2]'],
  ['posts of one stored transaction', [post('leg 1'), post('x'), post('leg 2')], '[0,1] 2'],
  ['posts of a transaction of the file', [[pay('a', 'e'), pay('b', 'f')], post('0'), post('0+')], '[0*,1] 2'],
  ['posts of single rows of the file', [pay('a', 'e'), pay('b', 'f'), post('0'), post('1')], '[0,1,2,3]'],
  ['a void after a post', [post('leg 1'), { kind: 'void', pendingId: 'leg 2' }], '[0,1]'],
])('the calls for %s', async (_, rows, calls) => {
  expect(await importer().plan(rows)).toBe(calls);
});

test('a placement key makes rows local, and without a known placement any row may cross', async () => {
  const rows = [pay('{k}a', '{k}b'), pay('{k}a', '{k}c')];
  expect(await importer({ partitions: 4, hasKeys: true }).plan(rows)).toBe('[0,1]');
  expect(await importer(SINGLE_PARTITION).plan(rows)).toBe('[0*,1*]');
});

test.each<[string, Row[], number[]]>([
  ['a crossing row at the start', [pay('b', 'a'), ...times(500, pay('a', 'e'))], [500, 1]],
  ['a crossing row at the end', [...times(600, pay('a', 'e')), pay('b', 'a')], [600, 1]],
  ['a transaction', [[pay('c', 'g')], ...times(500, pay('a', 'e'))], [500, 1]],
  ['posts', times(501, post('x')), [500, 1]],
  ['local rows', times(501, pay('a', 'e')), [501]],
])('only a call for the coordinator is limited to one round: %s', async (_, rows, sizes) => {
  expect((await importer().plan(rows)).split(' ').map((call) => call.split(',').length)).toEqual(sizes);
});

test('the order is left to the ledger only if it is known to have one partition', async () => {
  const planWith = (status: object[] | Error, partitions: number[] | Error = [0, 1]) => {
    const { plan, client } = importer(SINGLE_PARTITION);
    client.status.mockImplementation(async () => (Array.isArray(status) ? status : Promise.reject(status)));
    client.describeStream.mockImplementation(async () =>
      Array.isArray(partitions) ? { partitions } : Promise.reject(partitions),
    );
    return plan(times(2, pay('b', 'a')));
  };
  expect([await planWith([serverWith(1)]), await planWith([serverWith(2)], [0])]).toEqual(['0,1', '0,1']);
  for (const status of [[serverWith(1), {}], [serverWith(1), serverWith(2)], failure('UNAVAILABLE')])
    expect(await planWith(status)).toBe('[0*,1*]');
  expect(await planWith([{}], failure('PERMISSION_DENIED'))).toBe('[0*,1*]');
  await expect(planWith(failure('INTERNAL'))).rejects.toMatchObject({ code: 'INTERNAL' });
  await expect(planWith([{}], failure('UNAVAILABLE'))).rejects.toMatchObject({ code: 'UNAVAILABLE' });
});

test('a reported placement needs no status', async () => {
  const { plan, client } = importer();
  await plan(times(2, pay('a', 'b')));
  expect(client.status).not.toHaveBeenCalled();
});
