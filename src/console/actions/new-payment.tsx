import { useState } from 'preact/hooks';
import { apiPath } from '../api/http';
import { useIsAllowed } from '../api/use-access';
import { link } from '../shell/router';
import { type FormValues, WithDialog } from '../ui/dialog';
import { Field, parseLabels } from '../ui/fields';
import { focusAfterRender } from '../ui/focus';
import { ForceField } from './force-field';
import { MoneyDialog, type MoneyRequest } from './money-dialog';
import { CHOSEN_ZONE_PARAMETER, zoneOfWrites } from '../format/time-zone';

/**
 * Builds a destination. `part` is a share such as `85%` or `1/3`, or a fixed amount. Without a part, the destination is
 * filled up to the balance `upTo`, or else gets the remainder.
 */
function destinationOf(account: string, part: string, upTo: string): Readonly<Record<string, string>> {
  const destination = { account, ...(upTo !== '' && { up_to: upTo }) };
  if (part === '') return upTo === '' ? { account, share: 'remaining' } : destination;
  return /[%/]|^remaining$/.test(part) ? { ...destination, share: part } : { ...destination, amount: part };
}

/**
 * Builds the request from the form. A payment to one account is sent as a split with one destination, so that payments
 * and splits use the same dry run.
 */
function requestOf(values: FormValues, id: string, payees: number): MoneyRequest {
  const fieldValue = (name: string): string => values[name]?.trim() ?? '';
  const to = Array.from({ length: payees }, (_, i) =>
    destinationOf(fieldValue(`to-${i}`), fieldValue(`part-${i}`), fieldValue(`up-to-${i}`)),
  );
  const takesRest = to.some((payee) => payee['share'] === 'remaining');
  if (!takesRest && fieldValue('amount') !== 'all' && to.some((payee) => 'up_to' in payee)) {
    throw new Error(
      'The payees may lack less than this amount. Add a payee for the rest with “Split with another account”, and ' +
        'leave its share and its balance empty.',
    );
  }
  const source = {
    account: fieldValue('from'),
    ...(values['grants'] !== undefined && { grants: true }),
    ...(values['keep'] !== undefined && { keep: '0' }),
  };
  const body = {
    id,
    labels: parseLabels(fieldValue('labels')),
    send: { amount: fieldValue('amount'), from: [source], to },
    ...(fieldValue('date') !== '' && { effective_time: fieldValue('date'), ...CHOSEN_ZONE_PARAMETER }),
    ...(values['hold'] !== undefined && { kind: 'pending' }),
    ...(values['force'] !== undefined && { force: true }),
  };
  const call = [apiPath(['transactions']), body] as const;
  // A dry run has the payer's `spendable` only with `return_balances`.
  const dryRun = source.grants ? ([call[0], { ...body, return_balances: true }] as const) : call;
  const facts = { payer: source.account, ...(fieldValue('date') !== '' && { day: fieldValue('date') }) };
  return { dryRun, commit: call, href: link(['transactions', id]), ...facts };
}

interface NewPaymentProps {
  readonly label?: string;
  readonly from?: string;
  readonly to?: string;
  /** Whether the form begins with the choice to spend the payer's grants. */
  readonly withGrants?: boolean;
}

function Payees({ first, count, hasUpTo }: { first: string; count: number; hasUpTo: boolean }) {
  return (
    <>
      {Array.from({ length: count }, (_, i) => (
        <div key={i} class={count > 1 && hasUpTo ? 'field-row payee' : 'field-row'}>
          <Field
            label={i === 0 ? 'To account' : `To account ${i + 1}`}
            name={`to-${i}`}
            initial={i === 0 ? first : ''}
            isAccount
            required
          />
          {count > 1 && (
            <Field label={`Share ${i + 1}`} name={`part-${i}`} placeholder={hasUpTo ? 'Optional' : 'The rest'} />
          )}
          {hasUpTo && (
            <Field
              label={count > 1 ? `Up to balance ${i + 1}` : 'Up to balance'}
              name={`up-to-${i}`}
              placeholder="No limit"
              isAmount
            />
          )}
        </div>
      ))}
      {count > 1 && <small>A share is a percentage such as 85% or a fixed amount. Leave one empty for the rest.</small>}
      {hasUpTo && (
        <small>
          Payees are filled in order up to their balance, in credits minus debits, so 0 repays a debt. Leave one payee
          without a limit for the rest, or enter the amount “all” to pay only what they lack.
        </small>
      )}
    </>
  );
}

function PaymentDialog({ from = '', to = '', withGrants = false, close }: NewPaymentProps & { close: () => void }) {
  const [payees, setPayees] = useState(1);
  const [hasUpTo, setHasUpTo] = useState(false);
  const changePayees = (count: number): void => {
    setPayees(count);
    focusAfterRender(() => document.querySelector(`dialog [name="to-${count - 1}"]`));
  };
  return (
    <MoneyDialog title="New payment" close={close} requestOf={(values, id) => requestOf(values, id, payees)}>
      <div class="field-row">
        <Field label="From account" name="from" initial={from} isAccount required />
        <Field label="Amount" name="amount" placeholder="0.00" isAmount allowsAll required />
      </div>
      <Payees first={to} count={payees} hasUpTo={hasUpTo} />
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
      <label class="check">
        <input type="checkbox" name="grants" defaultChecked={withGrants} /> Spend the payer’s grants first
      </label>
      <label class="check">
        <input type="checkbox" name="keep" /> Keep the payer at 0 or above, without its overdraft
      </label>
      <label class="check">
        <input type="checkbox" onChange={({ currentTarget }) => setHasUpTo(currentTarget.checked)} /> Fill the payees
        only up to a balance
      </label>
      <Field
        label={`Date (${zoneOfWrites()})`}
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

export function NewPayment({ label, ...initial }: NewPaymentProps) {
  if (!useIsAllowed('transfer')) return null;
  return (
    <WithDialog label={label ?? 'New payment'} isPrimary={label === undefined}>
      {(close) => <PaymentDialog {...initial} close={close} />}
    </WithDialog>
  );
}
