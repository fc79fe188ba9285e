import { AccountList } from '../accounts/accounts-page';
import { NewPayment } from '../actions/new-payment';
import { clusterState } from '../api/cluster-monitor';
import { apiPath, CallError, isForbidden } from '../api/http';
import { useStore } from '../api/store';
import { type Activity, type Report } from '../api/types';
import { type Loaded, useAsync, useLoaded } from '../api/use-loaded';
import { TYPE_TITLES } from '../books/account-types';
import { formatAmount, sum } from '../format/money';
import { countWithNoun, formatCount, sentenceCase } from '../format/text';
import { DAY_MS, dayOf, utcDayOf } from '../format/time';
import { useHealth } from '../operations/health';
import { LedgerPage } from '../shell/ledger-choice';
import { link } from '../shell/router';
import { getPageWithRefusedLegs } from '../transactions/refused-legs';
import { TransactionTable } from '../transactions/transaction-table';
import { OPEN_HOLDS_FILTER, transfersPath } from '../transactions/transactions-page';
import { Chart } from '../ui/chart';
import { Card, type Fact, Facts } from '../ui/layout';
import { Empty, Loading, Notice } from '../ui/states';
import { Amount } from '../ui/values';
import { zoneParameter } from '../format/time-zone';

const ACTIVITY_DAYS = 30;
const MAX_LISTED_TRANSACTIONS = 8;
const MAX_LISTED_ACCOUNTS = 10;
/** Refresh interval of the sums. Sums cost the database far more than a list does, so they are refreshed less often. */
const SUMS_REFRESH_MS = 60_000;
const LIST_REFRESH_MS = 5_000;

function Health() {
  const state = useStore(clusterState);
  const { tone, text, problems } = useHealth(state);
  const failure = problems.find(({ check }) => check === 'audit');
  if (failure) {
    return (
      <Notice tone="bad">
        <strong>The audit of the books has failed.</strong> <a href="#/cluster">{text}</a> {failure.advice}
      </Notice>
    );
  }
  return (
    <p class="health">
      <span class={`dot ${tone}`} />
      <a href="#/cluster">{text}</a>
    </p>
  );
}

function TypeTotals({ report, ledger }: { report: Loaded<Report>; ledger: string }) {
  const factsOf = ({ types, total }: Report): Fact[] => {
    if (types.some(({ type }) => type !== null)) {
      return types.map(({ type, amount }) => [TYPE_TITLES[type ?? 'none'], <Amount value={amount} ledger={ledger} />]);
    }
    return [
      ['Moved in total', <Amount value={total.credits} ledger={ledger} />],
      ['Accounts in use', formatCount(total.accounts)],
      [
        'Totals by account type',
        <small>
          Set a chart of accounts with <code>ledger chart set</code>.
        </small>,
      ],
    ];
  };
  return <Loading of={report}>{(loadedActivity) => <Facts look="stats" facts={factsOf(loadedActivity)} />}</Loading>;
}

function Volume({ activity: { days, complete }, ledger }: { activity: Activity; ledger: string }) {
  if (days.length === 0) return <Empty title={`No money moved in the last ${ACTIVITY_DAYS} days`} />;
  const today = Date.parse(dayOf(Date.now()));
  const times = Array.from({ length: ACTIVITY_DAYS }, (_, i) => today - (ACTIVITY_DAYS - 1 - i) * DAY_MS);
  const values = times.map((time) => days.find(({ day }) => day === utcDayOf(time))?.amount ?? '0');
  const count = days.reduce((total, { transfers }) => total + transfers, 0);
  return (
    <>
      <p class="figure">
        <Amount value={sum(days.map(({ amount }) => amount))} ledger={ledger} />
        <small>
          in {countWithNoun(count, 'transfer')}
          {!complete && '. The ledger is busy, so only its newest records are counted'}
        </small>
      </p>
      <Chart
        label="Volume by day"
        shape="bars"
        height={170}
        times={times}
        series={[{ name: 'Volume', values }]}
        format={(value) => `${formatAmount(value)} ${ledger}`}
      />
    </>
  );
}

