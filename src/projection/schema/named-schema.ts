import { type Database, type Queries, type TableResult, type Transaction } from '../database';

/** Matches function and procedure bodies. Postgres stores them as text, so they must use the schema's final name. */
const BODIES = /(\$(?:procedure|function)\$[\s\S]*?\$(?:procedure|function)\$)/;
/** Matches each use of the schema name: before a dot, in CREATE SCHEMA, and as a string in catalog lookups. */
const NAMED = /\bledger(?=\.)|(?<=SCHEMA IF NOT EXISTS )ledger\b|'ledger'/g;

/** Wraps a database and rewrites every statement to use another schema name instead of `ledger`. */
export class NamedSchema implements Database {
  /** @param finalName the name that the schema will have when its functions are called */
  constructor(
    private readonly inner: Database,
    private readonly name: string,
    private readonly later = name,
  ) {}

  get persistence(): Database['persistence'] {
    return this.inner.persistence;
  }

  get isPooled(): boolean {
    return this.inner.isPooled;
  }

  query(...[sql, parameters]: Parameters<Queries['query']>): ReturnType<Queries['query']> {
    return this.inner.query(this.renamed(sql), parameters);
  }

  table(...[sql, parameters]: Parameters<Queries['table']>): Promise<TableResult> {
    return this.inner.table(this.renamed(sql), parameters);
  }

  script(...[sql, patience]: Parameters<Queries['script']>): Promise<void> {
    return this.inner.script(this.renamed(sql), patience);
  }

  transaction<T>(work: (transaction: Transaction) => Promise<T>): Promise<T> {
    return this.inner.transaction((transaction) =>
      work({
        query: (sql, parameters) => transaction.query(this.renamed(sql), parameters),
        table: (sql, parameters) => transaction.table(this.renamed(sql), parameters),
        script: (sql, patience) => transaction.script(this.renamed(sql), patience),
        copy: (table, columns, rows) => transaction.copy(this.renamed(table), columns, rows),
        bounded: (statement) => transaction.bounded({ ...statement, sql: this.renamed(statement.sql) }),
      }),
    );
  }

  /** Does nothing. This class only wraps Postgres servers, which run their own maintenance. */
  async maintain(): Promise<void> {}

  close(): Promise<void> {
    return this.inner.close();
  }

  private renamed(sql: string): string {
    return inSchema(sql, this.name, this.later);
  }
}

/**
 * Rewrites SQL for another schema.
 * @param sql a statement that uses the schema name `ledger`
 */
export function inSchema(sql: string, name: string, later = name): string {
  if (name === 'ledger') return sql;
  return sql
    .split(BODIES)
    .map((part, i) => part.replace(NAMED, (found) => found.replace('ledger', i % 2 === 1 ? later : name)))
    .join('');
}
