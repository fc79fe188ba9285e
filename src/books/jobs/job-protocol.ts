/** The messages between a node and the process of a job. The node calls one method at a time. */
import { type Reason } from '../../errors/catalogue';
import { type JournalWriter } from '../journal/journal-writer';
import { type Reconciler } from '../reconciliation/reconciler';

/** The object that does the work of each kind of job. */
export interface Jobs {
  readonly journal: JournalWriter;
  readonly reconciliation: Reconciler;
}

export interface JobCall {
  readonly method: string;
  readonly argument: unknown;
}

export type JobReply =
  | { readonly value: unknown }
  | { readonly refusal: { readonly reason: Reason; readonly field: string; readonly message: string } }
  | { readonly failure: string };

/** File descriptor of the pipe that closes when the node exits. */
export const CONTROL_PIPE_FD = 4;
