import { type Transfer } from '../api/types';
import { link } from '../shell/router';
import { Card } from '../ui/layout';
import { type Column, LongTable } from '../ui/table';
import { AccountLink, Amount, Time } from '../ui/values';
import { isOpenHold } from './delays';
import { amountOf } from './transfer-groups';

function Availability({ hold }: { hold: NonNullable<Transfer['hold']> }) {
  if (hold.status === 'posted') return <>Taken back by a capture</>;
  if (hold.status === 'voided') return <>Released or refunded</>;
  if (hold.expires_at === null) return <>Available when released</>;
  return (
    <>
      Available {hold.status === 'pending' ? 'on' : 'since'} <Time micros={hold.expires_at} />
    </>
  );
}

const COLUMNS: readonly Column<Transfer>[] = [
  {
    title: 'Payee',
    cell: ({ from, hold, request_id: id }) => (
      <>
        <AccountLink name={from} />
        <small>
          <a href={link(['transfers', id])}>
            <Availability hold={hold!} />
          </a>
        </small>
      </>
    ),
  },
  {
    title: 'Amount',
    isNumber: true,
    cell: (delay) => <Amount value={isOpenHold(delay) ? delay.hold!.amount : amountOf(delay)} ledger={delay.ledger} />,
  },
];

export function DelayTable({ delays }: { delays: readonly Transfer[] }) {
  return (
    <Card title="Delayed funds">
      <LongTable label="Delayed funds" columns={COLUMNS} rows={delays} />
    </Card>
  );
}
