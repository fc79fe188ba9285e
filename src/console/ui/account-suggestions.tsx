import { type RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { apiPath, get } from '../api/http';
import { type Accounts } from '../api/types';
import { useAsync, useDebounced } from '../api/use-loaded';

const MAX_SUGGESTIONS = 8;

async function namesBeginningWith(prefix: string): Promise<string[]> {
  if (prefix === '') return [];
  const { accounts } = await get<Accounts>(apiPath(['accounts'], { prefix, page_size: MAX_SUGGESTIONS }));
  return accounts.map(({ name }) => name).filter((name) => name !== prefix);
}

/**
 * Suggests account names for the input whose `list` attribute is `id`. The input still works if loading the suggestions
 * fails.
 */
export function AccountSuggestions({ id, input }: { id: string; input: RefObject<HTMLInputElement | null> }) {
  const [typed, setTyped] = useState('');
  useEffect(() => {
    const element = input.current!;
    element.addEventListener('input', () => setTyped(element.value.trim()));
  }, []);
  const prefix = useDebounced(typed);
  const { value: names = [] } = useAsync(prefix, () => namesBeginningWith(prefix));
  return (
    <datalist id={id}>
      {names.map((name) => (
        <option key={name} value={name} />
      ))}
    </datalist>
  );
}
