import { useState } from 'preact/hooks';
import { apiPath } from '../api/http';
import { useIsAllowed } from '../api/use-access';
import { link } from '../shell/router';
import { type FormValues, WithDialog } from '../ui/dialog';
import { Field, parseLabels } from '../ui/fields';
import { focusAfterRender } from '../ui/focus';
import { ForceField } from './force-field';
import { MoneyDialog, type MoneyRequest } from './money-dialog';
import { TIME_ZONE, ZONE_PARAMETER } from '../format/time-zone';

/** Builds a destination. `part` is a share such as `85%` or `1/3`, a fixed amount, or empty for the remainder. */
function destinationOf(account: string, part: string): object {
  if (part === '') return { account, share: 'remaining' };
  return /[%/]|^remaining$/.test(part) ? { account, share: part } : { account, amount: part };
}

/**
 * Builds the request from the form. A payment to one account is sent as a split with one destination, so that payments
 * and splits use the same dry run.
 */
function requestOf(values: FormValues, id: string, payees: number): MoneyRequest {
  const fieldValue = (name: string): string => values[name]?.trim() ?? '';
  const to = Array.from({ length: payees }, (_, i) => destinationOf(fieldValue(`to-${i}`), fieldValue(`part-${i}`)));
  const body = {
    id,
    labels: parseLabels(fieldValue('labels')),
    send: { amount: fieldValue('amount'), from: [{ account: fieldValue('from') }], to },
    ...(fieldValue('date') !== '' && { effective_time: fieldValue('date'), ...ZONE_PARAMETER }),
    ...(values['hold'] !== undefined && { kind: 'pending' }),
    ...(values['force'] !== undefined && { force: true }),
  };
  const call = [apiPath(['transactions']), body] as const;
  return { dryRun: call, commit: call, href: link(['transactions', id]) };
}

function PaymentDialog({ from, close }: { from: string; close: () => void }) {
  const [payees, setPayees] = useState(1);
  const changePayees = (count: number): void => {
    setPayees(count);
    focusAfterRender(() => document.querySelector(`dialog [name="to-${count - 1}"]`));
  };
  return (
    <MoneyDialog title="New payment" close={close} requestOf={(values, id) => requestOf(values, id, payees)}>
      <div class="field-row">
        <Field label="From account" name="from" initial={from} isAccount required />
        <Field label="Amount" name="amount" placeholder="0.00" isAmount required />
      </div>
      {Array.from({ length: payees }, (_, i) => (
        <div key={i} class="field-row">
          <Field label={i === 0 ? 'To account' : `To account ${i + 1}`} name={`to-${i}`} isAccount required />
          {payees > 1 && <Field label={`Share ${i + 1}`} name={`part-${i}`} placeholder="The rest" />}
        </div>
      ))}
      {payees > 1 && (
        <small>A share is a percentage such as 85% or a fixed amount. Leave one empty for the rest.</small>
      )}
      <div class="actions">
        <button type="button" class="plain" onClick={() => changePayees(payees + 1)}>
          Split with another account
        </button>
        {payees > 1 && (
          <button type="button" class="plain" onClick={() => changePayees(payees - 1)}>
            Remove the last one
          </button>
        )}
      </div>
      <Field
        label={`Date (${TIME_ZONE})`}
        name="date"
        type="date"
        hint="The day on which it takes effect. Leave it empty for now."
      />
      <Field label="Labels" name="labels" placeholder="order=1234, reason=goodwill" />
      <label class="check">
        <input type="checkbox" name="hold" /> Put the amount on hold, to capture it later
      </label>
      <ForceField />
    </MoneyDialog>
  );
}

export function NewPayment({ from = '' }: { from?: string }) {
  if (!useIsAllowed('transfer')) return null;
  return (
    <WithDialog label="New payment" isPrimary>
      {(close) => <PaymentDialog from={from} close={close} />}
    </WithDialog>
  );
}
