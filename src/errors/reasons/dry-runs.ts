import { type Reasons } from '../reason-table';

export const DRY_RUN_REASONS = {
  DRY_RUN_UNDER_WAY: [
    'RESOURCE_EXHAUSTED',
    'The node runs one large dry run at a time, and another is in progress.',
    'Wait, or use another node. The client does both until its deadline.',
  ],
  DRY_RUN_TOO_LARGE: [
    'FAILED_PRECONDITION',
    "The node's state exceeds 1 GiB, or the dry run needs more than 3 GiB of memory.",
    'Use a smaller dry run. A single call needs no copy of the state.',
  ],
  DRY_RUN_TOO_WIDE: [
    'FAILED_PRECONDITION',
    'Until the cluster has finished its upgrade, a node that lacks partitions dry-runs at most 50 transfers or transactions that may cross partitions.',
    'Use `DryRunStream`, as the client does if it is permitted to, or fewer transfers.',
  ],
  DRY_RUN_IDLE: [
    'DEADLINE_EXCEEDED',
    'The caller sent nothing, or read no responses, for a minute.',
    'Restart the dry run.',
  ],
  DRY_RUN_TOO_LONG: ['DEADLINE_EXCEEDED', 'The dry run reached its limit of ten minutes.', 'Use a smaller dry run.'],
  DRY_RUN_ENDED: [
    'UNAVAILABLE',
    'The copy of the state that the dry run was using is no longer available.',
    'Restart the dry run. If the error repeats, see the message for the cause.',
  ],
} satisfies Reasons;
