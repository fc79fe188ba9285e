import { useState } from 'preact/hooks';
import { apiPath, CallError, isForbidden, write } from '../api/http';
import { type ClosedPeriods, type ClosePreview } from '../api/types';
import { useIsAllowed } from '../api/use-access';
import { reloadAll, useLoaded } from '../api/use-loaded';
import { countWithNoun, formatCount } from '../format/text';
import { dayAfter, monthRange } from '../format/time';
import { SweepAdvice } from '../grants/sweep-advice';
import { link } from '../shell/router';
import { FormDialog, type FormValues, WithDialog } from '../ui/dialog';
import { Field } from '../ui/fields';
import { Card, Facts } from '../ui/layout';
import { Empty, Loading, Notice } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Amount, Badge, Id, Time } from '../ui/values';
import { TYPE_TITLES } from './account-types';
import { JournalExport } from './journal-export';
import { shownZone } from '../format/time-zone';
import { LedgerZoneSetting } from '../shell/zone-choice';

/** A node that works on a seal answers after 45 seconds. A much earlier error has another cause, which the user must see. */
const MIN_SEALING_MS = 30_000;
const MAX_CLOSE_ATTEMPTS = 480;

interface Review {
  readonly request: { readonly before: string; readonly time_zone: string };
  readonly preview: ClosePreview | CallError;
}

/** Unlike the close itself, its dry run needs a projection and permission to read the whole ledger. */
function unavailablePreview(error: unknown): CallError {
  if (error instanceof CallError && (isForbidden(error) || error.code === 'no_projection')) return error;
  throw error;
}

async function closeAndSeal(path: string, request: object): Promise<unknown> {
  for (let attempt = 1; ; attempt++) {
    const startedAt = performance.now();
    try {
      return await write(path, request);
    } catch (error) {
      const isUnsealed = error instanceof CallError && error.code === 'seal_in_progress';
      if (!isUnsealed || performance.now() - startedAt < MIN_SEALING_MS || attempt === MAX_CLOSE_ATTEMPTS) throw error;
    }
  }
}

/** The node stops counting at this number. */
const MAX_COUNTED_GRANTS = 100_000;

function UnsweptGrants({ preview: { ledger, unswept_grants: count } }: { preview: ClosePreview }) {
  return (
    <Notice tone="warning">
      <a href={link(['accounts'], { ledger, view: 'unswept' })}>
        {count >= MAX_COUNTED_GRANTS && 'At least '}
        {countWithNoun(count, 'expired grant')}
      </a>{' '}
      still {count === 1 ? 'has' : 'have'} money. <SweepAdvice /> Do that before you close, or the expiry is booked in a
      later period.
    </Notice>
  );
}

const CLOSE_CAUSES = [
  'uncovered_accounts',
  'unswept_grants',
  'closing_entries',
  'divided_day',
] as const satisfies (keyof ClosePreview)[];
type CloseCause = (typeof CLOSE_CAUSES)[number];

const ACCEPTANCES: Readonly<Record<CloseCause, string>> = {
  uncovered_accounts: 'Close it even with accounts outside the chart',
  unswept_grants: 'Close it even with grants that are not swept',
  closing_entries: 'Close it even with a closing entry, which makes the profit zero',
  divided_day: 'Close it even with transfers that are dated the next day',
};

function Accept({ cause }: { cause: CloseCause }) {
  return (
    <label class="check">
      <input type="checkbox" name={cause} /> {ACCEPTANCES[cause]}
    </label>
  );
}

