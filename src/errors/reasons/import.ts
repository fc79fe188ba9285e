import { type Reasons } from '../reason-table';

export const IMPORT_REASONS = {
  MALFORMED_ROW: [
    undefined,
    'The row cannot be read, or is not a valid transfer or account. It was not sent.',
    'Correct the row and import it again. Its id is still free.',
  ],
  HOLD_OVERDUE: [
    undefined,
    'A hold is still open after its expiry, so the import cannot continue.',
    'Check `ledger health`, and import the file again.',
  ],
  FILE_HAS_MISTAKES: [
    'INVALID_ARGUMENT',
    'Some rows of the file are invalid or would be refused. No rows were sent, and no ids were used.',
    'Correct the listed lines. `ledger import --row-by-row` imports the other rows anyway.',
  ],
  BALANCES_DIFFER: [
    undefined,
    '`ledger compare-balances` found accounts whose balances differ from those in the file.',
    'Compare earlier dates with `--before` to find the first difference, and then read the statement of the account.',
  ],
  NAME_TAKEN: [undefined, 'Another user has already signed up with this name.', 'Choose another name.'],
  CLUSTER_HAS_DATA: [
    undefined,
    '`ledger bench` was pointed at a cluster that has other data, and its payments would stay there.',
    'Use a cluster of its own, or pass `--yes`.',
  ],
  ROWS_REFUSED: [
    undefined,
    'The import finished, but some rows were refused (or, in a dry run, would be refused).',
    'Check the file of refused rows, which gives the result for each row.',
  ],
  SCRIPT_FAILED: [
    undefined,
    'A `ledger shell` script stopped at its first failure, or ended inside a transaction.',
    'Correct the reported line. The commands before it were applied, except those in an uncommitted transaction.',
  ],
  INTERRUPTED: [
    undefined,
    'An import or a long listing was interrupted before it finished.',
    'Continue an import with --resume, or import the whole file again. No row is applied twice.',
  ],
} satisfies Reasons;
