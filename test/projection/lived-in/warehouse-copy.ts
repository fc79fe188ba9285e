import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PostgresDatabase } from '../../../src/projection/postgres/postgres-database';

const MANUAL = readFileSync(join(__dirname, '../../../docs/projection.md'), 'utf8');
const SECTION = MANUAL.slice(MANUAL.indexOf('## Copy incrementally'));
const [POSITIONS_SQL, ROWS_SQL] = Array.from(SECTION.matchAll(/```sql\n(.*?);\n```/gs), ([, sql]) => sql!);

/** Copies `ledger.transfer_history` with the statements and the steps of the manual. */
export class WarehouseCopy {
  private readonly rows = new Map<string, Map<unknown, unknown>>();
  private readonly cursors = new Map<string, { clusterId: unknown; offset: string }>();

  constructor(private readonly url: string) {}

  /** Copies what has changed, checks the copy against the same snapshot, and returns the number of copied rows. */
  async update(): Promise<number> {
    const database = await PostgresDatabase.connect(this.url);
    let copied = 0;
    try {
      // The node's connections fail instead of obeying a policy, and this reader has one.
      await database.script('SET row_security = on');
      await database.script('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY');
      for (const position of (await database.query(POSITIONS_SQL!)).rows) {
        const partition = position['partition']!;
        const cursor = this.cursors.get(partition);
        const from = cursor && cursor.clusterId === position['cluster_id'] ? cursor.offset : '-1';
        if (from === '-1') this.rows.set(partition, new Map());
        const { rows } = await database.query(ROWS_SQL!, [partition, from]);
        for (const row of rows) this.rows.get(partition)!.set(row['log_offset'], row);
        copied += rows.length;
        this.cursors.set(partition, { clusterId: position['cluster_id'], offset: position['log_offset']! });
        const all = await database.query('SELECT * FROM ledger.transfer_history WHERE partition = $1', [partition]);
        expect(this.rows.get(partition)).toEqual(new Map(all.rows.map((row) => [row['log_offset'], row])));
      }
    } finally {
      await database.close();
    }
    return copied;
  }
}
