/** Opens, closes, reopens and freezes accounts, and changes their limits. */
import { apiPath, write } from '../api/http';
import { type Account } from '../api/types';
import { useIsAllowed } from '../api/use-access';
import { reloadAll } from '../api/use-loaded';
import { link } from '../shell/router';
import { FormDialog, type FormValues, WithDialog } from '../ui/dialog';
import { Field, parseLabels } from '../ui/fields';
import { FreezeDialog, SpendingDialog } from './account-controls';

export function OpenAccount({ ledger }: { ledger: string }) {
  const submit = async ({ name = '', min, max, unlimited, labels = '' }: FormValues): Promise<void> => {
    const limits = {
      ...(min && { min_balance: min }),
      ...(max && { max_balance: max }),
      no_min_balance: unlimited !== undefined,
    };
    const account = await write<Account>(apiPath(['accounts']), {
      name,
      ledger,
      labels: parseLabels(labels),
      ...limits,
    });
    location.hash = link(['accounts', account.name]);
  };
  if (!useIsAllowed('open')) return null;
  return (
    <WithDialog label="Open account" isPrimary>
      {(close) => (
        <FormDialog title={`Open an account in ${ledger}`} action="Open" close={close} submit={submit}>
          <Field
            label="Name"
            name="name"
            hint="Colons place it in the tree, as in sellers:s42:payable. It can never be erased, so use no personal data."
            required
          />
          <div class="field-row">
            <Field label="Minimum balance" name="min" placeholder="Default" isAmount />
            <Field label="Maximum balance" name="max" placeholder="Default" isAmount />
          </div>
          <label class="check">
            <input type="checkbox" name="unlimited" /> No minimum, as for a bank account that funds others
          </label>
          <Field label="Labels" name="labels" placeholder="country=DE" />
        </FormDialog>
      )}
    </WithDialog>
  );
}

const REMOVALS = { min: 'Remove the minimum', max: 'Remove the maximum' } as const;

function LimitRemoval({ side }: { side: keyof typeof REMOVALS }) {
  return (
    <label class="check">
      <input type="checkbox" name={`no-${side}`} /> {REMOVALS[side]}
    </label>
  );
}

/** Has only what the user has changed, so that it does not undo another person's change of the other limit. */
function limitChangeOf(account: Account, values: FormValues): object {
  const change: Record<string, string | boolean> = {};
  for (const side of ['min', 'max'] as const) {
    const [field, text = ''] = [`${side}_balance` as const, values[side]];
    if (values[`no-${side}`] !== undefined) change[`no_${field}`] = true;
    else if (text === (account[field] ?? '')) continue;
    else if (text === '') throw new Error(`A limit is empty. Enter an amount, or tick “${REMOVALS[side]}”.`);
    else change[field] = text;
  }
  return change;
}

export function AccountActions({ account }: { account: Account }) {
  const { name, closed, frozen, min_balance: min, max_balance: max } = account;
  const update = async (change: object, close: () => void): Promise<void> => {
    await write(apiPath(['accounts', name]), change, 'PATCH');
    close();
    reloadAll();
  };
  const verb = closed ? 'Reopen' : 'Close';
  if (!useIsAllowed('open')) return null;
  return (
    <>
      <WithDialog label="Change limits">
        {(close) => (
          <FormDialog
            title="Change limits"
            action="Save"
            close={close}
            submit={(values) => {
              const change = limitChangeOf(account, values);
              return Object.keys(change).length === 0 ? close() : update(change, close);
            }}
          >
            <Field
              label="Minimum balance"
              name="min"
              initial={min ?? ''}
              hint="Credits minus debits, zero or less."
              placeholder={min === null ? 'No limit' : ''}
              isAmount
            />
            {min !== null && <LimitRemoval side="min" />}
            <Field
              label="Maximum balance"
              name="max"
              initial={max ?? ''}
              hint="Credits minus debits, zero or more."
              placeholder={max === null ? 'No limit' : ''}
              isAmount
            />
            {max !== null && <LimitRemoval side="max" />}
          </FormDialog>
        )}
      </WithDialog>
      <WithDialog label="Limit spending">
        {(close) => <SpendingDialog account={account} close={close} update={update} />}
      </WithDialog>
      <WithDialog label={frozen === 'none' ? 'Freeze' : 'Change freeze'}>
        {(close) => <FreezeDialog account={account} close={close} update={update} />}
      </WithDialog>
      <WithDialog label={`${verb} account`}>
        {(close) => (
          <FormDialog
            title={`${verb} ${name}?`}
            action={verb}
            close={close}
            submit={() => update({ closed: !closed }, close)}
          >
            <p>
              {closed
                ? 'The account will accept transfers again.'
                : 'The account will refuse new transfers. Its balance and history stay, and you can reopen it.'}
            </p>
          </FormDialog>
        )}
      </WithDialog>
    </>
  );
}
