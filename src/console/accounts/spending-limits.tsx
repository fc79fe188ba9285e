import { type Account, type SpendingLimit } from '../api/types';
import { countWithNoun } from '../format/text';
import { Card } from '../ui/layout';
import { type Column, Table } from '../ui/table';
import { Amount, Time } from '../ui/values';

function columnsOf(ledger: string): Column<SpendingLimit>[] {
  const renderBounds = (amount: string | undefined, count: number | undefined) => (
    <span class="totals">
      {amount !== undefined && <Amount value={amount} ledger={ledger} />}
      {count !== undefined && <span class="amount">{countWithNoun(count, 'payment')}</span>}
    </span>
  );
  const renderReset = ({ resets_at: micros }: SpendingLimit) => micros !== undefined && <Time micros={micros} />;
  return [
    {
      title: 'Period',
      cell: (limit) => (
        <>
          <strong>Per {limit.per}</strong>
          {limit.per !== 'transaction' && <small>{limit.time_zone}</small>}
          <small class="phone-only">{renderReset(limit)}</small>
        </>
      ),
    },
    { title: 'Resets', isOptional: true, cell: (limit) => <span class="muted">{renderReset(limit)}</span> },
    { title: 'Limit', isNumber: true, cell: ({ amount, count }) => renderBounds(amount, count) },
    {
      title: 'Left',
      isNumber: true,
      cell: (limit) => <strong>{renderBounds(limit.amount_left, limit.count_left)}</strong>,
    },
  ];
}

export function SpendingLimits({ account }: { account: Account }) {
  // During an upgrade, the console may read from a node that does not report spending limits.
  const { ledger, spending_limits: limits = [], spending_limits_from_chart: isFromChart } = account;
  if (limits.length === 0) return null;
  return (
    <Card title="Spending limits" aside={isFromChart && <span class="muted">From the chart of accounts</span>}>
      <Table label="Spending limits" columns={columnsOf(ledger)} rows={limits} />
    </Card>
  );
}
