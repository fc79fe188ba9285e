/** A database that the projection shares with an analyst, a clerk, a finance team and a warehouse. */
import { Client } from 'pg';
import { type TextRow } from '../../../src/projection/database';
import { schemaOf } from '../../../src/projection/schema/union-schema';
import { start, type TestPostgres } from '../../support/postgres';
import { until } from '../../support/until';
import { type History } from '../history';
import { ProjectingNode } from './projecting-node';

const SETTINGS = {
  wal_level: 'logical',
  max_wal_senders: 10,
  max_replication_slots: 20,
  max_logical_replication_workers: 6,
  max_sync_workers_per_subscription: 4,
  wal_retrieve_retry_interval: '50ms',
  wal_writer_delay: '20ms',
  jit: 'off',
};

/** The node adds this to the derived tables within seconds. */
const IS_NODES_POLICY_SQL = `(polname = 'follows_accounts_and_transfers')`;

/** The users' objects, with their identities and definitions, and the privileges and users' options of all relations. */
const OBJECTS_SQL = `
  SELECT concat_ws(' ', oid, oid::regclass, relacl,
                   relrowsecurity AND oid NOT IN (SELECT polrelid FROM pg_policy WHERE ${IS_NODES_POLICY_SQL}),
                   nullif(array_remove(reloptions, 'security_invoker=true'), '{}')) AS object FROM pg_class
   WHERE relnamespace::regnamespace::text ~ '^(ledger|finance)' AND relkind IN ('r', 'p', 'v', 'm')
  UNION ALL SELECT concat_ws(' ', oid, nspname, nspacl) FROM pg_namespace WHERE nspname ~ '^(ledger|finance)'
  UNION ALL SELECT concat_ws(' ', oid, oid::regprocedure, proacl) FROM pg_proc WHERE pronamespace = 'ledger'::regnamespace
  UNION ALL SELECT concat_ws(' ', oid, pg_get_constraintdef(oid)) FROM pg_constraint WHERE conrelid = 'finance.owners'::regclass
  UNION ALL SELECT concat_ws(' ', oid, polname, polrelid::regclass) FROM pg_policy WHERE NOT ${IS_NODES_POLICY_SQL}
  UNION ALL SELECT concat_ws(' ', oid, prrelid::regclass) FROM pg_publication_rel
  UNION ALL SELECT indexdef FROM pg_indexes WHERE indexname = 'accounts_by_opening'
  UNION ALL SELECT 'owner ' || account FROM finance.owners
  UNION ALL SELECT 'centre ' || centre FROM ledger.cost_centres
  UNION ALL SELECT 'signed off ' || count(*) FROM finance.signed_off`;

/** For each published table, what the warehouse has to run after an upgrade, since Postgres replicates no DDL. */
const PUBLISHED_SQL = `
  SELECT c.oid::regclass::text AS name, format(
           'CREATE SCHEMA IF NOT EXISTS %1$I; CREATE TABLE IF NOT EXISTS %2$s (%3$s); ALTER TABLE %2$s %4$s', p.schemaname, c.oid::regclass,
           concat_ws(', ', string_agg(a.definition, ', '),
                     (SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p')),
           string_agg('ADD COLUMN IF NOT EXISTS ' || a.definition, ', ')) AS definition,
         string_agg(a.name, ', ') AS columns
    FROM pg_publication_tables p JOIN pg_class c ON c.oid = format('%I.%I', p.schemaname, p.tablename)::regclass,
         LATERAL (SELECT quote_ident(attname) AS name,
                         concat_ws(' ', quote_ident(attname), format_type(atttypid, atttypmod), 'DEFAULT ' || pg_get_expr(adbin, adrelid)) AS definition
                    FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
                   WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = '') a
   WHERE p.pubname = 'warehouse' AND p.tablename !~ '^taken_back_' GROUP BY c.oid, p.schemaname ORDER BY 1`;

export class LivedInDatabase {
  private readonly nodes: ProjectingNode[] = [];

  private constructor(readonly server: TestPostgres) {}

  /** The node's role `shop` owns the database, is no superuser, and may have 20 connections. */
  static async start(): Promise<LivedInDatabase> {
    const place = new LivedInDatabase(await start({ settings: SETTINGS }));
    const roles = 'CREATE ROLE shop LOGIN CONNECTION LIMIT 20; CREATE ROLE analyst LOGIN; CREATE ROLE clerk LOGIN';
    for (const sql of [roles, 'CREATE DATABASE books OWNER shop', 'CREATE DATABASE warehouse'])
      await place.query(sql, 'postgres', 'postgres');
    await place.query('CREATE PUBLICATION warehouse FOR ALL TABLES WITH (publish_via_partition_root)', 'postgres');
    return place;
  }

