import { type Queries } from '../database';
import { parseRowLiteral } from './row-literal';

/** Number of rows per fetch. */
const PAGE_SIZE = 4_000;

export type FoundRow = readonly (string | null)[];

/**
 * Runs a query once, and yields its rows a page at a time. No page is empty. Each row travels as one text, because the
 * drivers spend more time on a field than Postgres does.
 * @param queries a transaction
 */
export async function* pagesOf(
  queries: Queries,
  cursor: string,
  sql: string,
  parameters: readonly (string | null)[] = [],
): AsyncGenerator<readonly FoundRow[], undefined> {
  await queries.query(`DECLARE ${cursor} NO SCROLL CURSOR FOR SELECT found::text FROM (${sql}) found`, parameters);
  for (let isLastPage = false; !isLastPage;) {
    const { rows } = await queries.table(`FETCH FORWARD ${PAGE_SIZE} FROM ${cursor}`);
    isLastPage = rows.length < PAGE_SIZE;
    if (rows.length > 0) yield rows.map(([literal]) => parseRowLiteral(literal ?? ''));
  }
  await queries.query(`CLOSE ${cursor}`);
}
