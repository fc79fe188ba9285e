import { type Transfer } from '../api/types';
import { link } from '../shell/router';
import { Card } from '../ui/layout';
import { type Column, LongTable } from '../ui/table';
import { AccountLink, Amount, Time } from '../ui/values';
import { type Payment } from './payment';

/** A hold keeps the amount that it had at its end, which is less than its first amount after a partial refund. */
interface Delay {
  readonly transfer: Transfer;
  readonly amount: string;
  /** How a void has ended it. */
  readonly ending: string;
}

function delayOf(transfer: Transfer, { holdEvents, refunds, isTransaction }: Payment): Delay {
  const { resolved_by: lastId, status, amount } = transfer.hold!;
  const last = holdEvents.find(({ request_id: id }) => id === lastId);
  const isRefund = refunds.some(({ transaction }) => transaction !== null && transaction === last?.transaction);
  // The page of a single transfer lacks the refunds of the others, and only a refund's transaction identifies its void.
  const isRelease = isTransaction && refunds.every(({ transaction }) => transaction !== null);
  return {
    transfer,
    amount: (status === 'posted' && last?.amount_moved) || amount,
    ending: isRefund ? 'Refunded' : isRelease ? 'Released' : 'Released or refunded',
  };
}

function Availability({ transfer, ending }: Delay) {
  const hold = transfer.hold!;
  if (hold.status === 'posted') return <>Taken back by a capture</>;
  if (hold.status === 'voided') return <>{ending}</>;
  if (hold.expires_at === null) return <>Available when released</>;
  return (
    <>
      Available {hold.status === 'pending' ? 'on' : 'since'} <Time micros={hold.expires_at} />
    </>
  );
}

const COLUMNS: readonly Column<Delay>[] = [
  {
    title: 'Payee',
    cell: (delay) => (
      <>
        <AccountLink name={delay.transfer.from} />
        <small>
          <a href={link(['transfers', delay.transfer.request_id])}>
            <Availability {...delay} />
          </a>
        </small>
      </>
    ),
  },
  {
    title: 'Amount',
    isNumber: true,
    cell: ({ amount, transfer }) => <Amount value={amount} ledger={transfer.ledger} />,
  },
];

export function DelayTable({ payment }: { payment: Payment }) {
  return (
    <Card title="Delayed funds">
      <LongTable label="Delayed funds" columns={COLUMNS} rows={payment.delays.map((one) => delayOf(one, payment))} />
    </Card>
  );
}
