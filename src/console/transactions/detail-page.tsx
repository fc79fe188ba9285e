import { FollowUps } from '../actions/follow-ups';
import { type Transfer } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { isZero } from '../format/money';
import { decodeBase64, formatCount } from '../format/text';
import { formatDuration } from '../format/time';
import { link, useRoute } from '../shell/router';
import { Card, type Fact, Facts, Page } from '../ui/layout';
import { Loading } from '../ui/states';
import { type Column, LongTable } from '../ui/table';
import { AccountLink, Amount, Badge, Id, Labels, Time } from '../ui/values';
import { DelayTable } from './delay-table';
import { isPayment } from './delays';
import { FlowDiagram } from './flow-diagram';
import { ledgerTotals, loadPayment, type Payment, paymentStatus } from './payment';
import { Refusal } from './refusal';
import { Timeline } from './timeline';
import { Totals } from './transaction-table';
import { amountOf, distinct, KIND_NAMES, kindName, mainTransfers, requestLink } from './transfer-groups';
import { useZoneOfLedger } from '../shell/zone-choice';

const REFRESH_MS = 5_000;
/**
 * Maximum number of transfers in a diagram. A larger diagram would be unreadable. The table still lists every transfer.
 */
const MAX_DIAGRAM_TRANSFERS = 24;

const transferLink = (id: string | null) => id !== null && <Id id={id} href={link(['transfers', id])} />;

const LEG_COLUMNS: readonly Column<Transfer>[] = [
  {
    title: 'Transfer',
    cell: (leg) => (
      <>
        {transferLink(leg.request_id)}
        <small class="phone-only">
          {leg.from} → {leg.to}
        </small>
      </>
    ),
  },
  { title: 'From', isOptional: true, cell: ({ from }) => <AccountLink name={from} /> },
  { title: 'To', isOptional: true, cell: ({ to }) => <AccountLink name={to} /> },
  {
    title: 'Amount',
    isNumber: true,
    cell: (leg) => (
      <>
        <Amount value={amountOf(leg)} ledger={leg.ledger} />
        {!isPayment(leg) && <small>{KIND_NAMES[leg.kind]}</small>}
      </>
    ),
  },
];

function transferFacts(transfer: Transfer): Fact[] {
  const { request_id: id, transaction, ledger, imported_time: imported, timeout_ms: timeout, metadata } = transfer;
  // A send that was refused as a whole is listed like a transfer. However, such a send is its own transaction and has
  // no proof.
  const isSend = transaction === id;
  return [
    ['Transaction', transaction !== null && !isSend && <Id id={transaction} href={requestLink(transfer)} />],
    ['Hold', transferLink(transfer.pending_id)],
    ['Refund of', transferLink(transfer.reverses)],
    ['Balancing, up to', transfer.balancing && <Amount value={transfer.amount} ledger={ledger} />],
    ['Timeout', timeout !== null && formatDuration(timeout)],
    ['Imported time', imported !== null && <Time micros={imported} withSeconds />],
    ['Code', transfer.code],
    ['User data', transfer.user_data],
    ['Metadata', decodeBase64(metadata)],
    ['Log offset', formatCount(transfer.offset)],
    ['Proof', !isSend && <a href={link(['transfers', id, 'proof'])}>View proof</a>],
  ];
}

function originFacts(first: Transfer | undefined, origin: Transfer | undefined): Fact[] {
  if (!first || !origin) return [];
  const { transaction, request_id: id } = origin;
  const originLink =
    transaction === null ? transferLink(id) : <Id id={transaction} href={link(['transactions', transaction])} />;
  return [[first.kind === 'reversal' ? 'Refund of' : 'Hold', originLink]];
}

function factsOf({ id, isTransaction, result, timestamp, labels, transfers, grants, origin }: Payment): Fact[] {
  const [first] = mainTransfers(transfers);
  return [
    ['Id', <Id id={id} />],
    ['Kind', distinct(transfers.map(kindName)).join(', ')],
    ['Result', <code>{result}</code>],
    ['Ledger', distinct(transfers.map(({ ledger }) => ledger)).join(', ')],
    ['Effective', first?.effective_time && <Time micros={first.effective_time} withSeconds />],
    ['Recorded', <Time micros={timestamp} withSeconds />],
    ['Requested by', first && (first.subject ?? 'An anonymous caller')],
    [
      'Paid by grants',
      grants.length > 0 &&
        grants.map((name) => (
          <div key={name}>
            <AccountLink name={name} />
          </div>
        )),
    ],
    ['Labels', Object.keys(labels).length > 0 && <Labels labels={labels} page="transactions" />],
    ...(first && !isTransaction ? transferFacts(first) : originFacts(first, origin)),
  ];
}

