/** The loading, empty and error states. */
import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { CallError, changeToken } from '../api/http';
import { type Loaded, reloadAll } from '../api/use-loaded';
import { FormDialog, WithDialog } from './dialog';
import { Field } from './fields';
import { type Tone } from './values';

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

/** Offers to sign in if an access token could help, and otherwise to try again. */
export function ErrorState({ error }: { error: Error }) {
  const needsToken = error instanceof CallError && error.needsToken;
  return (
    <div class="failure" role="alert">
      <p>{error.message}</p>
      {needsToken ? <SignIn /> : <button onClick={reloadAll}>Try again</button>}
    </div>
  );
}

function SignIn() {
  return (
    <WithDialog label="Sign in">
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
      <button aria-disabled={isBusy} onClick={start}>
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

export function LoadMore({ loadMore }: { loadMore: (() => Promise<void>) | undefined }) {
  return loadMore ? (
    <div class="card-foot">
      <TaskButton run={loadMore}>Load more</TaskButton>
    </div>
  ) : null;
}
