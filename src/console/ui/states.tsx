/** The loading, empty and error states. */
import { type ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { CallError, changeToken, hasToken } from '../api/http';
import { type Loaded, reloadAll } from '../api/use-loaded';
import { FormDialog, WithDialog } from './dialog';
import { Field } from './fields';
import { focusAfterRender } from './focus';
import { type Tone } from './values';

/** The titles of errors, by HTTP status. */
const ERROR_TITLES: Readonly<Record<number, string>> = {
  401: 'You are not signed in',
  403: 'You do not have the permission to see this',
  404: 'Nothing was found',
};
const SIGN_IN_LABELS: Readonly<Record<number, string>> = { 401: 'Sign in', 403: 'Sign in with another key' };

export function Notice({ tone, children }: { tone: Tone; children: ComponentChildren }) {
  return (
    <div class={`notice ${tone}`} role={tone === 'bad' || tone === 'warning' ? 'alert' : 'status'}>
      {children}
    </div>
  );
}

export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      {children && <p>{children}</p>}
    </div>
  );
}

export function Skeleton() {
  return (
    <div class="skeleton" role="status" aria-label="Loading">
      <span />
      <span />
      <span />
    </div>
  );
}

/** Shows an error. If an access token could help, offers to sign in. Otherwise offers to try again. */
export function ErrorState({ error }: { error: Error }) {
  const status = error instanceof CallError ? error.status : 0;
  const signInLabel = SIGN_IN_LABELS[status];
  if (error instanceof CallError && error.code === 'no_projection') {
    return (
      <div class="failure" role="alert">
        <strong>This node keeps no history</strong>
        <p>Lists, statements and reports need a projection. Open the console of a node that has one.</p>
      </div>
    );
  }
  return (
    <div class="failure" role="alert">
      <strong>{ERROR_TITLES[status] ?? 'This could not be loaded'}</strong>
      <p>{status === 401 && !hasToken() ? 'This ledger needs an access key or a JWT.' : error.message}</p>
      {signInLabel === undefined ? <button onClick={reloadAll}>Try again</button> : <SignIn label={signInLabel} />}
    </div>
  );
}

function SignIn({ label }: { label: string }) {
  return (
    <WithDialog label={label}>
      {(close) => (
        <FormDialog title="Sign in" action="Sign in" close={close} submit={({ token }) => changeToken(token?.trim())}>
          <Field
            label="Access key or JWT"
            name="token"
            type="password"
            required
            hint="It is kept until you close this tab."
          />
        </FormDialog>
      )}
    </WithDialog>
  );
}

/** Renders `children` with the loaded value, or shows the error or a placeholder. */
export function Loading<T>({ of, children }: { of: Loaded<T>; children: (value: T) => ComponentChildren }) {
  return (
    <>
      {of.error && <ErrorState error={of.error} />}
      {of.value === undefined ? !of.error && <Skeleton /> : children(of.value)}
    </>
  );
}

/** A button for work that takes a while and can fail. */
export function TaskButton({ run, children }: { run: () => Promise<void>; children: ComponentChildren }) {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error>();
  const start = (): void => {
    if (isBusy) return;
    setBusy(true);
    setError(undefined);
    void run()
      .catch(setError)
      .finally(() => setBusy(false));
  };
  return (
    <>
      <button type="button" aria-disabled={isBusy} onClick={start}>
        {isBusy ? 'Working…' : children}
      </button>
      {error && (
        <span class="error-text" role="alert">
          {error.message}
        </span>
      )}
    </>
  );
}

/**
 * The button below a table that loads more rows. The first new row then gets the focus, because the button moves down
 * past the new rows.
 */
export function LoadMore({ loadMore }: { loadMore: (() => Promise<void> | void) | undefined }) {
  const footer = useRef<HTMLDivElement>(null);
  if (!loadMore) return null;
  const run = async (): Promise<void> => {
    const card = footer.current!.parentElement!;
    const shown = card.querySelectorAll('tbody tr').length;
    await loadMore();
    focusAfterRender(() => card.querySelectorAll('tbody tr')[shown]);
  };
  return (
    <div class="card-foot" ref={footer}>
      <TaskButton run={run}>Load more</TaskButton>
    </div>
  );
}
