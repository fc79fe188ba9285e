import { ACCOUNT_STATEMENT_SQL, TRANSFER_HISTORY_SQL } from './transfer-kind-views';

/**
 * Returns SQL for the subject that wrote the record of `row`. Each `callers` row covers a range of offsets in a batch.
 */
export function subjectSql(row: string): string {
  return `(SELECT CASE WHEN w.first_offset <= ${row}.log_offset THEN w.subject END FROM ledger.callers w
         WHERE w.partition = ${row}.partition AND w.last_offset >= ${row}.log_offset ORDER BY w.last_offset LIMIT 1)`;
}

/** Returns SQL that redefines a view, adding the subject as the last column. */
function viewWithSubjectSql(view: string, row: string, lastColumn: string): string {
  return view
    .replace('CREATE VIEW', 'CREATE OR REPLACE VIEW')
    .replace(`${lastColumn}\n  FROM`, `${lastColumn},\n       ${subjectSql(row)} AS subject\n  FROM`);
}

export const HISTORY_WITH_SUBJECT_SQL = viewWithSubjectSql(TRANSFER_HISTORY_SQL, 't', 't.group_size');
export const STATEMENT_WITH_SUBJECT_SQL = viewWithSubjectSql(ACCOUNT_STATEMENT_SQL, 'e', 'e.user_data');

/** Schema migration 10: the subject that wrote each record. */
export const CALLERS_MIGRATION = `
CREATE TABLE ledger.callers (
  partition integer NOT NULL,
  last_offset bigint NOT NULL,
  first_offset bigint NOT NULL,
  subject text COLLATE "C" NOT NULL,
  PRIMARY KEY (partition, last_offset)
);
COMMENT ON TABLE ledger.callers IS 'The caller that wrote each range of records. Records from unauthenticated callers are not listed.';

${HISTORY_WITH_SUBJECT_SQL}
${STATEMENT_WITH_SUBJECT_SQL}
COMMENT ON COLUMN ledger.transfer_history.subject IS 'The caller that requested the transfer. Null if it was not authenticated.';
COMMENT ON COLUMN ledger.account_statement.subject IS 'The caller that requested the transfer. Null if it was not authenticated.';
`;