function Preview({ preview }: Pick<Review, 'preview'>) {
  if (preview instanceof CallError) {
    return (
      <>
        <Notice tone="info">There is no dry run: {preview.message}</Notice>
        {CLOSE_CAUSES.map((cause) => (
          <Accept key={cause} cause={cause} />
        ))}
      </>
    );
  }
  const { ledger, accounts, uncovered_accounts: uncovered, already_closed: isClosed, totals } = preview;
  return (
    <>
      <p>
        {isClosed ? 'This period is already closed with' : 'The dry run found'} {countWithNoun(accounts, 'account')}.
        The totals are credits minus debits.
      </p>
      <Facts
        look="amounts"
        facts={totals.map(({ type, closing }) => [
          TYPE_TITLES[type ?? 'none'],
          <Amount value={closing} ledger={ledger} />,
        ])}
      />
      {uncovered > 0 && !isClosed && (
        <Notice tone="warning">
          The chart does not cover {countWithNoun(uncovered, 'account')}. A closed period keeps its chart, so complete
          the chart first.
        </Notice>
      )}
      {preview.unswept_grants > 0 && !isClosed && <UnsweptGrants preview={preview} />}
      {preview.divided_day > 0 && (
        <Notice tone="warning">
          Transfers of the next day were dated in another time zone, and would be sealed into this period. Show that
          zone in the console, and then close the period.
        </Notice>
      )}
      {CLOSE_CAUSES.map((cause) => preview[cause] > 0 && !isClosed && <Accept key={cause} cause={cause} />)}
    </>
  );
}

function CloseDialog({ ledger, close }: { ledger: string; close: () => void }) {
  const [review, setReview] = useState<Review>();
  const path = apiPath(['ledgers', ledger, 'close']);
  const submit = async ({ day = '', ...boxes }: FormValues): Promise<void> => {
    if (!review) {
      const request = { before: dayAfter(day), time_zone: shownZone() };
      const preview = await write<ClosePreview>(path, { ...request, dry_run: true }).catch(unavailablePreview);
      return setReview({ request, preview });
    }
    await closeAndSeal(path, { ...review.request, accept: CLOSE_CAUSES.filter((cause) => cause in boxes) });
    close();
    reloadAll();
  };
  const back = review && (() => setReview(undefined));
  return (
    <FormDialog
      title={`Close a period of ${ledger}`}
      action={back ? 'Close the period' : 'Review'}
      close={close}
      back={back}
      submit={submit}
    >
      <div class="stack" hidden={back !== undefined}>
        <Field label="Last day of the period" name="day" type="date" initial={monthRange(-1).to} required />
        <small>The day ends at midnight in {shownZone()}.</small>
      </div>
      {review && <Preview preview={review.preview} />}
      {review && (
        <Notice tone="warning">
          <strong>This cannot be undone.</strong> The ledger will refuse every transfer that is dated before{' '}
          {review.request.before} in {review.request.time_zone}, and seal the closing balances.
        </Notice>
      )}
    </FormDialog>
  );
}

function columnsOf(ledger: string): Column<ClosedPeriods['periods'][number]>[] {
  return [
    {
      title: 'Closed before',
      cell: ({ before }) => (
        <a href={link(['books', 'balance-sheet'], { ledger, before })}>
          <Time micros={before} />
        </a>
      ),
    },
    { title: 'Closed on', isOptional: true, cell: ({ closed_at: at }) => <Time micros={at} /> },
    {
      title: 'Status',
      cell: ({ seal }) => (seal ? <Badge tone="good">Sealed</Badge> : <Badge tone="warning">Not sealed</Badge>),
    },
    { title: 'Root hash', isOptional: true, cell: ({ seal }) => seal && <Id id={seal.root} /> },
    { title: 'Accounts', isNumber: true, isOptional: true, cell: ({ seal }) => seal && formatCount(seal.accounts) },
  ];
}

export function PeriodsView({ ledger }: { ledger: string }) {
  const closedPeriods = useLoaded<ClosedPeriods>(apiPath(['ledgers', ledger, 'periods']));
  const action = useIsAllowed('open') && (
    <>
      <LedgerZoneSetting ledger={ledger} />
      <WithDialog label="Close a period" isPrimary>
        {(close) => <CloseDialog ledger={ledger} close={close} />}
      </WithDialog>
    </>
  );
  const emptyState = <Empty title="No period is closed">Once a period is closed, its reports never change.</Empty>;
  return (
    <Card
      title="Closed periods"
      aside={
        <>
          <JournalExport ledger={ledger} />
          {action}
        </>
      }
    >
      <Loading of={closedPeriods}>
        {({ periods }) => (
          <Table
            label="Closed periods"
            columns={columnsOf(ledger)}
            rows={periods.toReversed()}
            emptyState={emptyState}
          />
        )}
      </Loading>
    </Card>
  );
}
