/** The dialog for every action that moves money. It shows a form, then a dry run, and then sends the request. */
import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { CallError, write } from '../api/http';
import { type DryRun } from '../api/types';
import { reloadAll } from '../api/use-loaded';
import { FormDialog, type FormValues } from '../ui/dialog';
import { loadPreview, Preview, type PreviewData, type RequestFacts } from './preview';
import { forgetId, idFor, rememberId, unansweredRequest } from './request-ids';

type PathAndBody = readonly [path: string, body: object];

export interface MoneyRequest extends RequestFacts {
  readonly dryRun: PathAndBody;
  readonly commit: PathAndBody;
  /** The page to open afterwards. */
  readonly href?: string;
}

interface Review {
  readonly id: string;
  readonly content: string;
  readonly request: MoneyRequest;
  readonly preview: PreviewData;
}

async function commit({ id, content, request }: Review): Promise<void> {
  rememberId(content, id, request);
  try {
    await write(...request.commit);
  } catch (error) {
    if (error instanceof CallError && error.isOutcomeUnknown) {
      throw new Error(
        `${error.message} The request may have been applied. Confirm again to find out; it is never applied twice.`,
        { cause: error },
      );
    }
    // Forget the id only after the ledger has refused the request (422). After any other error, such as a rate limit,
    // an earlier attempt may have been applied, so a retry must use the same id.
    if (error instanceof CallError && error.status === 422) forgetId(content);
    throw error;
  }
  forgetId(content);
}

/** These refusals say that a hold has ended or shrunk, so a request that is still under way would get them too. */
const OUTDATED_RESULTS = [
  'pending_transfer_expired',
  'pending_transfer_already_voided',
  'pending_transfer_already_posted',
  'pending_transfer_amount_exceeded',
  'reversed_transfer_amount_exceeded',
];

interface MoneyDialogProps {
  readonly title: string;
  readonly close: () => void;
  readonly requestOf: (values: FormValues, id: string) => MoneyRequest;
  /**
   * Computes the request to send from the ledger's current state. The result of `requestOf` then only identifies the
   * request, so that a repetition gets the same id although the first attempt has changed that state.
   */
  readonly compute?: ((values: FormValues, id: string) => MoneyRequest) | undefined;
  readonly children: ComponentChildren;
}

export function MoneyDialog({ title, close, requestOf, compute = requestOf, children }: MoneyDialogProps) {
  const [review, setReview] = useState<Review>();
  const submit = async (values: FormValues): Promise<void> => {
    if (review) {
      await commit(review);
      close();
      if (review.request.href === undefined) reloadAll();
      else location.hash = review.request.href;
      return;
    }
    const content = JSON.stringify(requestOf(values, '').commit);
    const id = idFor(content);
    const request = unansweredRequest<MoneyRequest>(id) ?? compute(values, id);
    const [path, body] = request.dryRun;
    const dryRun = await write<DryRun>(path, { ...body, dry_run: true });
    // A computed request that the ledger now refuses may be out of date, and must not block the next attempt.
    const isFinal = dryRun.replayed || (compute !== requestOf && OUTDATED_RESULTS.includes(dryRun.result));
    if (isFinal && !['ok', 'transfer_under_way'].includes(dryRun.result)) forgetId(content);
    setReview({ id, content, request, preview: await loadPreview(dryRun, request) });
  };
  return (
    <FormDialog
      title={title}
      action={review ? 'Confirm' : 'Review'}
      isBlocked={review !== undefined && review.preview.result !== 'ok'}
      close={close}
      back={review && (() => setReview(undefined))}
      submit={submit}
    >
      <div class="stack" hidden={review !== undefined}>
        {children}
      </div>
      {review && <Preview {...review.preview} />}
    </FormDialog>
  );
}
