/** Checks the tables of docs/fields.md against the protos, and tries every cell of the table of transfers. */
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { publishedPackage } from '../../src/proto/load';
import { Shop } from '../partitions/shop';
import { tablesUnder } from './documents';

const PAGE = 'docs/fields.md';
const REFUSED = '–';
const HOUR_MS = 3_600_000;

const namesIn = (cell = ''): string[] => [...cell.matchAll(/`(\w+)`/g)].map(([, name]) => name!);
const tableUnder = (heading: string): string[][] => tablesUnder(heading, PAGE)[0]!;
const fieldsIn = (rows: string[][]): string[] => rows.flatMap(([names]) => namesIn(names)).sort();

function fieldsOf(message: string): string[] {
  const { type } = publishedPackage()[`ledger.v1.${message}`] as { type: { field: { name: string }[] } };
  return type.field.map(({ name }) => name).sort();
}

test('every field of a transfer has a meaning', () => {
  const [byKind, meanings] = tablesUnder('Transfers', PAGE);
  expect(fieldsIn(meanings!)).toEqual(fieldsIn(byKind!));
  const rows = [...byKind!, ...tableUnder('Fields of every kind'), ...tableUnder('Fields of gRPC only')];
  expect(fieldsIn(rows)).toEqual(fieldsOf('Transfer'));
});

test.each([
  ['Requests that make a transaction', 1, 'SendRequest'],
  ['Requests that make a transaction', 2, 'FollowUpRequest'],
  ['Requests that make a transaction', 3, 'SettleRequest'],
  ['Sources and destinations', 1, 'SendSource'],
  ['Sources and destinations', 2, 'SendDestination'],
  ['Accounts', 1, 'AccountSpec'],
  ['Accounts', 2, 'AccountUpdate'],
])('under "%s", column %i has the fields of %s', (heading, column, message) => {
  expect(fieldsIn(tableUnder(heading).filter((row) => row[column] !== REFUSED))).toEqual(fieldsOf(message));
});

describe('the table of transfers', () => {
  const [kinds, ...rows] = tableUnder('Transfers');
  const cellsOf = (column: number) =>
    rows.flatMap((row) => namesIn(row[0]).map((field) => ({ field, rule: row[column]! })));
  let shop: Shop;
  let attempts = 0;

  beforeAll(async () => {
    shop = await Shop.open(1);
    await shop.openAccounts(['a', 'b'], { no_min_balance: true });
  });
  afterAll(() => shop.finish());

  /** Sends a transfer of this column's kind with a valid value for each field, after a new hold and a new payment. */
  async function resultWith(column: number, fields: readonly string[]): Promise<string> {
    const [hold, payment] = [`hold ${++attempts}`, `payment ${attempts}`];
    const forth = { debit_account: 'a', credit_account: 'b', amount: '9' };
    const earlier = [
      { ...forth, id: hold, kind: TransferKind.PENDING },
      { id: payment, debit_account: 'b', credit_account: 'a', amount: '9' },
    ];
    expect(await shop.pay(earlier)).toBe('ok');
    const values: Record<string, unknown> = {
      ...forth,
      amount: '4',
      pending_id: hold,
      reverses: payment,
      timeout_ms: HOUR_MS,
      balancing: true,
      keep_rest: true,
      whole_transaction: true,
      ledger: 'L',
      labels: [{ key: 'order', value: '1' }],
      conditions: [{ account: 'mint', posted_gte: '0' }],
      effective_time: Date.UTC(2020, 0) * 1000,
      imported_time: Date.UTC(2020, 0) * 1000,
      force: true,
      return_balances: true,
      code: 7,
      user_data: 7,
      metadata: Buffer.from('note'),
      id: `attempt ${attempts}`,
    };
    expect(Object.keys(values)).toEqual(expect.arrayContaining([...fields]));
    const kind = TransferKind[namesIn(kinds![column])[0]!.toUpperCase() as keyof typeof TransferKind];
    return shop.pay([{ kind, ...Object.fromEntries(fields.map((field) => [field, values[field]])) }]);
  }

  test.each(['payment', 'hold', 'capture', 'void', 'adjustment', 'refund'].map((name, at) => [name, at + 1] as const))(
    'is right about a %s',
    async (name, column) => {
      const cells = cellsOf(column);
      const required = cells.filter(({ rule }) => rule === 'required').map(({ field }) => field);
      // An adjustment needs one of its two optional fields.
      const base = name === 'adjustment' ? [...required, 'amount'] : required;
      const isAccepted = async (fields: string[]) => (await resultWith(column, fields)) === 'ok';
      expect(await resultWith(column, [...base, ...fieldsIn(tableUnder('Fields of every kind'))])).toBe('ok');

      for (const { field, rule } of cells) {
        // This field is what makes a payment a refund.
        if (name === 'payment' && field === 'reverses') continue;
        const others = base.filter((other) => other !== field);
        const alone = await isAccepted([...others, field]);
        if (rule === 'required') expect([field, alone, await isAccepted(others)]).toEqual([field, true, false]);
        else expect([field, alone]).toEqual([field, rule === 'optional']);
        if (rule.startsWith('with ')) expect(await resultWith(column, [...base, field, ...namesIn(rule)])).toBe('ok');
      }
    },
  );
});
