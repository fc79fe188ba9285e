import { type ComponentChildren } from 'preact';
import { useCallback, useEffect, useState } from 'preact/hooks';
import { CallError, get, useToken } from './api';
import { typedIn } from './form-field';
import { useCurrentNode } from './node';

interface Loaded<T> {
  readonly value: T | undefined;
  readonly error: Error | undefined;
  readonly reload: () => void;
}

interface Answer<T> {
  readonly path: string;
  readonly value: T | undefined;
  readonly error: Error | undefined;
}

/**
 * Fetches `path` while the component is mounted, and again every `intervalMs`. The last value is kept if a later
 * request fails.
 */
export function useLoaded<T>(path: string, everyMs = 0): Loaded<T> {
  const [found, setFound] = useState<Answer<T>>({ path, value: undefined, error: undefined });
  const [round, setRound] = useState(0);
  const reload = useCallback(() => setRound((last) => last + 1), []);
  const node = useCurrentNode();
  useEffect(() => {
    let isShown = true;
    let timer: number | undefined;
    const load = async (): Promise<void> => {
      const answer = await get<T>(path).then(
        (value) => ({ value, error: undefined }),
        (error: Error) => ({ value: undefined, error }),
      );
      if (!isShown) return;
      setFound((before) => ({
        path,
        ...answer,
        value: answer.value ?? (before.path === path ? before.value : undefined),
      }));
      if (everyMs > 0) timer = window.setTimeout(() => void load(), everyMs);
    };
    void load();
    return () => {
      isShown = false;
      clearTimeout(timer);
    };
  }, [path, everyMs, round, node]);
  const { value, error } = found.path === path ? found : { value: undefined, error: undefined };
  return { value, error, reload };
}

/** Shows an error, with a form for an access token if one could help. */
export function Fault({ error, retry }: { error: Error | undefined; retry: () => void }) {
  if (!error) return <p role="status" />;
  return (
    <div role="alert" class="fault">
      <p>{error.message}</p>
      {error instanceof CallError && error.asksForToken && <TokenForm done={retry} />}
    </div>
  );
}

function TokenForm({ done }: { done: () => void }) {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    useToken(typedIn(event, 'token'));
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
      <Fault error={of.error} retry={of.reload} />
      {of.value === undefined ? !of.error && <p>Loading…</p> : children(of.value)}
    </>
  );
}
