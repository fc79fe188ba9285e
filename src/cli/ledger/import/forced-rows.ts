import { type ImportRow } from '../../../books/import-files/import-row';
import { type RowSink } from './row-sender';

/** Implements `--force` for the user's own files. */
export function withForcedRows(next: RowSink): RowSink {
  return {
    submit: (units, isWholeInput) =>
      next.submit(
        units.map(({ transaction, rows }) => ({ transaction, rows: rows.map(forced) })),
        isWholeInput,
      ),
  };
}

/** No limit refuses a post, a void or a balancing transfer, and force would change how much they move. */
function forced(row: ImportRow): ImportRow {
  const { transfer } = row;
  if (!transfer || transfer.kind === 'post' || transfer.kind === 'void' || transfer.balancing) return row;
  return { ...row, transfer: { force: true, ...transfer } };
}
