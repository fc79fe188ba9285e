import { type Connection, Query } from 'pg';
import { type QueryResult, type TextRow } from '../database';

type Columns = readonly { readonly name: string }[];

/** The columns of each statement that a connection has run. Postgres never lets those of a prepared statement change. */
export type KnownColumns = Map<string, Columns>;

/** The driver's types lack this method. */
const DRIVER_QUERY = Query.prototype as unknown as { prepare(connection: Connection): void };

/**
 * A driver query for a prepared statement whose values are all text. For every run, the driver's own class copies its
 * configuration by property descriptors, asks for the columns, finds a parser for each, and builds a template of a row.
 */
export class PreparedQuery extends Query {
  private columns: Columns = [];
  private readonly textRows: TextRow[] = [];

  /** @param name if it is empty, the statement is parsed again */
  constructor(
    readonly name: string,
    sql: string,
    private readonly parameters: readonly (string | null)[],
    private readonly knownColumns: KnownColumns,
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

  prepare(connection: Connection): void {
    const columns = this.knownColumns.get(this.name);
    if (!columns) return DRIVER_QUERY.prepare.call(this, connection);
    this.columns = columns;
    connection.bind({ statement: this.name, values: [...this.parameters] }, false);
    connection.execute(null, false);
    connection.sync();
  }

  handleRowDescription({ fields }: { readonly fields: Columns }): void {
    this.columns = fields;
    if (this.name !== '') this.knownColumns.set(this.name, fields);
  }

  handleDataRow({ fields }: { readonly fields: readonly (string | null)[] }): void {
    const row: Record<string, string | null> = {};
    this.columns.forEach(({ name }, i) => (row[name] = fields[i] ?? null));
    this.textRows.push(row);
  }
}
