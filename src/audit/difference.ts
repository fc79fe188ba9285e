/** What the audit reports, and what the operator should do about it. */
import { formatMinor } from '../ledger/commands/amounts';
import { type LedgerView } from '../ledger/reader';

const RESTORE_ADVICE =
  'Stop the clients, keep all data directories, and follow "The audit fails" in docs/recovery.md. "ledger audit" shows the details.';
const PROGRESS_ADVICE =
  'Solve the other problems of "ledger health" first. If it lasts, restart this node, so that another one leads the partition.';

export const ADVICE = {
  ledger_unbalanced: RESTORE_ADVICE,
  in_transit_unbalanced: RESTORE_ADVICE,
  held_amount_wrong: RESTORE_ADVICE,
  entries_lost:
    'The ledger refuses writes. Stop all nodes, keep all data directories, and follow "A partition has lost entries" in docs/recovery.md.',
  hold_overdue: PROGRESS_ADVICE,
  request_stuck: PROGRESS_ADVICE,
  projection_differs:
    'Do not trust history, reports or SQL of this node. Stop it, and run "ledger-node rebuild-projection"; see docs/recovery.md.',
} as const;

/** The cause that health reports for a node that has not audited its books yet. It is not a difference. */
export const AUDIT_PENDING = 'audit_pending';

export interface Difference {
  readonly cause: keyof typeof ADVICE;
  /** The code of the ledger. Absent if the difference concerns no single ledger. */
  readonly ledger?: string;
  readonly partitions: readonly number[];
  /** A decimal at the ledger's scale. */
  readonly amount?: string;
  /** The ids of up to MAX_REQUESTS requests that are involved, as far as they are known. */
  readonly requests?: readonly string[];
  /** Names all of the above, except for the requests. */
  readonly message: string;
}

export const MAX_REQUESTS = 10;

export function amountText(minor: bigint, { scale }: Pick<LedgerView, 'scale'>): string {
  return formatMinor(minor, scale);
}

/** Returns the message together with the requests. */
export function describe({ message, requests = [] }: Pick<Difference, 'message' | 'requests'>): string {
  return requests.length === 0 ? message : `${message} Requests: ${requests.join(', ')}.`;
}