  startNode(logs: readonly History[], options?: ConstructorParameters<typeof ProjectingNode>[2]): ProjectingNode {
    this.nodes.push(new ProjectingNode(this.url(), logs, options));
    return this.nodes.at(-1)!;
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()));
    await this.server.stop();
  }

  url(user = 'shop', database = 'books'): string {
    return `postgres://${user}@${new URL(this.server.url).host}/${database}`;
  }

  /** Returns the rows of the last statement. */
  async query(sql: string, user = 'shop', database = 'books'): Promise<TextRow[]> {
    const client = new Client({ connectionString: this.url(user, database) });
    await client.connect();
    const results = await client.query(sql).finally(() => client.end());
    return [results].flat().at(-1)!.rows;
  }

  /** Adds the users' objects to a projection that has the account `bank`, and returns them. */
  async moveIn(partitions: number): Promise<unknown[]> {
    const schemas = Array.from({ length: partitions }, (_, partition) => schemaOf(partition, partitions));
    const [bank] = await this.query(`SELECT handle / 4294967296 AS partition FROM ledger.accounts WHERE name = 'bank'`);
    const home = schemas[Number(bank!['partition'])]!;
    const all = [...new Set(['ledger', ...schemas])].join();
    await this.query(`
      GRANT USAGE ON SCHEMA ${all} TO analyst, clerk;
      GRANT SELECT ON ALL TABLES IN SCHEMA ${all} TO analyst;
      REVOKE EXECUTE ON FUNCTION ledger.balance_at(text, timestamptz) FROM PUBLIC;
      GRANT EXECUTE ON FUNCTION ledger.balance_at(text, timestamptz) TO analyst;
      ALTER VIEW ledger.transfer_history SET (security_barrier);
      CREATE SCHEMA finance;
      CREATE VIEW finance.balances AS SELECT * FROM ledger.account_balances;
      CREATE VIEW finance.year_end AS SELECT posted FROM ledger.balance_at('bank', timestamptz '2999-01-01');
      CREATE MATERIALIZED VIEW finance.signed_off AS SELECT * FROM ledger.transfer_history;
      CREATE TABLE finance.owners (account text PRIMARY KEY REFERENCES ${home}.accounts (name) ON DELETE CASCADE);
      INSERT INTO finance.owners VALUES ('bank');
      CREATE TABLE ledger.cost_centres AS SELECT 'retail' AS centre;
      CREATE VIEW ledger.large_balances AS SELECT account FROM ledger.account_balances WHERE posted > 100;
      CREATE INDEX accounts_by_opening ON ${home}.accounts (opened_at);
      CREATE PUBLICATION payments FOR TABLE ${home}.transfers;
      ALTER TABLE ${home}.accounts ENABLE ROW LEVEL SECURITY;
      CREATE POLICY one_customer ON ${home}.accounts TO clerk USING (name = 'bank');
      CREATE POLICY everything ON ${home}.accounts TO analyst USING (true);
      GRANT SELECT ON ${home}.accounts TO clerk`);
    await this.query(`SELECT pg_create_logical_replication_slot('warehouse', 'pgoutput')`, 'postgres');
    await this.createWarehouseTables();
    await this.query(
      `CREATE SUBSCRIPTION warehouse CONNECTION '${this.url('postgres')}' PUBLICATION warehouse WITH (create_slot = false)`,
      'postgres',
      'warehouse',
    );
    const objects = await this.objects();
    await this.expectUndisturbed(objects);
    return objects;
  }

  /** Does what the manual asks for a subscriber, and for the readers of new tables, after an upgrade. */
  async followUpgrade(): Promise<void> {
    const tablesSql = `SELECT string_agg(oid::regclass::text, ', ') AS names FROM pg_class
      WHERE relname = 'account_controls' AND relnamespace::regnamespace::text ~ '^ledger'`;
    await this.query(`GRANT SELECT ON ${(await this.query(tablesSql))[0]!['names']} TO analyst`);
    await this.createWarehouseTables();
    await this.query('ALTER SUBSCRIPTION warehouse REFRESH PUBLICATION', 'postgres', 'warehouse');
  }

  async objects(): Promise<(string | null | undefined)[]> {
    return (await this.query(OBJECTS_SQL)).map(({ object }) => object);
  }

  /** Checks that the objects are as they were, that their users can work, and that the warehouse has our rows. */
  async expectUndisturbed(objects: readonly unknown[]): Promise<void> {
    const now = await this.objects();
    expect(objects.filter((object) => !now.includes(object as string))).toEqual([]);
    const balance = await this.query(`SELECT posted FROM finance.balances WHERE account = 'bank'`);
    expect(await this.query('SELECT posted FROM finance.year_end')).toEqual(balance);
    expect(await this.query(`SELECT posted FROM ledger.balance_at('bank', '2999-01-01T00:00Z')`, 'analyst')).toEqual(
      balance,
    );
    expect(await this.query(`SELECT posted FROM ledger.account_balances WHERE account = 'bank'`, 'analyst')).toEqual(
      balance,
    );
    const [policy] = await this.query(
      `SELECT polrelid::regclass::text AS name FROM pg_policy WHERE polname = 'one_customer'`,
    );
    expect(await this.query(`SELECT name FROM ${policy!['name']}`, 'clerk')).toEqual([{ name: 'bank' }]);
    await this.untilReplicated();
  }

  private async untilReplicated(): Promise<void> {
    const digestsSql = (await this.query(PUBLISHED_SQL))
      .map(
        ({ name, columns }) =>
          `SELECT concat_ws(' ', '${name}', count(*), md5(string_agg(r, '' ORDER BY r))) AS digest FROM (SELECT ROW(${columns})::text AS r FROM ${name}) t`,
      )
      .join(' UNION ALL ');
    const digestsIn = async (database: string) =>
      (await this.query(digestsSql, 'postgres', database)).map(({ digest }) => digest);
    let different: unknown[] = [];
    await until(
      'the subscriber has the same rows',
      async () => {
        const [ours, theirs] = [await digestsIn('books'), await digestsIn('warehouse')];
        different = ours.filter((digest) => !theirs.includes(digest));
        if (different.length > 0) await this.query('SELECT pg_sleep(0.5)');
        return different.length === 0;
      },
      () => different.join('\n'),
    );
  }

  private async createWarehouseTables(): Promise<void> {
    const definitions = (await this.query(PUBLISHED_SQL)).map(({ definition }) => definition);
    await this.query(definitions.join(';'), 'postgres', 'warehouse');
  }
}
