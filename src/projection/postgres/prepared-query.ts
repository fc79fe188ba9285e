import { Query } from 'pg';
import { type QueryResult, type TextRow } from '../database';

/**
 * A driver query for a prepared statement whose values are all text. For every run, the driver's own class copies its
 * configuration by property descriptors, finds a parser for each column, and builds a template of a row.
 */
export class PreparedQuery extends Query {
  private columns: readonly { readonly name: string }[] = [];
  private readonly textRows: TextRow[] = [];

  /** @param name if it is empty, the statement is parsed again */
  constructor(
    readonly name: string,
    sql: string,
    parameters: readonly (string | null)[],
    resolve: (result: QueryResult) => void,
    reject: (error: Error) => void,
  ) {
    super(sql, [...parameters], (error, result) =>
      error ? reject(error) : resolve({ rows: this.textRows, affected: result.rowCount ?? 0 }),
    );
  }

  /** Forces the extended protocol, which allows only one statement. */
  requiresPreparation(): boolean {
    return true;
  }

  handleRowDescription({ fields }: { readonly fields: readonly { readonly name: string }[] }): void {
    this.columns = fields;
  }

  handleDataRow({ fields }: { readonly fields: readonly (string | null)[] }): void {
    const row: Record<string, string | null> = {};
    this.columns.forEach(({ name }, i) => (row[name] = fields[i] ?? null));
    this.textRows.push(row);
  }
}
