import { type Reasons } from '../reason-table';

export const HISTORY_REASONS = {
  NO_PROJECTION: [
    'UNAVAILABLE',
    'The node has no projection, which history queries need.',
    'Use another node, or start this one without `--database-url off`.',
  ],
  PROJECTION_PAUSED: [
    'UNAVAILABLE',
    "The node's projection is paused. The message says why.",
    'Use another node. Operators: see docs/postgres.md.',
  ],
  PROJECTION_BEHIND: [
    'UNAVAILABLE',
    "The node's projection did not catch up in time.",
    'Try again, allow more time, or use another node. `ledger status` shows the lag.',
  ],
  PROJECTION_FAILED: [
    'UNAVAILABLE',
    "The projection's database did not respond.",
    'Use another node, or try again later.',
  ],
  PROJECTION_UNAVAILABLE: [
    'UNAVAILABLE',
    'The node has no projection, or its projection has not caught up.',
    'Try again soon, or use another node. `ledger status` shows why a projection is paused.',
  ],
  HISTORY_BUSY: ['RESOURCE_EXHAUSTED', 'The node is running too many history queries.', 'Send fewer queries at once.'],
  HISTORY_RETIRED: [
    'OUT_OF_RANGE',
    "The query needs history that was retired from the node's database. `retired_before` says where the rest begins.",
    'Begin the range at that time or later, or ask a node that keeps the whole history.',
  ],
  OFFSET_NOT_REACHED: ['OUT_OF_RANGE', 'The log has not reached this offset yet.', 'Use an earlier offset.'],
  MOMENT_INVALID: [
    'INVALID_ARGUMENT',
    'A point in history must be either an offset or a time.',
    'Use an offset, a date, or a time such as 2024-05-31T12:00:00Z.',
  ],
  SQL_REFUSED: [
    'INVALID_ARGUMENT',
    'The SQL statement was rejected. The message says why.',
    'Correct the statement. Only read-only statements are allowed.',
  ],
  RESULT_TOO_LARGE: [
    'FAILED_PRECONDITION',
    'The result of the SQL statement has more than 10,000 rows or about a million characters.',
    'Read it in parts, with ORDER BY, a condition on the last key and LIMIT.',
  ],
  SQL_TIMEOUT: [
    'DEADLINE_EXCEEDED',
    'The statement took too long and was cancelled.',
    'Narrow the query, or use a longer --timeout.',
  ],
} satisfies Reasons;
