import { type ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';

export type FormValues = Readonly<Record<string, string>>;

interface WithDialogProps {
  readonly label: string;
  readonly isPrimary?: boolean;
  readonly children: (close: () => void) => ComponentChildren;
}

/** A button that opens a dialog. */
export function WithDialog({ label, isPrimary = false, children }: WithDialogProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button class={isPrimary ? 'primary' : undefined} aria-haspopup="dialog" onClick={() => setOpen(true)}>
        {label}
      </button>
      {isOpen && children(() => setOpen(false))}
    </>
  );
}

interface FormDialogProps {
  readonly title: string;
  /** The text of the submit button. */
  readonly action: string;
  readonly isBlocked?: boolean;
  readonly close: () => void;
  /** If set, the dialog has a button that returns to its previous step. */
  readonly back?: (() => void) | undefined;
  /**
   * Submits the form. If the promise rejects, the dialog shows the error. This function is not called again while a
   * call is in flight.
   */
  readonly submit: (values: FormValues) => Promise<void> | void;
  readonly children: ComponentChildren;
}

/**
 * Focuses the first field, preferring one that is still empty. In a dialog without fields, the title gets the focus.
 */
function focusFirstField(dialog: HTMLDialogElement): void {
  const fieldToFocus = ['input:invalid', 'input, select', 'h2']
    .map((selector) => dialog.querySelector<HTMLElement>(selector))
    .find(Boolean);
  fieldToFocus?.focus();
  if (fieldToFocus instanceof HTMLInputElement) fieldToFocus.select();
}

function useModal(hasPreviousStep: boolean) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current!;
    element.showModal();
    focusFirstField(element);
    return () => element.close();
  }, []);
  const hadPreviousStep = useRef(hasPreviousStep);
  useLayoutEffect(() => {
    if (hadPreviousStep.current === hasPreviousStep) return;
    // In the last step the title gets the focus, so that pressing Enter twice does not confirm the action by accident.
    if (hasPreviousStep) dialog.current!.querySelector('h2')!.focus();
    else focusFirstField(dialog.current!);
    hadPreviousStep.current = hasPreviousStep;
  }, [hasPreviousStep]);
  return dialog;
}

/** A modal form. The browser keeps the focus inside it and closes it on Escape. */
export function FormDialog({ title, action, isBlocked = false, close, back, submit, children }: FormDialogProps) {
  const dialog = useModal(back !== undefined);
  const titleId = useId();
  // A ref is used instead of state, because a second click can arrive before the next render updates the state.
  const isInFlight = useRef(false);
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error>();
  const handleSubmit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    if (isInFlight.current || isBlocked) return;
    isInFlight.current = true;
    setBusy(true);
    setError(undefined);
    try {
      await submit(Object.fromEntries(new FormData(event.target as HTMLFormElement)) as FormValues);
    } catch (reason) {
      setError(reason as Error);
    }
    isInFlight.current = false;
    setBusy(false);
  };
  const goBack = (): void => {
    setError(undefined);
    back?.();
  };
  return (
    <dialog
      ref={dialog}
      aria-labelledby={titleId}
      onClose={close}
      onCancel={(event) => isBusy && event.preventDefault()}
    >
      <form onSubmit={(event) => void handleSubmit(event)}>
        <h2 id={titleId} tabIndex={-1}>
          {title}
        </h2>
        {children}
        {error && (
          <div class="notice bad" role="alert">
            {error.message}
          </div>
        )}
        <div class="actions">
          <button type="button" disabled={isBusy} onClick={back ? goBack : close}>
            {back ? 'Back' : 'Cancel'}
          </button>
          {/* The second click of a double click must not confirm the step that the first click opened. */}
          <button
            class="primary"
            aria-disabled={isBusy || isBlocked}
            onClick={(event) => event.detail > 1 && event.preventDefault()}
          >
            {action}
          </button>
        </div>
      </form>
    </dialog>
  );
}
