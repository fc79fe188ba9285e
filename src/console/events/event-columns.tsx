import { type LedgerEvent } from '../api/types';
import { formatAmount, isPositive } from '../format/money';
import { countWithNoun, sentenceCase } from '../format/text';
import { formatTime } from '../format/time';
import { link } from '../shell/router';
import { FromAndTo } from '../transactions/transaction-table';
import { netTotals } from '../transactions/transfer-groups';
import { type Column } from '../ui/table';
import { AccountLink, Amount, Badge, Id, Time } from '../ui/values';

type Data = LedgerEvent['data'];
type Leg = Extract<Data, { from: string }>;
type Pair = readonly [name: string, value: string | undefined];

function legsOf(data: Data): readonly Leg[] {
  if ('transfers' in data) return data.transfers;
  return 'from' in data ? [data] : [];
}

/** A refused transaction lists only the transfer that failed, so its accounts come from the request. */
function partiesOf(data: Data): readonly Pick<Leg, 'from' | 'to'>[] {
  const { from = [], to = [] } = ('requested' in data && data.requested) || {};
  if (from.length === 0 || to.length === 0) return legsOf(data);
  return Array.from({ length: Math.max(from.length, to.length) }, (_, i) => ({
    from: from[i] ?? from[0]!,
    to: to[i] ?? to[0]!,
  }));
}

function Subject({ data }: { data: Data }) {
  if ('name' in data) return <AccountLink name={data.name} />;
  if ('before' in data) return <a href={link(['books', 'periods'], { ledger: data.ledger })}>{data.ledger}</a>;
  return (
    <>
      <Id id={data.id} href={link(['transfers' in data ? 'transactions' : 'transfers', data.id])} />
      {data.result !== 'ok' && <Badge tone="bad">{sentenceCase(data.result)}</Badge>}{' '}
      {legsOf(data).some(({ force }) => force) && <Badge tone="warning">Forced</Badge>}
    </>
  );
}

function settingsOf(account: Extract<Data, { name: string }>): Pair[] {
  const balanceLimit = (value: string | null | undefined) => (value === null ? 'none' : value && formatAmount(value));
  const limits = account.spending_limits?.map(({ amount, count, per }) => {
    const bounds = [amount !== null && formatAmount(amount), count !== null && countWithNoun(count, 'payment')];
    return `${bounds.filter(Boolean).join(' and ')} per ${per}`;
  });
  const { grant } = account;
  return [
    ['grant of', grant?.of],
    ['expires', grant && (grant.expires_at === null ? 'never' : formatTime(grant.expires_at / 1_000))],
    ['priority', grant?.priority.toString()],
    ['minimum', balanceLimit(account.min_balance)],
    ['maximum', balanceLimit(account.max_balance)],
    ['closed', account.closed === undefined ? undefined : account.closed ? 'yes' : 'no'],
    ['frozen', account.frozen],
    ['spending limits', account.spending_limits === null ? 'from the chart' : limits && (limits.join(', ') || 'none')],
  ];
}

function pairsOf(data: Data): Pair[] {
  if ('before' in data) return [['before', formatTime(data.before / 1_000)]];
  const pairs: Pair[] = [
    ...('name' in data ? settingsOf(data) : []),
    ...Object.entries(data.label_change?.set ?? data.labels),
    ['deleted', data.label_change?.deleted.join(', ') || undefined],
  ];
  return pairs.filter(([, value]) => value !== undefined);
}

/** Shows what the event moved, or else what it held or released. For a refusal, it shows what was requested. */
function Amounts({ data }: { data: Data }) {
  const { amount, ledger } = ('requested' in data && data.requested) || {};
  if (amount && ledger)
    return (
      <strong class="totals refused">
        <Amount value={amount} ledger={ledger} />
      </strong>
    );
  const legs = legsOf(data);
  const isRefused = 'result' in data && data.result !== 'ok';
  const fields = isRefused ? (['amount'] as const) : (['amount_moved', 'amount_held', 'amount_released'] as const);
  const field = fields.find((name) => legs.some((leg) => isPositive(leg[name])));
  if (!field) return null;
  return (
    <strong class={isRefused ? 'totals refused' : 'totals'}>
      {netTotals(legs, (leg) => leg[field]).map(({ ledger, amount }) => (
        <Amount key={ledger} value={amount} ledger={ledger} />
      ))}
      {!isRefused && <small>{field.replace('amount_', '')}</small>}
    </strong>
  );
}

const renderParties = ({ data }: LedgerEvent) =>
  partiesOf(data).length > 0 && <FromAndTo transfers={partiesOf(data)} />;
const renderTime = ({ time }: LedgerEvent) => <Time micros={Date.parse(time) * 1_000} withSeconds />;

export const EVENT_COLUMNS: readonly Column<LedgerEvent>[] = [
  {
    title: 'Event',
    cell: (event) => (
      <>
        <Subject data={event.data} />
        <small class="pairs">
          <code>{event.type}</code>
          {pairsOf(event.data).map(([name, value], i) => (
            <span key={i}>
              {name} <b>{value}</b>
            </span>
          ))}
        </small>
        <small class="phone-only">{renderParties(event)}</small>
        <small class="phone-only">{renderTime(event)}</small>
      </>
    ),
  },
  {
    title: 'From and to',
    isOptional: true,
    cell: renderParties,
  },
  { title: 'Time', isOptional: true, cell: (event) => <span class="muted">{renderTime(event)}</span> },
  { title: 'Amount', isNumber: true, cell: ({ data }) => <Amounts data={data} /> },
];
