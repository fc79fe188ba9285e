import { type Reasons } from '../reason-table';

export const ACCOUNTING = {
  CHART_INVALID: [
    'INVALID_ARGUMENT',
    'The chart of accounts has too many entries, an entry without a type, or one that an earlier entry hides.',
    'Correct the entry that the message names.',
  ],
  PATTERN_INVALID: [
    'INVALID_ARGUMENT',
    'The pattern is not an account name in which `*` stands for a whole segment.',
    'Write it like `sellers:*:payable`.',
  ],
  REPORT_TOO_LARGE: [
    'INVALID_ARGUMENT',
    'The report would have more than 10,000 rows.',
    'Give a smaller depth, or a prefix.',
  ],
  PERIOD_NOT_FOUND: [
    'NOT_FOUND',
    'The ledger was not closed at this time.',
    'List the closes with `ledger period list`.',
  ],
  PERIOD_NOT_SEALED: [
    'FAILED_PRECONDITION',
    'The period is closed, but its closing balances have not been sealed.',
    'Repeat the close on a node with a projection.',
  ],
  BALANCE_NOT_SEALED: [
    'NOT_FOUND',
    'The account had no posting before the close, so the seal does not contain it.',
    'Its closing balance was zero. Ask for a later close.',
  ],
  JOURNAL_DIFFERS: [
    undefined,
    "The transfers of an exported journal do not add up to the ledger's trial balance.",
    'Do not use the journal. Operators: run `ledger-node verify --projection`, and rebuild the projection if it differs.',
  ],
  SEAL_IN_PROGRESS: [
    'UNAVAILABLE',
    'The node is still computing the closing balances of a period.',
    'Repeat the call. The work continues meanwhile.',
  ],
  SEAL_MISMATCH: [
    'FAILED_PRECONDITION',
    "The closing balances in the node's projection differ from the seal in the log.",
    'Use another node. Operators: run `ledger-node verify --projection`, and rebuild the projection if it differs.',
  ],
} satisfies Reasons;
