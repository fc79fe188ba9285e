import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { LoadMore } from './states';

const ROWS_PER_STEP = 100;

export interface Column<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** Whether the column has numbers, which are right-aligned. */
  readonly isNumber?: boolean;
  /** Whether the column is hidden on a phone, so that the amounts stay on screen. */
  readonly isOptional?: boolean;
}

interface TableProps<Row> {
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  /** Whether a click anywhere in a row follows the row's first link. */
  readonly hasRowLinks?: boolean;
  /** The content that is shown instead of the table if there are no rows. */
  readonly emptyState?: ComponentChildren;
}

export function classOf({ isNumber, isOptional }: Pick<Column<never>, 'isNumber' | 'isOptional'>): string {
  return `${isNumber ? 'number' : ''} ${isOptional ? 'optional' : ''}`;
}

function followRowLink({ target }: MouseEvent): void {
  if (!(target instanceof Element) || target.closest('a, button') || getSelection()?.isCollapsed === false) return;
  target.closest('tr')?.querySelector('a')?.click();
}

export function Table<Row>({ label, columns, rows, hasRowLinks = false, emptyState: empty }: TableProps<Row>) {
  if (rows.length === 0) return <>{empty}</>;
  return (
    <table aria-label={label}>
      <thead>
        <tr>
          {columns.map((column) => (
            <th key={column.title} scope="col" class={classOf(column)}>
              {column.title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody class={hasRowLinks ? 'row-links' : undefined} onClick={hasRowLinks ? followRowLink : undefined}>
        {rows.map((row, i) => (
          <tr key={i}>
            {columns.map((column) => (
              <td key={column.title} class={classOf(column)}>
                {column.cell(row)}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** A table whose rows are all loaded, but which may have too many rows to draw at once. */
export function LongTable<Row>({ rows, ...table }: TableProps<Row>) {
  const [count, setCount] = useState(ROWS_PER_STEP);
  return (
    <>
      <Table {...table} rows={rows.slice(0, count)} />
      <LoadMore loadMore={rows.length > count ? () => setCount(count + ROWS_PER_STEP) : undefined} />
    </>
  );
}
