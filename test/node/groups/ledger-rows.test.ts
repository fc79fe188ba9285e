import { type LedgerClient, partitionOfKey } from '../../../src/client';
import { PACKED_ROW_BYTES, writePackedRow } from '../../../src/ledger/codecs/packed-rows';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { Rules } from '../../../src/ledger/rules-versions';
import { NodesInProcess } from '../node-in-process';
import { portOf } from './streams';
import { eventually } from '../../support/until';

const NAMES = ['payer', 'payee'].flatMap((kind) =>
  [0, 1].map((partition) => {
    const names = Array.from({ length: 40 }, (_, i) => `${kind}-${i}`);
    return names.find((name) => partitionOfKey(name, 2) === partition) as string;
  }),
);

interface Row {
  readonly n: number;
  readonly from: bigint;
  readonly to: bigint;
}

function packed(rows: readonly Row[]): Buffer {
  const bytes = Buffer.alloc(rows.length * PACKED_ROW_BYTES);
  rows.forEach(({ n, from, to }, i) => {
    const [debitHandle, creditHandle] = [Number(from), Number(to)];
    const rest = { amount: 5n, userData: 0n, code: 0, flags: 0 };
    writePackedRow(bytes, i * PACKED_ROW_BYTES, { id: Buffer.alloc(16, n), debitHandle, creditHandle, ...rest });
  });
  return bytes;
}

test('packed rows go to the partitions of their accounts, and are answered in their order', async () => {
  const nodes = new NodesInProcess({ partitions: '2' });
  try {
    await nodes.start('a', new Rules());
    await eventually('the partitions', () => portOf(nodes.node('a')).cluster.readiness().ready);
    const client: LedgerClient<'return'> = await nodes.client('a');
    const accounts = NAMES.map((name, i) => ({ name, ledger: 'USD', ...(i < 2 && { minBalance: null }) }));
    const [a, b, shopA, shopB] = (await client.openAccounts(accounts)).map(({ handle }) => handle) as [
      ...[bigint, bigint, bigint, bigint],
    ];
    const rows = [
      { n: 1, from: a, to: shopA },
      { n: 2, from: b, to: shopA },
      { n: 3, from: b, to: shopB },
      { n: 4, from: b, to: b + 99n },
      { n: 5, from: a, to: shopB },
    ];
    const first = await client.submitRows(packed(rows));
    const unknown = { row: 3, result: ResultCode.CREDIT_ACCOUNT_NOT_FOUND };
    expect(first).toMatchObject({ count: 5, refused: [unknown], repeats: [] });
    // Only the row that reuses the other payer's id is refused. The other rows are still applied.
    const taken = { row: 5, result: ResultCode.EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT };
    const again = await client.submitRows(packed([...rows, { n: 1, from: b, to: shopA }]));
    expect(again.repeats.map(({ row }) => row)).toEqual([0, 1, 2, 4]);
    expect(again.refused).toMatchObject([unknown, taken]);
    const balances = await Promise.all(NAMES.map((name) => client.balance(name)));
    expect(balances.map(({ posted }) => posted)).toEqual(['-0.10', '-0.10', '0.10', '0.10']);
    await client.close();
  } finally {
    await nodes.close();
  }
}, 300_000);
