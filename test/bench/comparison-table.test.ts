import { tableText } from '../../bench/comparison/table';

const rates = (...values: number[]) => values.map((perSecond) => ({ perSecond }));
const row = { nodes: 3, load: 'writes', peer: 'NATS', embedded: undefined };

test('the table has the median of each side, their ratio, and the range of the rounds', () => {
  const text = tableText([{ ...row, ours: rates(3_000, 1_000, 2_000), theirs: rates(500, 5_000, 1_000) }]);
  expect(text.split('\n')).toEqual([
    '| 3 nodes | ledger-node | peer | ratio (range of the rounds) |',
    '| --- | ---: | ---: | ---: |',
    '| writes | 2,000/s | NATS: 1,000/s | **2.00** (0.20–6.00) |',
  ]);
});

test('a ratio is not rounded up, and the embedded Postgres is compared with our own rate', () => {
  const lines = tableText([
    { ...row, ours: rates(1_999), theirs: rates(1_000), embedded: rates(1_800) },
    { ...row, ours: rates(10), theirs: rates(10) },
  ]).split('\n');
  expect(lines.slice(2)).toEqual([
    '| writes | 1,999/s | NATS: 1,000/s | **1.99** (1.99–1.99) | 0.90 |',
    '| writes | 10/s | NATS: 10/s | **1.00** (1.00–1.00) |  |',
  ]);
});
