import { useEffect, useState } from 'preact/hooks';
import { CallError, get } from './http';
import { nodeUrl } from './node';
import { Store, useStore } from './store';

export interface Loaded<T> {
  readonly value: T | undefined;
  readonly error: Error | undefined;
}

/** Delay before a request is repeated if the node is down, starting or catching up. */
const RETRY_MS = 2_000;

const DEBOUNCE_MS = 150;

const reloadCount = new Store(0);

/** Reloads all data on the page, for example after a write. */
export function reloadAll(): void {
  reloadCount.set(reloadCount.value + 1);
}

/** Returns a text that changes whenever loaded data may be out of date. */
export function useDataVersion(): string {
  return `${useStore(reloadCount)} ${useStore(nodeUrl)}`;
}

/**
 * Calls `load` when `key` changes, and again every `intervalMs` while the tab is visible. If a call fails, the last
 * value that was loaded for the same key is kept.
 *
 * @param revision a change also calls `load`, but keeps the last value until the new one has arrived
 */
export function useAsync<T>(key: string, load: () => Promise<T>, intervalMs = 0, revision = ''): Loaded<T> {
  const [state, setState] = useState<Loaded<T> & { readonly key: string }>();
  const version = useDataVersion();
  useEffect(() => {
    let isMounted = true;
    let timer: number | undefined;
    const schedule = (delayMs: number): void => {
      if (delayMs > 0) timer = window.setTimeout(() => (document.hidden ? schedule(RETRY_MS) : void run()), delayMs);
    };
    const run = async (): Promise<void> => {
      const { value, error } = await load().then(
        (loaded) => ({ value: loaded, error: undefined }),
        (reason: Error) => ({ value: undefined, error: reason }),
      );
      if (!isMounted) return;
      setState((before) => ({ key, error, value: error && before?.key === key ? before.value : value }));
      const isTemporary = error instanceof CallError && (error.status === 503 || error.code === 'no_answer');
      schedule(isTemporary ? RETRY_MS : intervalMs);
    };
    void run();
    return () => {
      isMounted = false;
      clearTimeout(timer);
    };
  }, [key, intervalMs, version, revision]);
  return state?.key === key ? state : { value: undefined, error: undefined };
}

export function useLoaded<T>(path: string, intervalMs = 0): Loaded<T> {
  return useAsync(path, () => get<T>(path), intervalMs);
}

/**
 * Debounces typed text, so that not every keystroke causes a request. Returns the text as it was when the user last
 * paused.
 */
export function useDebounced(typed: string): string {
  const [text, setText] = useState('');
  useEffect(() => {
    const timer = setTimeout(() => setText(typed), DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  return text;
}
