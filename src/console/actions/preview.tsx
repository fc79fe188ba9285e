/** Says what a dry run has found: what would move, be held or be released, and who could then spend what. */
import { apiPath, getIfReadable } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Account, type DryRun } from '../api/types';
import { loadDebitNormal, onNormalSide } from '../books/account-signs';
import { isPositive, sum } from '../format/money';
import { sentenceCase } from '../format/text';
import { formatDay } from '../format/time';
import { zoneOfWrites } from '../format/time-zone';
import { loadGrantsAmong } from '../grants/grant-reads';
import { ClosedUntil } from '../transactions/refusal';
import { distinct, netTotals } from '../transactions/transfer-groups';
import { type Fact, Facts } from '../ui/layout';
import { Notice } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Amount, Limit, Name } from '../ui/values';

/** What the result of a dry run does not repeat. */
export interface RequestFacts {
  /** The accounts of each listed transfer. */
  readonly parties?: readonly { readonly from: string; readonly to: string }[];
  /** The only payer of a send, which can be refused before it has any transfers. */
  readonly payer?: string;
  /** The day on which the request takes effect, unless that is now. */
  readonly day?: string;
}

type Leg = Omit<DryRun['transfers'][number], 'from' | 'to'> & {
  readonly from: string;
  readonly to: string;
  readonly ledger: string | null;
};
type AmountField = 'amount_moved' | 'amount_held' | 'amount_released';

export interface PreviewData extends Omit<DryRun, 'transfers'> {
  readonly legs: readonly Leg[];
  readonly day: string | undefined;
  /** The payees that are expired grants. A refund goes back to the grant that paid, even if that has expired since. */
  readonly expiredPayees: readonly string[];
  /** For a refusal, the payer of the transfer that caused it. */
  readonly refused?: { readonly payer: string; readonly ledger: string | undefined };
}

const legsWith = (legs: readonly Leg[], field: AmountField): Leg[] =>
  legs.filter((leg) => isPositive(leg[field] ?? ''));

export async function loadPreview(dryRun: DryRun, { parties, payer, day }: RequestFacts): Promise<PreviewData> {
  const legs = dryRun.transfers.map((leg, i): Leg => {
    const [from = '', to = ''] = [leg.from || parties?.[i]?.from, leg.to || parties?.[i]?.to];
    const ledger = dryRun.balances.find(({ account }) => account === from || account === to)?.ledger ?? null;
    return { ...leg, from, to, ledger };
  });
  const data = { ...dryRun, legs, day, expiredPayees: [] };
  if (dryRun.result !== 'ok') {
    const name = legs.find(({ result }) => result === dryRun.result)?.from || payer;
    if (!name) return data;
    const isClosed = dryRun.result === 'period_closed';
    const account = isClosed ? await getIfReadable<Account>(apiPath(['accounts', name])) : undefined;
    return { ...data, refused: { payer: name, ledger: account?.ledger } };
  }
  const [balances, grants] = await Promise.all([
    // The new balances get the signs that the pages of their accounts will show.
    inParallel(dryRun.balances, async (balance) => {
      const isDebitNormal = await loadDebitNormal(balance.ledger, [balance.account]);
      return { ...balance, posted: onNormalSide(balance.posted, isDebitNormal(balance.account)) };
    }),
    loadGrantsAmong(legsWith(legs, 'amount_moved').map(({ to }) => to)),
  ]);
  return { ...data, balances, expiredPayees: grants.filter((one) => one.grant_expired).map(({ name }) => name) };
}

const BALANCE_COLUMNS: readonly Column<DryRun['balances'][number]>[] = [
  {
    title: 'Account',
    cell: ({ account, available, spendable, ledger }) => (
      <>
        <Name name={account} />
        <small class="phone-only">
          Available: <Limit value={available} ledger={ledger} />
        </small>
        {spendable !== undefined && (
          <small>
            Spendable with grants: <Amount value={spendable} ledger={ledger} />
          </small>
        )}
      </>
    ),
  },
  {
    title: 'Available',
    isNumber: true,
    isOptional: true,
    cell: ({ available, ledger }) => <Limit value={available} ledger={ledger} />,
  },
  { title: 'New balance', isNumber: true, cell: ({ posted, ledger }) => <Amount value={posted} ledger={ledger} /> },
];

