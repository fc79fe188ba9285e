import { type Database, type Queries, type TableResult, type Transaction } from '../database';

/**
 * Matches function and procedure bodies. Postgres stores these bodies as text, so the bodies must use the schema's
 * final name.
 */
const ROUTINE_BODY_PATTERN = /(\$(?:procedure|function)\$[\s\S]*?\$(?:procedure|function)\$)/;
/** Matches each use of the schema name: before a dot, in CREATE SCHEMA, and as a string in catalog lookups. */
const SCHEMA_NAME_PATTERN = /\bledger(?=\.)|(?<=SCHEMA IF NOT EXISTS )ledger\b|'ledger'/g;

/** Wraps a database and rewrites every statement to use another schema name instead of `ledger`. */
export class NamedSchema implements Database {
  /** @param finalName the name that the schema will have when its functions are called */
  constructor(
    private readonly inner: Database,
    private readonly name: string,
    private readonly finalName = name,
  ) {}

  get persistence(): Database['persistence'] {
    return this.inner.persistence;
  }

  get isPooled(): boolean {
    return this.inner.isPooled;
  }

  query(...[sql, parameters]: Parameters<Queries['query']>): ReturnType<Queries['query']> {
    return this.inner.query(this.rewrite(sql), parameters);
  }

  prepared(...[name, sql, parameters]: Parameters<Database['prepared']>): ReturnType<Database['prepared']> {
    return this.inner.prepared(`${this.name} ${name}`, this.rewrite(sql), parameters);
  }

  table(...[sql, parameters]: Parameters<Queries['table']>): Promise<TableResult> {
    return this.inner.table(this.rewrite(sql), parameters);
  }

  script(...[sql, timeoutMs]: Parameters<Queries['script']>): Promise<void> {
    return this.inner.script(this.rewrite(sql), timeoutMs);
  }

  transaction<T>(work: (transaction: Transaction) => Promise<T>): Promise<T> {
    return this.inner.transaction((transaction) => work(rewriting(transaction, (sql) => this.rewrite(sql))));
  }

  maintain(): Promise<void> {
    return this.inner.maintain(this.name);
  }

  close(): Promise<void> {
    return this.inner.close();
  }

  protected rewrite(sql: string): string {
    return inSchema(sql, this.name, this.finalName);
  }
}

/** Returns a view of a transaction whose statements use another schema name instead of `ledger`. */
export function transactionIn(transaction: Transaction, name: string): Transaction {
  return rewriting(transaction, (sql) => inSchema(sql, name));
}

function rewriting(transaction: Transaction, rewrite: (sql: string) => string): Transaction {
  return {
    query: (sql, parameters) => transaction.query(rewrite(sql), parameters),
    table: (sql, parameters) => transaction.table(rewrite(sql), parameters),
    script: (sql, timeoutMs) => transaction.script(rewrite(sql), timeoutMs),
    write: (writes) =>
      transaction.write(
        writes.map((write) =>
          'sql' in write ? { ...write, sql: rewrite(write.sql) } : { ...write, table: rewrite(write.table) },
        ),
      ),
    queryBounded: (statement) => transaction.queryBounded({ ...statement, sql: rewrite(statement.sql) }),
  };
}

/**
 * Rewrites SQL for another schema.
 * @param sql a statement that uses the schema name `ledger`
 */
export function inSchema(sql: string, name: string, finalName = name): string {
  if (name === 'ledger') return sql;
  return sql
    .split(ROUTINE_BODY_PATTERN)
    .map((part, i) =>
      part.replace(SCHEMA_NAME_PATTERN, (found) => found.replace('ledger', i % 2 === 1 ? finalName : name)),
    )
    .join('');
}