/**
 * Shows the current totals of a payment once it has captures, voids, refunds or holds beside its payments, because the
 * heading then does not say where the money is.
 */
function Balance({ payment }: { payment: Payment }) {
  const totals = ledgerTotals(payment);
  const hasAny = (field: 'held' | 'delayed'): boolean => totals.some((one) => !isZero(one[field]));
  const hasHoldsBeside = payment.transfers.some(isPayment) && (hasAny('held') || hasAny('delayed'));
  if (!hasHoldsBeside && payment.holdEvents.length + payment.refunds.length === 0) return null;
  const renderAmounts = (field: 'held' | 'delayed' | 'paid' | 'refunded' | 'refundable') => (
    <span class="totals">
      {totals.map((one) => (
        <Amount key={one.ledger} value={one[field]} ledger={one.ledger} />
      ))}
    </span>
  );
  const facts: Fact[] = [
    ['Still on hold', hasAny('held') && renderAmounts('held')],
    ['Not available yet', hasAny('delayed') && renderAmounts('delayed')],
    ['Paid', renderAmounts('paid')],
    ['Refunded', renderAmounts('refunded')],
    ['Net', renderAmounts('refundable')],
  ];
  return <Facts look="stats" facts={facts} />;
}

function Details({ payment }: { payment: Payment }) {
  const { transfers, delays, isTransaction, result } = payment;
  useZoneOfLedger(transfers[0]?.ledger ?? undefined);
  const main = mainTransfers(transfers);
  const hasMoved = transfers.some(isPayment) && result === 'ok';
  return (
    <>
      {result !== 'ok' && <Refusal payment={payment} />}
      <Balance payment={payment} />
      <div class="columns">
        {transfers.length > 0 && (
          <div class="stack">
            {main.length <= MAX_DIAGRAM_TRANSFERS && (
              <Card title={hasMoved ? 'Where the money went' : 'Payers and payees'}>
                {distinct(main.map(({ ledger }) => ledger)).map((ledger) => (
                  <FlowDiagram key={ledger} transfers={main.filter((leg) => leg.ledger === ledger)} />
                ))}
              </Card>
            )}
            {delays.length > 0 && <DelayTable payment={payment} />}
            <Card title="Timeline">
              <Timeline payment={payment} />
            </Card>
          </div>
        )}
        <Card title="Details">
          <Facts facts={factsOf(payment)} />
        </Card>
      </div>
      {isTransaction && transfers.length > 0 && (
        <Card title="Transfers">
          <LongTable label="Transfers" columns={LEG_COLUMNS} rows={transfers} hasRowLinks />
        </Card>
      )}
    </>
  );
}

export function DetailPage({ id, isTransaction }: { id: string; isTransaction: boolean }) {
  const { refused_at: time = '' } = useRoute().query;
  const refusedAt = /^\d{1,16}$/.test(time) ? Number(time) : undefined;
  const paymentLoad = useAsync(`${id} ${time}`, () => loadPayment(id, isTransaction, refusedAt), REFRESH_MS);
  const payment = paymentLoad.value;
  const status = payment && paymentStatus(payment);
  const heading = payment && status && (
    <>
      {payment.transfers.length > 0 && !payment.mayLackTransfers ? <Totals transfers={payment.transfers} /> : id}{' '}
      <Badge tone={status.tone}>{status.text}</Badge>{' '}
      {mainTransfers(payment.transfers).some(({ force }) => force) && <Badge tone="warning">Forced</Badge>}
    </>
  );
  return (
    <Page
      title={id}
      heading={heading}
      above={
        <>
          <a href="#/transactions">Transactions</a> / <Id id={id} />
        </>
      }
      actions={payment && <FollowUps payment={payment} />}
    >
      <Loading of={paymentLoad}>{(found) => <Details payment={found} />}</Loading>
    </Page>
  );
}
