import { type Reasons } from '../reason-table';

export const ACCOUNTING_REASONS = {
  CHART_INVALID: [
    'INVALID_ARGUMENT',
    'The chart of accounts has too many entries, an entry without a type, one that an earlier entry hides, or one that would make imported money a negative asset.',
    'Correct the entry that the message names.',
  ],
  PATTERN_INVALID: [
    'INVALID_ARGUMENT',
    'The pattern is not an account name in which `*` stands for a whole segment.',
    'Write it like `sellers:*:payable`.',
  ],
  REPORT_TOO_LARGE: [
    'INVALID_ARGUMENT',
    'The report or the sums would have more than 10,000 rows.',
    'Give a smaller depth or a prefix, or sum by fewer labels. A trial balance as CSV has no limit.',
  ],
  CONVERSION_INVALID: [
    'INVALID_ARGUMENT',
    'The base currency, a rate or the list of ledgers of a report is not valid.',
    'Follow the message. A rate is a positive decimal with a point, as in `JPY:0.0061`.',
  ],
  RATE_MISSING: [
    'INVALID_ARGUMENT',
    'A report in a base currency covers a ledger that has postings but no rate.',
    'Give its rate, or choose the ledgers of the report with `ledgers`.',
  ],
  BOOKS_INCOMPLETE: [
    'FAILED_PRECONDITION',
    'The close or the report would have a wrong profit, because accounts are outside the chart, expired grants have not been swept, or a closing entry has emptied the income accounts. Any read by effective time also fails if its end divides a day that was written in an earlier time zone.',
    'Complete the chart, run `ledger sweep`, reverse the entry, or use the zone that the message names. A close or a report can also name the causes in `accept`.',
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
  ACCOUNTING_BUSY: [
    'RESOURCE_EXHAUSTED',
    'The node runs too many reconciliations and journal exports, or the account could not be locked.',
    'Try again when one has ended, or use another node.',
  ],
  STATEMENT_UNREADABLE: [
    'INVALID_ARGUMENT',
    'The file is not a bank statement that the node can read with these options.',
    'Follow the message. In the API, a flag such as `--dates dmy` is an entry of `options`.',
  ],
  STATEMENT_TOO_LARGE: [
    'INVALID_ARGUMENT',
    'The bank statement exceeds a limit of size, memory or time.',
    'Split it, and reconcile each part.',
  ],
  MATCH_INVALID: [
    'INVALID_ARGUMENT',
    'A decision about a statement line does not fit the statement or the transfers, so nothing was changed.',
    'Follow the message, or compare the statement again to see the current matches.',
  ],
  MONEY_IN_REQUIRED: [
    'INVALID_ARGUMENT',
    'Neither the matches nor the chart show on which side the account books money that comes in, so nothing was booked.',
    'Give `money_in`: `debit` for an asset account, and `credit` for one that `ledger import` filled.',
  ],
  JOURNAL_TOO_LARGE: [
    'INVALID_ARGUMENT',
    'The export of the journal exceeded its limit of memory or time.',
    'Export a shorter range.',
  ],
  JOURNAL_DIFFERS: [
    'FAILED_PRECONDITION',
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
