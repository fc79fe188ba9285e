import { type ComponentChildren } from 'preact';
import { useCallback, useEffect, useState } from 'preact/hooks';
import { CallError, get, saveToken } from './api';
import { fieldValue } from './form-field';
import { useCurrentNode } from './node';

interface Loaded<T> {
  readonly value: T | undefined;
  readonly error: Error | undefined;
  readonly reload: () => void;
}

interface LoadState<T> {
  readonly path: string;
  readonly value: T | undefined;
  readonly error: Error | undefined;
}

/**
 * Fetches `path` while the component is mounted, and again every `intervalMs`. The last value is kept if a later
 * request fails.
 */
export function useLoaded<T>(path: string, intervalMs = 0): Loaded<T> {
  const [state, setState] = useState<LoadState<T>>({ path, value: undefined, error: undefined });
  const [reloadCount, setReloadCount] = useState(0);
  const reload = useCallback(() => setReloadCount((last) => last + 1), []);
  const node = useCurrentNode();
  useEffect(() => {
    let isMounted = true;
    let timer: number | undefined;
    const load = async (): Promise<void> => {
      const answer = await get<T>(path).then(
        (value) => ({ value, error: undefined }),
        (error: Error) => ({ value: undefined, error }),
      );
      if (!isMounted) return;
      setState((before) => ({
        path,
        ...answer,
        value: answer.value ?? (before.path === path ? before.value : undefined),
      }));
      if (intervalMs > 0) timer = window.setTimeout(() => void load(), intervalMs);
    };
    void load();
    return () => {
      isMounted = false;
      clearTimeout(timer);
    };
  }, [path, intervalMs, reloadCount, node]);
  const { value, error } = state.path === path ? state : { value: undefined, error: undefined };
  return { value, error, reload };
}

/** Shows an error, with a form for an access token if one could help. */
export function ErrorAlert({ error, retry }: { error: Error | undefined; retry: () => void }) {
  if (!error) return <p role="status" />;
  return (
    <div role="alert" class="fault">
      <p>{error.message}</p>
      {error instanceof CallError && error.needsToken && <TokenForm done={retry} />}
    </div>
  );
}

function TokenForm({ done }: { done: () => void }) {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    saveToken(fieldValue(event, 'token'));
    done();
  };
  return (
    <form onSubmit={submit}>
      <label>
        Access token <input name="token" type="password" autocomplete="off" required />
      </label>{' '}
      <button>Use it</button> <small>Kept until this tab is closed.</small>
    </form>
  );
}

/** Renders `children` with the loaded value, or shows the error or a loading message. */
export function Loading<T>({ of, children }: { of: Loaded<T>; children: (value: T) => ComponentChildren }) {
  return (
    <>
      <ErrorAlert error={of.error} retry={of.reload} />
      {of.value === undefined ? !of.error && <p>Loading…</p> : children(of.value)}
    </>
  );
}