function Refusals({ activity: { refusals }, ledger, from }: { activity: Activity; ledger: string; from: string }) {
  if (refusals.length === 0) return <p class="muted inset">Nothing was refused.</p>;
  return (
    <ul class="ranking">
      {refusals.map(({ result, transfers }) => (
        <li key={result}>
          <a href={link(['transactions'], { result, from, ledger })}>{sentenceCase(result)}</a>
          <span class="amount">{formatCount(transfers)}</span>
        </li>
      ))}
    </ul>
  );
}

function ActivityCards({ activity, ledger, from }: { activity: Loaded<Activity>; ledger: string; from: string }) {
  const loadedActivity = activity.value;
  return (
    <div class="columns even-height">
      <Card title={`Volume, last ${ACTIVITY_DAYS} days`}>
        <Loading of={activity}>{(value) => <Volume activity={value} ledger={ledger} />}</Loading>
      </Card>
      {loadedActivity && (
        <div class="stack">
          <Card
            title="Open holds"
            aside={<a href={link(['transactions'], { kind: OPEN_HOLDS_FILTER, ledger })}>View holds</a>}
          >
            <p class="figure">
              <Amount value={loadedActivity.holds.amount} ledger={ledger} />
              <small>in {countWithNoun(loadedActivity.holds.count, 'hold')}</small>
            </p>
          </Card>
          <Card title={`Refusals, last ${ACTIVITY_DAYS} days`}>
            <Refusals activity={loadedActivity} ledger={ledger} from={from} />
          </Card>
        </div>
      )}
    </div>
  );
}

/**
 * Whether the error means that totals are unavailable. Totals need a projection and the permission to read the whole
 * ledger.
 */
function areTotalsUnavailable(error: Error | undefined): boolean {
  return isForbidden(error) || (error instanceof CallError && error.code === 'no_projection');
}

function LedgerHome({ ledger }: { ledger: string }) {
  const from = utcDayOf(Date.parse(dayOf(Date.now())) - (ACTIVITY_DAYS - 1) * DAY_MS);
  // The list is requested first, because the embedded database answers one query at a time.
  const latestTransfers = useAsync(
    ledger,
    () => getPageWithRefusedLegs(transfersPath({ ledger }, 60), ''),
    LIST_REFRESH_MS,
  );
  const activity = useLoaded<Activity>(
    apiPath(['ledgers', ledger, 'activity'], { from, ...zoneParameter() }),
    SUMS_REFRESH_MS,
  );
  const report = useLoaded<Report>(apiPath(['reports', 'trial-balance'], { ledger, depth: 1 }), SUMS_REFRESH_MS);
  const emptyState = <Empty title="No transactions yet">Payments, holds and refunds will appear here.</Empty>;
  return (
    <>
      <Health />
      {areTotalsUnavailable(report.error) || areTotalsUnavailable(activity.error) ? (
        <AccountList ledger={ledger} title="Accounts" pageSize={MAX_LISTED_ACCOUNTS} />
      ) : (
        <>
          <TypeTotals report={report} ledger={ledger} />
          <ActivityCards activity={activity} ledger={ledger} from={from} />
        </>
      )}
      <Card title="Latest transactions" aside={<a href="#/transactions">View all</a>}>
        <Loading of={latestTransfers}>
          {({ transfers, next_page_token: next }) => (
            <TransactionTable
              label="Latest transactions"
              transfers={transfers}
              hasMore={next !== ''}
              limit={MAX_LISTED_TRANSACTIONS}
              emptyState={emptyState}
            />
          )}
        </Loading>
      </Card>
    </>
  );
}

export function HomePage() {
  return (
    <LedgerPage title="Home" actions={() => <NewPayment />}>
      {(ledger) => <LedgerHome ledger={ledger} />}
    </LedgerPage>
  );
}
