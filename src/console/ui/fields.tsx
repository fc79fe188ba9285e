import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { setQuery, useRoute } from '../shell/router';

/** Preact types the attributes of an input as a union by `type`, so each type needs an object of its own. */
const TYPES = { text: { type: 'text' }, date: { type: 'date' }, password: { type: 'password' } } as const;

interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly type?: keyof typeof TYPES;
  readonly initial?: string;
  readonly placeholder?: string;
  readonly hint?: string;
  readonly required?: boolean;
  readonly isAmount?: boolean;
}

/** A field of a form. An amount is typed as text, because a number field would make it a float. */
export function Field({ label, name, type = 'text', initial = '', placeholder, hint, required, isAmount }: FieldProps) {
  const id = useId();
  const amount = isAmount && { pattern: '-?[0-9]+([.][0-9]+)?', title: 'An amount such as 1250.50', class: 'amount' };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        id={id}
        name={name}
        {...TYPES[type]}
        defaultValue={initial}
        placeholder={placeholder}
        required={required}
        autocomplete="off"
        aria-describedby={hint && `${id}-hint`}
        {...amount}
      />
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

/** Parses labels that are written as `order=1234, shop=berlin`. */
export function parseLabels(text: string): Record<string, string> {
  const pairs = text.split(/,(?=[^,]*=)/).filter((pair) => pair.trim() !== '');
  return Object.fromEntries(
    pairs.map((pair) => {
      const [key = '', ...value] = pair.split('=');
      return [key.trim(), value.join('=').trim()];
    }),
  );
}

/** Returns the query parameters of the API for a label filter. */
export function labelParameters(text = ''): Record<string, string> {
  return Object.fromEntries(Object.entries(parseLabels(text)).map(([key, value]) => [`label.${key}`, value || '""']));
}

/** A filter whose value is a parameter of the page's URL. It applies on Enter or when it loses the focus. */
export function Filter({
  label,
  name,
  type = 'text',
  placeholder,
}: Pick<FieldProps, 'label' | 'name' | 'type' | 'placeholder'>) {
  const value = useRoute().query[name] ?? '';
  // The value is set only when the URL changes, so that other renders keep what is being typed.
  const input = useSyncedInput(value);
  return (
    <label class="field">
      {label}
      <input
        ref={input}
        {...TYPES[type]}
        placeholder={placeholder}
        onChange={(event) => setQuery({ [name]: event.currentTarget.value.trim() })}
      />
    </label>
  );
}

function useSyncedInput(value: string) {
  const input = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    if (input.current!.value !== value) input.current!.value = value;
  }, [value]);
  return input;
}

export function SelectFilter({
  label,
  name,
  options,
}: {
  label: string;
  name: string;
  options: readonly (readonly [value: string, title: string])[];
}) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select
        id={id}
        value={useRoute().query[name] ?? ''}
        onChange={(event) => setQuery({ [name]: event.currentTarget.value })}
      >
        {options.map(([value, title]) => (
          <option key={value} value={value}>
            {title}
          </option>
        ))}
      </select>
    </div>
  );
}
