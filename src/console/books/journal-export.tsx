import { apiPath, download } from '../api/http';
import { dayAfter } from '../format/time';
import { FormDialog, type FormValues, WithDialog } from '../ui/dialog';
import { Field, SelectField } from '../ui/fields';

export function TimeZoneField() {
  return <Field label="Time zone" name="time_zone" initial="UTC" hint="Such as Europe/Paris or +02:00." required />;
}

function saveJournal(
  ledger: string,
  { format, from, to = '', time_zone: zone, year_start: start }: FormValues,
): Promise<void> {
  const path = apiPath(['ledgers', ledger, 'journal'], {
    format,
    from,
    to: dayAfter(to),
    time_zone: zone?.trim(),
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
          <TimeZoneField />
        </FormDialog>
      )}
    </WithDialog>
  );
}
