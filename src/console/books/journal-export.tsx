import { apiPath, download } from '../api/http';
import { dayAfter } from '../format/time';
import { FormDialog, type FormValues, WithDialog } from '../ui/dialog';
import { Field, SelectField } from '../ui/fields';
import { shownZone } from '../format/time-zone';

function saveJournal(ledger: string, { format, from, to = '', year_start: start }: FormValues): Promise<void> {
  const path = apiPath(['ledgers', ledger, 'journal'], {
    format,
    from,
    to: dayAfter(to),
    time_zone: shownZone(),
    fiscal_year_start: start?.trim(),
  });
  return download(path, `${ledger}.${format === 'hledger' ? 'journal' : 'beancount'}`);
}

export function JournalExport({ ledger }: { ledger: string }) {
  return (
    <WithDialog label="Export the journal">
      {(close) => (
        <FormDialog
          title={`Export the journal of ${ledger}`}
          action="Download"
          close={close}
          submit={(values) => saveJournal(ledger, values).then(close)}
        >
          <SelectField label="Format" name="format" options={{ hledger: 'hledger', beancount: 'Beancount' }} />
          <Field label="First day" name="from" type="date" />
          <Field label="Last day" name="to" type="date" />
          <Field label="Fiscal year starts (MM-DD)" name="year_start" hint="01-01, unless the range is one year." />
          <small>The days are those of {shownZone()}.</small>
        </FormDialog>
      )}
    </WithDialog>
  );
}
