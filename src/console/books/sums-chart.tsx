/** Draws the change of each row of the sums. Amounts become numbers only for the lengths and the order of the bars. */
import { type Sums } from '../api/types';
import { formatAmount } from '../format/money';
import { formatCount } from '../format/text';
import { Chart } from '../ui/chart';
import { Amount } from '../ui/values';
import { rowTitle, type SumKey, type SumRow } from './sums-question';

const MAX_BARS = 12;

export function SumsChart({ sums, keys }: { sums: Sums; keys: readonly SumKey[] }) {
  const { ledger, rows } = sums;
  if (keys.some(({ name }) => name !== 'day')) return <Bars sums={sums} keys={keys} />;
  return (
    <Chart
      label="Change per day"
      shape="bars"
      times={rows.map(({ values: [day] }) => Date.parse(day!))}
      series={[{ name: 'Change', values: rows.map(({ change }) => change) }]}
      format={(value) => `${formatAmount(value)} ${ledger}`}
    />
  );
}

function Bars({ sums: { ledger, rows }, keys }: { sums: Sums; keys: readonly SumKey[] }) {
  const size = ({ change }: SumRow): number => Math.abs(Number(change));
  const largest = new Set(rows.toSorted((a, b) => size(b) - size(a)).slice(0, MAX_BARS));
  const shown = rows.filter((row) => largest.has(row));
  const changes = shown.map(({ change }) => Number(change));
  const lowest = Math.min(0, ...changes);
  const percent = (amount: number): string => `${(100 * amount) / (Math.max(0, ...changes) - lowest || 1)}%`;
  return (
    <figure>
      <figcaption>
        {shown.length < rows.length ? `The ${MAX_BARS} largest changes of ${formatCount(rows.length)} rows` : 'Change'}
      </figcaption>
      <ul class="bars" aria-label="Change of each row">
        {shown.map((row, i) => (
          <li key={i}>
            <bdi>{rowTitle(keys, row.values)}</bdi>
            <span class="track">
              <span
                class={changes[i]! < 0 ? 'negative' : undefined}
                style={{ marginLeft: percent(Math.min(0, changes[i]!) - lowest), width: percent(size(row)) }}
              />
            </span>
            <Amount value={row.change} ledger={ledger} />
          </li>
        ))}
      </ul>
    </figure>
  );
}
