import { apiPath, write } from '../api/http';
import { reloadAll } from '../api/use-loaded';
import { type Payment } from '../transactions/payment';
import { FormDialog, type FormValues, WithDialog } from '../ui/dialog';
import { Field, parseLabels } from '../ui/fields';

/** Changes the labels of a transfer or a whole transaction. Only changes are sent, so those of others are kept. */
export function ChangeLabels({ payment: { id, isTransaction, labels } }: { payment: Payment }) {
  const submit = async (values: FormValues, close: () => void): Promise<void> => {
    const deleted = Object.keys(labels).filter((key) => `delete ${key}` in values);
    const change = { ...Object.fromEntries(deleted.map((key) => [key, null])), ...parseLabels(values['labels'] ?? '') };
    if (Object.keys(change).length > 0)
      await write(apiPath([isTransaction ? 'transactions' : 'transfers', id]), { labels: change }, 'PATCH');
    close();
    reloadAll();
  };
  return (
    <WithDialog label="Change labels">
      {(close) => (
        <FormDialog title="Change labels" action="Save" close={close} submit={(values) => submit(values, close)}>
          <Field
            label="Labels to set"
            name="labels"
            placeholder="status=shipped"
            hint="Deleted labels stay in the log, so enter no personal data."
          />
          {Object.entries(labels).map(([key, value]) => (
            <label key={key} class="check">
              <input type="checkbox" name={`delete ${key}`} /> Delete {key}={value}
            </label>
          ))}
        </FormDialog>
      )}
    </WithDialog>
  );
}
