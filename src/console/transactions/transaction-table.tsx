import { type ComponentChildren } from 'preact';
import { type Transfer } from '../api/types';
import { sentenceCase } from '../format/text';
import { Icon } from '../ui/icon';
import { type Column, Table } from '../ui/table';
import { AccountLink, Amount, Badge, Id, Time } from '../ui/values';
import {
  distinct,
  groupTransfers,
  kindName,
  findRefusedTransfer,
  statusOf,
  timeOf,
  mainTransfers,
  transactionTotals,
  type TransferGroup,
} from './transfer-groups';

export function StatusBadge({ transfers }: { transfers: readonly Transfer[] }) {
  const { tone, text } = statusOf(transfers);
  return <Badge tone={tone}>{text}</Badge>;
}

export function Totals({ transfers }: { transfers: readonly Transfer[] }) {
  return (
    <>
      {transactionTotals(transfers).map(({ ledger, amount }) => (
        <Amount key={ledger} value={amount} ledger={ledger} />
      ))}
    </>
  );
}

export function Parties({ names }: { names: readonly string[] }) {
  const [first = '', ...others] = distinct(names);
  return (
    <span>
      <AccountLink name={first} />
      {others.length > 0 && (
        <span class="more" title={others.join(', ')}>
          +{others.length}
        </span>
      )}
    </span>
  );
}

export function FromAndTo({ transfers }: { transfers: readonly Pick<Transfer, 'from' | 'to'>[] }) {
  return (
    <span class="parties">
      <Parties names={transfers.map(({ from }) => from)} />
      <Icon name="arrow" />
      <Parties names={transfers.map(({ to }) => to)} />
    </span>
  );
}

function describe(transfers: readonly Transfer[]): string {
  const refusedTransfer = findRefusedTransfer(transfers);
  if (refusedTransfer) return sentenceCase(refusedTransfer.result);
  const kinds = distinct(transfers.map(kindName)).join(', ');
  return transfers.length > 1 ? `${kinds} · ${transfers.length} transfers` : kinds;
}

const COLUMNS: readonly Column<TransferGroup>[] = [
  {
    title: 'Transaction',
    cell: ({ id, href, transfers }) => (
      <>
        <Id id={id} href={href} />
        <small>{describe(transfers)}</small>
        <small class="phone-only">
          <FromAndTo transfers={mainTransfers(transfers)} />
        </small>
        <small class="phone-only">
          <Time micros={timeOf(transfers[0]!)} />
        </small>
      </>
    ),
  },
  {
    title: 'From and to',
    isOptional: true,
    cell: ({ transfers }) => <FromAndTo transfers={mainTransfers(transfers)} />,
  },
  {
    title: 'Date',
    isOptional: true,
    cell: ({ transfers }) => (
      <span class="muted">
        <Time micros={timeOf(transfers[0]!)} />
      </span>
    ),
  },
  { title: 'Status', isOptional: true, cell: ({ transfers }) => <StatusBadge transfers={transfers} /> },
  {
    title: 'Amount',
    isNumber: true,
    cell: ({ transfers }) => (
      <>
        <strong class={findRefusedTransfer(transfers) ? 'totals refused' : 'totals'}>
          <Totals transfers={transfers} />
        </strong>
        <span class="phone-only">
          <StatusBadge transfers={transfers} />
        </span>
      </>
    ),
  },
];

interface TransactionTableProps {
  readonly label: string;
  readonly transfers: readonly Transfer[];
  /**
   * Whether the list has more pages. If so, the last transaction may be incomplete, and is hidden until the next page
   * is loaded.
   */
  readonly hasMore?: boolean;
  readonly limit?: number;
  readonly emptyState: ComponentChildren;
}

export function TransactionTable({
  label,
  transfers,
  hasMore = false,
  limit,
  emptyState: empty,
}: TransactionTableProps) {
  const groups = groupTransfers(transfers);
  if (hasMore && groups.length > 1 && groups.at(-1)?.transfers[0]?.transaction !== null) groups.pop();
  return <Table label={label} columns={COLUMNS} rows={groups.slice(0, limit)} hasRowLinks emptyState={empty} />;
}
