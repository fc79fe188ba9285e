import { apiPath, downloadPages, type Parameters } from '../api/http';
import { type Entry, type Statement } from '../api/types';
import { type Pages } from '../api/use-pages';
import { onNormalSide } from '../books/account-signs';
import { isZero } from '../format/money';
import { shownZone, zoneParameter } from '../format/time-zone';
import { link, type Route, useRoute } from '../shell/router';
import { Parties } from '../transactions/transaction-table';
import { kindName } from '../transactions/transfer-groups';
import { Filter, SelectFilter } from '../ui/fields';
import { FilterGroup } from '../ui/filters';
import { Card } from '../ui/layout';
import { ExactEnd, rangeEndOf } from '../ui/range-end';
import { Empty, Loading, LoadMore, TaskButton } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Amount, Id, Time } from '../ui/values';
import { OtherBasisNotice, type TimeBasis, timeBy } from './other-basis-notice';

const PAGE_SIZE = 100;

/** The account whose history is shown. With `subaccounts`, the history also covers all accounts below it. */
export interface Subject {
  readonly name: string;
  readonly ledger: string;
  readonly subaccounts?: true;
}

export function subjectParameters({ ledger, subaccounts }: Subject): Parameters {
  return subaccounts ? { subaccounts, ledger } : {};
}

function entryLink({ request_id: id, transaction }: Entry) {
  if (transaction !== null) return <Id id={transaction} href={link(['transactions', transaction])} />;
  return id !== null && <Id id={id} href={link(['transfers', id])} />;
}

/** Holds on both sides are not netted, because later rows may end them one by one. */
function heldChangesOf(entry: Entry): { readonly amount: string; readonly text: string }[] {
  const { pending_change: net, debits_pending_change: debits = '0', credits_pending_change: credits = '0' } = entry;
  if (isZero(debits) || isZero(credits)) return isZero(net) ? [] : [{ amount: net, text: 'on hold' }];
  return [
    { amount: credits, text: 'on hold (in)' },
    { amount: debits, text: 'on hold (out)' },
  ];
}

/** A row is forced if any of its transfers is. In a delayed sale, that is the hold and not the payment. */
function kindOfRow(entry: Entry): string {
  if (entry.kind !== 'plain' || heldChangesOf(entry).length === 0) return kindName(entry);
  return entry.force ? 'Payment and hold, with force' : 'Payment and hold';
}

function statementColumns({ ledger, subaccounts }: Subject, by: TimeBasis, isDebitNormal: boolean): Column<Entry>[] {
  const renderChange = (entry: Entry) => {
    const held = heldChangesOf(entry);
    return (
      <>
        {(held.length === 0 || !isZero(entry.change)) && (
          <Amount value={onNormalSide(entry.change, isDebitNormal)} ledger={ledger} isChange />
        )}
        {held.map(({ amount, text }) => (
          <div key={text} class="muted">
            <Amount value={amount} ledger={ledger} /> {text}
          </div>
        ))}
      </>
    );
  };
  const renderOthers = (entry: Entry) => {
    const { other_account: name, other_accounts: names = [name], accounts = [] } = entry;
    if (names.length > 0) return <Parties names={names} />;
    // The list is also empty if the caller may not read the other accounts.
    const isInternal = accounts.length > 1 && isZero(entry.change) && isZero(entry.pending_change);
    return isInternal && <span class="muted">Between own accounts</span>;
  };
  const renderOwn = ({ accounts = [] }: Entry) => accounts.length > 0 && <Parties names={accounts} />;
  const balance = (entry: Entry) =>
    entry.balance !== null && <Amount value={onNormalSide(entry.balance, isDebitNormal)} ledger={ledger} />;
  return [
    {
      title: 'Transaction',
      cell: (entry) => (
        <>
          {entryLink(entry)}
          <small>{kindOfRow(entry)}</small>
          {subaccounts && <small class="phone-only">In {renderOwn(entry)}</small>}
          <small class="phone-only">{renderOthers(entry)}</small>
          <small class="phone-only">
            <Time micros={timeBy(by, entry)} />
          </small>
        </>
      ),
    },
    ...(subaccounts ? [{ title: 'Account', isOptional: true, cell: renderOwn }] : []),
    {
      title: 'Other account',
      isOptional: true,
      cell: renderOthers,
    },
    {
      title: 'Date',
      isOptional: true,
      cell: (entry) => (
        <span class="muted">
          <Time micros={timeBy(by, entry)} />
        </span>
      ),
    },
    {
      title: 'Change',
      isNumber: true,
      cell: (entry) => (
        <>
          {renderChange(entry)}
          <small class="phone-only">{balance(entry)}</small>
        </>
      ),
    },
    { title: 'Balance', isNumber: true, isOptional: true, cell: balance },
  ];
}