const TRANSFER_COLUMNS: readonly Column<Leg>[] = [
  { title: 'From', cell: ({ from }) => <Name name={from} /> },
  { title: 'To', cell: ({ to }) => <Name name={to} /> },
  {
    title: 'Amount',
    isNumber: true,
    cell: ({ amount_moved: moved, amount_held: held, ledger }) => (
      <>
        <Amount value={isPositive(moved ?? '') ? moved! : held!} ledger={ledger} />
        {!isPositive(moved ?? '') && <small>On hold</small>}
      </>
    ),
  },
];

/** A release moves nothing, so it names no payee. */
const RELEASE_COLUMNS: readonly Column<Leg>[] = [
  { title: 'No longer on hold for', cell: ({ from }) => <Name name={from} /> },
  { title: 'Amount', isNumber: true, cell: (leg) => <Amount value={leg.amount_released!} ledger={leg.ledger} /> },
];

function totalFacts(legs: readonly Leg[]): Fact[] {
  const released = legsWith(legs, 'amount_released');
  const net = (field: AmountField) => netTotals(legsWith(legs, field), (leg) => leg[field]!);
  const totals = {
    'Moves now': net('amount_moved'),
    'Only put on hold': net('amount_held'),
    Released: distinct(released.map(({ ledger }) => ledger)).map((ledger) => ({
      ledger,
      amount: sum(released.filter((leg) => leg.ledger === ledger).map((leg) => leg.amount_released!)),
    })),
  };
  return Object.entries(totals).map(([title, amounts]) => [
    title,
    amounts.length > 0 && (
      <span class="totals">
        {amounts.map(({ ledger, amount }) => (
          <Amount key={ledger} value={amount} ledger={ledger} />
        ))}
      </span>
    ),
  ]);
}

/** The results whose cause is the payer's account. */
const PAYER_RESULTS = ['insufficient_funds', 'spending_limit_exceeded', 'debit_account_frozen', 'debit_account_closed'];

function Refused({ result, message, refused }: PreviewData) {
  return (
    <Notice tone="bad">
      <strong>{sentenceCase(result)}.</strong> {message}
      {refused && PAYER_RESULTS.includes(result) && (
        <>
          {' '}
          The account is <Name name={refused.payer} />.
        </>
      )}
      {refused?.ledger !== undefined && <ClosedUntil ledger={refused.ledger} />} Nothing was sent.
    </Notice>
  );
}

export function Preview(preview: PreviewData) {
  const { result, replayed, legs, balances, day, expiredPayees } = preview;
  if (result !== 'ok') return <Refused {...preview} />;
  const overdrawn = balances.filter(({ available }) => available?.startsWith('-')).map(({ account }) => account);
  const transfers = legs.filter((leg) => isPositive(leg.amount_moved ?? '') || isPositive(leg.amount_held ?? ''));
  const isOnlyHeld = legsWith(legs, 'amount_moved').length === 0;
  return (
    <>
      <Notice tone="info">
        {replayed
          ? 'Your earlier attempt succeeded. Confirming changes nothing.'
          : 'This is a dry run. Nothing changes until you confirm.'}
      </Notice>
      {overdrawn.length > 0 && <Notice tone="warning">This leaves {overdrawn.join(', ')} overdrawn.</Notice>}
      {expiredPayees.length > 0 && (
        <Notice tone="warning">
          Money goes to an expired grant, where its owner cannot spend it: {expiredPayees.join(', ')}.
        </Notice>
      )}
      {day !== undefined && (
        <Notice tone="warning">
          It is dated {formatDay(day)} ({zoneOfWrites()}) in statements and reports, but the money{' '}
          {isOnlyHeld ? 'is put on hold' : 'moves'} now.
        </Notice>
      )}
      <Table label="Transfers" columns={TRANSFER_COLUMNS} rows={transfers} emptyState={<p>This moves no money.</p>} />
      <Table label="Releases" columns={RELEASE_COLUMNS} rows={legsWith(legs, 'amount_released')} />
      <Facts look="amounts" facts={totalFacts(legs)} />
      <Table label="Balances afterwards" columns={BALANCE_COLUMNS} rows={balances} />
    </>
  );
}
