import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { setQuery, useRoute } from '../shell/router';
import { AccountSuggestions } from './account-suggestions';

/**
 * The attributes for each type of input. In Preact's types, the attributes are a union discriminated by `type`, so each
 * input type needs its own object.
 */
const INPUT_TYPES = {
  text: { type: 'text' },
  date: { type: 'date', min: '1970-01-01', max: '9999-12-31' },
  password: { type: 'password' },
  file: { type: 'file' },
} as const;

interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly type?: keyof typeof INPUT_TYPES;
  readonly initial?: string;
  readonly placeholder?: string;
  readonly hint?: string;
  readonly required?: boolean;
  readonly isAmount?: boolean;
  /** Whether the amount can also be the word `all`. */
  readonly allowsAll?: boolean;
  /** Whether the names of accounts are suggested. */
  readonly isAccount?: boolean;
}

/**
 * A field of a form. An amount uses a text input, because a number input would turn the amount into a floating-point
 * number.
 */
export function Field({
  label,
  name,
  type = 'text',
  initial = '',
  placeholder,
  hint,
  required,
  isAmount,
  allowsAll,
  isAccount,
}: FieldProps) {
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const amountAttributes = isAmount && {
    pattern: `-?[0-9]+([.][0-9]+)?${allowsAll ? '|all' : ''}`,
    title: `An amount such as 1250.50${allowsAll ? ', or “all”' : ''}`,
    class: 'amount',
  };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        ref={input}
        id={id}
        name={name}
        {...(isAccount ? { list: `${id}-names` } : INPUT_TYPES[type])}
        defaultValue={initial}
        placeholder={placeholder}
        required={required}
        autocomplete="off"
        aria-describedby={hint && `${id}-hint`}
        {...amountAttributes}
      />
      {isAccount && <AccountSuggestions id={`${id}-names`} input={input} />}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

interface SelectFieldProps extends Pick<FieldProps, 'label' | 'name' | 'hint' | 'initial'> {
  /** The title of each option, by value. Without `initial`, the first option is selected. */
  readonly options: Readonly<Record<string, string>>;
  readonly onChange?: (value: string) => void;
}

export function SelectField({ label, name, hint, initial, options, onChange }: SelectFieldProps) {
  const id = useId();
  const select = useRef<HTMLSelectElement>(null);
  // The value is set only once, so that a refresh of the page's data keeps what the user has chosen.
  useLayoutEffect(() => {
    if (initial !== undefined) select.current!.value = initial;
  }, []);
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select
        ref={select}
        id={id}
        name={name}
        aria-describedby={hint && `${id}-hint`}
        onChange={({ currentTarget }) => onChange?.(currentTarget.value)}
      >
        {Object.entries(options).map(([value, title]) => (
          <option key={value} value={value}>
            {title}
          </option>
        ))}
      </select>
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

/**
 * A filter field whose value is a parameter of the page's URL. The filter is applied when the user presses Enter or
 * leaves the field.
 */
export function Filter({
  label,
  name,
  type = 'text',
  placeholder,
  isAccount,
}: Pick<FieldProps, 'label' | 'name' | 'type' | 'placeholder' | 'isAccount'>) {
  const id = useId();
  const value = useRoute().query[name] ?? '';
  // The value is set only when the URL changes, so that other renders keep what is being typed.
  const input = useSyncedInput(value);
  const apply = ({ validity, value: typed }: HTMLInputElement): void => {
    // Ignore incomplete years: while the user types 2026, a date field reports the years 2, 20 and 202.
    if (!validity.rangeUnderflow) setQuery({ [name]: typed.trim() });
  };
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        ref={input}
        id={id}
        class={value === '' ? 'unset' : undefined}
        {...(isAccount ? { list: `${id}-names` } : INPUT_TYPES[type])}
        placeholder={placeholder}
        onChange={({ currentTarget }) => apply(currentTarget)}
      />
      {isAccount && <AccountSuggestions id={`${id}-names`} input={input} />}
    </div>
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
