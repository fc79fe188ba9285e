/** Prepared statements for the embedded Postgres, where planning a frequent statement costs far more than running it. */
import type { messages, PGlite, protocol } from '@electric-sql/pglite' with { 'resolution-mode': 'import' };
import { affectedRowsOf, PLAN_ONCE_SETTINGS, type QueryResult, type TextRow } from '../database';

/** A plan grows with the number of table parts, and each partition has its own statements. */
const MAX_PLANS = 64;
/** A server plans again when autovacuum sees that a table has grown. The embedded Postgres has no autovacuum. */
const MAX_AGE_MS = 10_000;

/** The projector uses the same session, so the settings last only until the end of the statement's transaction. */
const SETTINGS_SQL = `SELECT ${Object.entries(PLAN_ONCE_SETTINGS)
  .map(([name, value]) => `set_config('${name}', '${value}', true)`)
  .join(', ')}`;

/** Calls must not overlap with any other use of the database. */
export class EmbeddedPlans {
  private readonly namesBySql = new Map<string, string>();
  /** Each partition has only a few of these, so they do not count towards the limit. */
  private readonly writeNamesBySql = new Map<string, string>();
  private clearedAt = performance.now();

  constructor(
    private readonly pglite: PGlite,
    private readonly serialize: typeof protocol.serialize,
  ) {}

  async run(sql: string, parameters: readonly (string | null)[]): Promise<QueryResult> {
    const { bind, describe, execute, parse } = this.serialize;
    const statement = await this.prepare(sql);
    const replies = await this.send(
      parse({ text: SETTINGS_SQL }),
      bind(),
      execute(),
      bind({ statement, values: [...parameters] }),
      describe({ type: 'P' }),
      execute(),
    );
    const rows = describedRows(replies);
    return { rows, affected: rows.length };
  }

  /** Runs a statement in the open transaction, and resolves to the number of rows that it has changed. */
  async write(sql: string, parameters: readonly string[]): Promise<number> {
    const { bind, execute } = this.serialize;
    const statement = await this.parseOnce(this.writeNamesBySql, 'write', sql);
    const replies = await this.send(bind({ statement, values: [...parameters] }), execute());
    const completion = replies.find(
      (reply): reply is messages.CommandCompleteMessage => reply.name === 'commandComplete',
    );
    if (!completion) throw new Error('A prepared statement ended without a result.');
    return affectedRowsOf(completion.text);
  }

  private async prepare(sql: string): Promise<string> {
    const { namesBySql } = this;
    const isFull = namesBySql.size >= MAX_PLANS && !namesBySql.has(sql);
    if (isFull || performance.now() - this.clearedAt >= MAX_AGE_MS) {
      await this.pglite.exec('DEALLOCATE ALL');
      namesBySql.clear();
      this.writeNamesBySql.clear();
      this.clearedAt = performance.now();
    }
    return this.parseOnce(namesBySql, 'history', sql);
  }

  private async parseOnce(namesBySql: Map<string, string>, prefix: string, sql: string): Promise<string> {
    const name = namesBySql.get(sql) ?? `${prefix} ${namesBySql.size}`;
    if (!namesBySql.has(sql)) await this.send(this.serialize.parse({ name, text: sql }));
    namesBySql.set(sql, name);
    return name;
  }

  /** Runs the messages in the open transaction, or else in an implicit one. */
  private async send(...requests: Uint8Array[]): Promise<messages.BackendMessage[]> {
    try {
      return await this.pglite.execProtocolStream(Buffer.concat([...requests, this.serialize.flush()]));
    } finally {
      await this.pglite.execProtocolStream(this.serialize.sync());
    }
  }
}

function describedRows(replies: readonly messages.BackendMessage[]): TextRow[] {
  const start = replies.findIndex(({ name }) => name === 'rowDescription');
  // PGlite swallows WebAssembly failures, and a part of the rows would be a wrong answer.
  if (start < 0 || replies.findLastIndex(({ name }) => name === 'commandComplete') < start)
    throw new Error('A prepared statement ended without a result.');
  const { fields: columns } = replies[start] as messages.RowDescriptionMessage;
  return replies
    .slice(start)
    .filter((reply): reply is messages.DataRowMessage => reply.name === 'dataRow')
    .map(({ fields }) => Object.fromEntries(columns.map(({ name }, i) => [name, fields[i] ?? null])));
}
