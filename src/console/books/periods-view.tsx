import { useState } from 'preact/hooks';
import { apiPath, write } from '../api/http';
import { type ClosedPeriods } from '../api/types';
import { useIsAllowed } from '../api/use-access';
import { reloadAll, useLoaded } from '../api/use-loaded';
import { formatCount } from '../format/text';
import { dayAfter, dayOf, formatTime, monthRange } from '../format/time';
import { link } from '../shell/router';
import { FormDialog, type FormValues, WithDialog } from '../ui/dialog';
import { Field } from '../ui/fields';
import { Card } from '../ui/layout';
import { Empty, Loading, Notice } from '../ui/states';
import { type Column, Table } from '../ui/table';
import { Badge, Id, Time } from '../ui/values';

function CloseDialog({ ledger, close }: { ledger: string; close: () => void }) {
  const [before, setBefore] = useState<string>();
  const submit = async ({ day = '' }: FormValues): Promise<void> => {
    if (before === undefined) return setBefore(dayAfter(day));
    await write(apiPath(['ledgers', ledger, 'close']), { before });
    close();
    reloadAll();
  };
  const back = before === undefined ? undefined : () => setBefore(undefined);
  return (
    <FormDialog
      title={`Close a period of ${ledger}`}
      action={back ? 'Close the period' : 'Review'}
      close={close}
      back={back}
      submit={submit}
    >
      <div hidden={back !== undefined}>
        <Field label="Last day of the period (UTC)" name="day" type="date" initial={monthRange(-1).to} required />
      </div>
      {before !== undefined && (
        <Notice tone="warning">
          <strong>This cannot be undone.</strong> The ledger will refuse every transfer that is dated before{' '}
          {formatTime(Date.parse(before))}, and seal the closing balances.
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
        <a href={link(['books', 'balance-sheet'], { ledger, to: dayOf(before / 1_000 - 1) })}>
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
    <WithDialog label="Close a period" isPrimary>
      {(close) => <CloseDialog ledger={ledger} close={close} />}
    </WithDialog>
  );
  const emptyState = <Empty title="No period is closed">Once a period is closed, its reports never change.</Empty>;
  return (
    <Card title="Closed periods" aside={action}>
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
