import { apiPath, write } from '../api/http';
import { type Webhooks } from '../api/types';
import { reloadAll } from '../api/use-loaded';
import { FormDialog, type FormValues, WithDialog } from '../ui/dialog';
import { Field } from '../ui/fields';

type Webhook = Webhooks['webhooks'][number];
type Filter = Readonly<Record<string, readonly (string | number)[]>>;

const FILTER_LISTS = {
  events: { accounts: 'Accounts', ledgers: 'Ledgers', event_types: 'Event types' },
  records: { accounts: 'Accounts', ledgers: 'Ledgers', commands: 'Commands', results: 'Results' },
} as const;
const NUMBERS = { batch_size: 'Batch size', concurrency: 'Concurrency' } as const;

/** An item that contains a comma or a quote is written in quotes, as in JSON. */
function listText(items: readonly (string | number)[] = []): string {
  return items.map((item) => (/[,"]/.test(String(item)) ? JSON.stringify(item) : item)).join(', ');
}

function parseList(text: string): string[] {
  const items = Array.from(text.matchAll(/\s*("(?:[^"\\]|\\.)*"|[^,]+)/g), ([, item = '']) => item.trim());
  return items.filter((item) => item !== '').map((item) => (/^".*"$/.test(item) ? (JSON.parse(item) as string) : item));
}

const allText = (label: string): string => `Deliver for all ${label.toLowerCase()}`;

function keysOf<T extends object>(labels: T): (keyof T & string)[] {
  return Object.keys(labels) as (keyof T & string)[];
}

/** Changes a webhook. Only changed settings are sent, because the listed URL may have hidden parts. */
export function EditWebhook({ webhook }: { webhook: Webhook }) {
  const labels: Readonly<Record<string, string>> = FILTER_LISTS[webhook.format ?? 'records'];
  const filter = (webhook.filter ?? {}) as Filter;
  const initial: FormValues = {
    url: webhook.url,
    ...Object.fromEntries(keysOf(labels).map((list) => [list, listText(filter[list])])),
    ...Object.fromEntries(keysOf(NUMBERS).map((name) => [name, String(webhook[name] ?? 1)])),
  };
  const submit = async (values: FormValues, close: () => void): Promise<void> => {
    const valueOf = (name: string): string => values[name]?.trim() ?? '';
    const isChanged = (name: string): boolean => valueOf(name) !== initial[name];
    const change: Record<string, unknown> = isChanged('url') ? { url: valueOf('url') } : {};
    const cleared = keysOf(labels).filter((list) => values[`all-${list}`] !== undefined);
    const lists = keysOf(labels).filter((list) => isChanged(list) && !cleared.includes(list));
    const emptied = lists.find((list) => parseList(valueOf(list)).length === 0);
    if (emptied)
      throw new Error(`${labels[emptied]} is empty. To remove this filter, tick “${allText(labels[emptied]!)}”.`);
    if (lists.length > 0) change['filter'] = Object.fromEntries(lists.map((list) => [list, parseList(valueOf(list))]));
    if (cleared.length > 0) change['clear_filter'] = cleared;
    for (const name of keysOf(NUMBERS).filter(isChanged)) {
      if (!/^\d+$/.test(valueOf(name))) throw new Error(`${NUMBERS[name]} must be a whole number.`);
      change[name] = Number(valueOf(name));
    }
    if (Object.keys(change).length > 0) await write(apiPath(['webhooks', webhook.name]), change, 'PATCH');
    close();
    reloadAll();
  };
  const field = (name: string, label: string, hint: string, required = false) => (
    <Field key={name} name={name} label={label} initial={initial[name] ?? ''} hint={hint} required={required} />
  );
  return (
    <WithDialog label="Edit">
      {(close) => (
        <FormDialog title={`Edit ${webhook.name}`} action="Save" close={close} submit={(form) => submit(form, close)}>
          {field('url', 'URL', 'Waiting deliveries go to the new URL, with the same secret.', true)}
          {keysOf(labels).map((list) => [
            field(
              list,
              labels[list]!,
              filter[list] ? 'Separated by commas.' : 'Separated by commas. There is no such filter yet.',
            ),
            filter[list] && (
              <label key={`all-${list}`} class="check">
                <input type="checkbox" name={`all-${list}`} /> {allText(labels[list]!)}
              </label>
            ),
          ])}
          {field('batch_size', NUMBERS.batch_size, 'From 1 to 1,000. Above 1, each body is a JSON array.', true)}
          {field('concurrency', NUMBERS.concurrency, 'From 1 to 64 requests at once for each partition.', true)}
        </FormDialog>
      )}
    </WithDialog>
  );
}