export function basisOf({ by }: Route['query']): TimeBasis {
  return by === 'posting' ? by : 'effective';
}

function statementPath(subject: Subject, query: Route['query'], parameters: Parameters): string {
  const { from, rows } = query;
  const group = rows === 'transfers' ? undefined : 'transaction';
  return apiPath(['accounts', subject.name, 'statement'], {
    ...subjectParameters(subject),
    by: basisOf(query),
    group,
    from,
    to: rangeEndOf(query),
    ...zoneParameter(),
    ...parameters,
  });
}

export function newestEntriesPath(subject: Subject, query: Route['query']): string {
  return statementPath(subject, query, { newest_first: true, page_size: PAGE_SIZE });
}

interface StatementProps {
  readonly subject: Subject;
  readonly pages: Pages<Statement, Entry>;
  readonly isDebitNormal: boolean;
}

export function StatementCard({ subject, pages, isDebitNormal }: StatementProps) {
  const { name, ledger, subaccounts } = subject;
  const { query } = useRoute();
  const by = basisOf(query);
  const exportCsv = (): Promise<void> => {
    const path = statementPath(subject, query, { format: 'csv', details: 'true', page_size: 1_000 });
    return downloadPages(path, `${name}.csv`);
  };
  const pathBy = (basis: TimeBasis): string => statementPath(subject, query, { by: basis, page_size: PAGE_SIZE });
  const shown = pages.value && { ...pages.value.last, entries: pages.value.items };
  const { opening, closing } = shown ?? {};
  const renderAmount = (value: string) => <Amount value={onNormalSide(value, isDebitNormal)} ledger={ledger} />;
  return (
    <Card
      title="Statement"
      aside={
        <>
          {!subaccounts && <a href={link(['events'], { account: name })}>View events</a>}
          {!subaccounts && <a href={link(['books', 'reconcile'], { account: name })}>Reconcile</a>}
          <TaskButton run={exportCsv}>Export CSV</TaskButton>
        </>
      }
    >
      <FilterGroup look="compact inset" ignored={['ledger', 'account', 'before']}>
        <Filter label={`From date (${shownZone()})`} name="from" type="date" />
        <Filter label={`To date (${shownZone()})`} name="to" type="date" />
        <SelectFilter
          label="Dates"
          name="by"
          options={[
            ['', 'Effective'],
            ['posting', 'Posting'],
          ]}
        />
        <SelectFilter
          label="Rows"
          name="rows"
          options={[
            ['', 'Transactions'],
            ['transfers', 'Single transfers'],
          ]}
        />
        <ExactEnd />
        {opening && closing && (
          <p class="muted range">
            Opening {renderAmount(opening.posted)} · Closing {renderAmount(closing.posted)}
          </p>
        )}
      </FilterGroup>
      {shown && <OtherBasisNotice by={by} shown={shown} pathBy={pathBy} />}
      <Loading of={pages}>
        {({ items }) => (
          <Table
            label="Statement"
            columns={statementColumns(subject, by, isDebitNormal)}
            rows={items}
            hasRowLinks
            emptyState={<Empty title="No entries in this period" />}
          />
        )}
      </Loading>
      <LoadMore loadMore={pages.loadMore} />
    </Card>
  );
}
