import { FIX_REQUEST_ADVICE, type Reasons } from '../reason-table';

export const PROOF_REASONS = {
  PROOF_NOT_AVAILABLE: [
    'UNAVAILABLE',
    'No reachable node has the part of the log that the proof needs.',
    'Try again when more nodes are up. Entries that all nodes have deleted can no longer be proven.',
  ],
  PROOF_TOO_LARGE: [
    'RESOURCE_EXHAUSTED',
    "The transfer's batch is too large to fit in a response.",
    'This transfer cannot be proven.',
  ],
  HEAD_SIZE_INVALID: [
    'INVALID_ARGUMENT',
    'The size of the older head is missing, or is greater than the size of the newer head.',
    FIX_REQUEST_ADVICE,
  ],
  HEAD_BEYOND_LOG: [
    'OUT_OF_RANGE',
    'The head covers more entries than the log has: either it belongs to a different log, or acknowledged entries were lost.',
    'Compare the cluster id in the head with the one that `ledger keys` prints. If they match, keep the head, because it proves the data loss.',
  ],
  NO_NODE_KEY: ['FAILED_PRECONDITION', 'The node has no signing key.', 'Use another node.'],
  PROOF_INVALID: [
    'INVALID_ARGUMENT',
    'The proof is invalid, or a file cannot be read. The message has the details.',
    'Do not rely on this proof.',
  ],
} satisfies Reasons;
