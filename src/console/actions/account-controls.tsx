/** The dialogs that freeze an account and limit its spending. */
import { useState } from 'preact/hooks';
import { type Account, type SpendingLimit } from '../api/types';
import { FormDialog, type FormValues } from '../ui/dialog';
import { Field, SelectField } from '../ui/fields';
import { focusAfterRender } from '../ui/focus';
import { useAccess } from '../api/use-access';
import { shownZone } from '../format/time-zone';

const MAX_SPENDING_LIMITS = 8;
const newLimit = (): SpendingLimit => ({ per: 'day', time_zone: shownZone() });
const PERIODS = { transaction: 'Transaction', day: 'Day', week: 'Week', month: 'Month' };
const FREEZES: Readonly<Record<Account['frozen'], string>> = {
  debits: 'Debits',
  credits: 'Credits',
  all: 'Debits and credits',
  none: 'Nothing',
};

interface ControlProps {
  readonly account: Account;
  readonly close: () => void;
  readonly update: (change: object, close: () => void) => Promise<void>;
}

/** Returns an administrator's checkbox for a lock, and the field to send if it was changed. */
function useLock(wasLocked = false) {
  const [locked, setLocked] = useState(wasLocked);
  const field = useAccess()?.everywhere.includes('admin') && (
    <label class="check">
      <input type="checkbox" checked={locked} onChange={() => setLocked(!locked)} /> Only administrators can change this
    </label>
  );
  return { field, change: locked === wasLocked ? {} : { locked } };
}

/** Lifts only what the page shows as frozen, because somebody may have frozen the other side since it was loaded. */
function freezeChange(shown: Account['frozen'], chosen = ''): object {
  const lifted = (['debits', 'credits'] as const).filter(
    (side) => [side, 'all'].includes(shown) && ![side, 'all'].includes(chosen),
  );
  if (lifted.length === 2 || (chosen === 'none' && shown === 'none')) return { frozen: 'none' };
  return { ...(chosen !== 'none' && { frozen: chosen }), ...(lifted[0] && { unfreeze: lifted[0] }) };
}

export function FreezeDialog({ account, close, update }: ControlProps) {
  const lock = useLock(account.freeze_locked);
  return (
    <FormDialog
      title={`Freeze ${account.name}`}
      action="Save"
      close={close}
      submit={({ frozen }) => update({ ...freezeChange(account.frozen, frozen), ...lock.change }, close)}
    >
      <SelectField
        label="The account refuses"
        name="frozen"
        options={FREEZES}
        initial={account.frozen === 'none' ? 'debits' : account.frozen}
        hint="Existing holds can still be captured and voided, and forced transfers still pass."
      />
      {lock.field}
    </FormDialog>
  );
}

/** Returns no limit for a row that has neither an amount nor a count. */
function limitOfRow(values: FormValues, row: number): Partial<SpendingLimit>[] {
  const [amount, count, per, zone] = ['amount', 'count', 'per', 'zone'].map((name) => values[`${name}-${row}`]?.trim());
  if (!amount && !count) return [];
  if (count && !/^\d{1,10}$/.test(count)) throw new Error(`Payments ${row} must be a whole number, such as 20.`);
  return [
    {
      ...(per && { per }),
      ...(amount && { amount }),
      ...(count && { count: Number(count) }),
      ...(zone && { time_zone: zone }),
    },
  ];
}

function LimitFields({ limit, row }: { limit: SpendingLimit; row: number }) {
  return (
    <div class="limit-fields">
      <Field label={`Amount ${row}`} name={`amount-${row}`} initial={limit.amount ?? ''} placeholder="Any" isAmount />
      <Field label={`Payments ${row}`} name={`count-${row}`} initial={String(limit.count ?? '')} placeholder="Any" />
      <SelectField label={`Period ${row}`} name={`per-${row}`} options={PERIODS} initial={limit.per} />
      <Field label={`Time zone ${row}`} name={`zone-${row}`} initial={limit.time_zone} />
    </div>
  );
}

export function SpendingDialog({ account, close, update }: ControlProps) {
  const lock = useLock(account.limits_locked);
  const [rows, setRows] = useState(account.spending_limits.length > 0 ? account.spending_limits : [newLimit()]);
  const [usesChart, setUsesChart] = useState(account.spending_limits_from_chart === true);
  const addRow = (): void => {
    setRows([...rows, newLimit()]);
    focusAfterRender(() => document.querySelector(`dialog [name="amount-${rows.length + 1}"]`));
  };
  const submit = (values: FormValues): Promise<void> => {
    if (usesChart) return update({ spending_limits: 'default', ...lock.change }, close);
    const limits = rows.map((_, i) => limitOfRow(values, i + 1));
    // Only an edit of a shown limit asks to drop it. Otherwise the server keeps the limits that the page has not seen.
    const replace_limits = account.spending_limits.some(({ per, amount, count, time_zone }, i) => {
      const [now] = limits[i] ?? [];
      return (
        now?.per !== per ||
        now.time_zone !== time_zone ||
        (amount !== undefined && !now.amount) ||
        (count !== undefined && now.count === undefined)
      );
    });
    return update({ spending_limits: limits.flat(), replace_limits, ...lock.change }, close);
  };
  return (
    <FormDialog title="Limit spending" action="Save" close={close} submit={submit}>
      {!usesChart && (
        <div class="stack">
          {rows.map((limit, i) => (
            <LimitFields key={i} limit={limit} row={i + 1} />
          ))}
          <small>To remove a limit, empty its amount and payments. A new period starts from zero.</small>
          {rows.length < MAX_SPENDING_LIMITS && (
            <div class="actions">
              <button type="button" class="plain" onClick={addRow}>
                Add a limit
              </button>
            </div>
          )}
        </div>
      )}
      <label class="check">
        <input type="checkbox" checked={usesChart} onChange={() => setUsesChart(!usesChart)} /> Use the limits of the
        chart of accounts
      </label>
      {lock.field}
    </FormDialog>
  );
}
