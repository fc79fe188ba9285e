/** Updates the `labels` columns of existing rows. Each row was first written with the labels from its request. */
import { type LabelChange, NO_LABELS, withChange } from '../../ledger/labels/labels';
import { type Queries } from '../database';
import { TRANSFERS_TABLE } from './table-rows';
import { type RetirementSource } from '../retirement/retirer';

/** Updates that do not depend on each other, and can therefore be made by one statement. */
interface Step {
  /** `inherit` adds the labels of the referenced transfer. The other two kinds apply a change. */
  readonly kind: 'inherit' | 'transfer' | 'account';
  /** The targets of the updates. They are used to detect a later update that depends on one of these targets. */
  readonly written: Set<string | number>;
  /** The updates. Each `key` is a transfer's offset or an account's handle. */
  readonly updates: {
    readonly key: number;
    readonly id?: string;
    readonly at?: number;
    readonly set?: object;
    readonly deleted?: readonly string[];
  }[];
}

type Updates = Step['updates'];

interface RetiredRows {
  /** Earlier transfers may have no row. */
  readonly firstOffset: number;
  readonly source: Pick<RetirementSource, 'labelsOf'> | undefined;
}

const UPDATES_SQL = `jsonb_to_recordset($1::text::jsonb) AS u (key bigint, at bigint, set jsonb, deleted text[])`;
const APPLY_CHANGE_SQL = `labels = nullif((coalesce(t.labels, '{}') - u.deleted) || u.set, '{}')`;

export class ChangedLabels {
  private readonly steps: Step[] = [];

  get updatesTransfers(): boolean {
    return this.steps.some(({ kind }) => kind !== 'account');
  }

  /**
   * Queues an update that gives a transfer the labels of the transfer that it refers to.
   * @param id the id of the transfer at `offset`
   * @param referenced the id of the transfer that it refers to
   */
  inherit(offset: number, id: string, referenced: string): void {
    const step = this.stepFor('inherit', referenced);
    step.written.add(id);
    step.updates.push({ key: offset, id });
  }

  /**
   * Queues a change of labels.
   * @param key the offset of a transfer, or the handle of an account
   */
  change(kind: 'transfer' | 'account', key: number, change: LabelChange, recordOffset: number): void {
    const step = this.stepFor(kind, key);
    step.written.add(key);
    step.updates.push({ key, at: recordOffset, set: withChange(NO_LABELS, change), deleted: Object.keys(change) });
  }

  /**
   * Applies the updates in log order.
   * @param loadingPart a table part that has new rows but is not attached yet
   * @param retired is set if older transfers may have left the database
   */
  async write(queries: Queries, group: number, loadingPart: string | undefined, retired?: RetiredRows): Promise<void> {
    const tables = loadingPart === undefined ? [TRANSFERS_TABLE] : [TRANSFERS_TABLE, loadingPart];
    for (const { kind, updates } of this.steps) {
      let missing = await applyUpdates(queries, statementsOf(kind, tables, group), updates);
      if (retired && missing.length > 0 && kind === 'inherit')
        missing = await copyLedgersLabels(
          queries,
          tables.map((table) => setLabelsSql(table, group)),
          missing,
          retired,
        );
      if (retired && missing.length > 0 && kind === 'transfer') missing = await noteChanges(queries, missing, retired);
      if (missing.length > 0) {
        const updated = updates.length - missing.length;
        throw new Error(`The labels of ${updated} rows were updated where ${updates.length} were expected.`);
      }
    }
  }

  private stepFor(kind: Step['kind'], dependency: string | number): Step {
    const last = this.steps.at(-1);
    if (last?.kind === kind && !last.written.has(dependency)) return last;
    const step = { kind, written: new Set<string | number>(), updates: [] };
    this.steps.push(step);
    return step;
  }
}

/** Resolves to the updates that none of the statements has applied. */
async function applyUpdates(queries: Queries, statements: readonly string[], updates: Updates): Promise<Updates> {
  const applied = new Set<number>();
  for (const sql of statements)
    for (const { key } of (await queries.query(sql, [JSON.stringify(updates)])).rows) applied.add(Number(key));
  return updates.filter(({ key }) => !applied.has(key));
}

/** The transfers that these refer to were retired, so only the ledger still knows the labels. */
async function copyLedgersLabels(
  queries: Queries,
  statements: readonly string[],
  heirs: Updates,
  { source }: RetiredRows,
): Promise<Updates> {
  if (!source) return heirs;
  const labels = await source.labelsOf(heirs.map(({ key, id = '' }) => ({ offset: key, id })));
  return applyUpdates(
    queries,
    statements,
    heirs.map(({ key }, i) => ({ key, set: labels[i]! })),
  );
}

function setLabelsSql(table: string, group: number): string {
  return `UPDATE ${table} t SET labels = nullif(u.set, '{}') FROM ${UPDATES_SQL}
           WHERE t.partition = ${group} AND t.log_offset = u.key RETURNING u.key::text`;
}

/** A retired transfer has no row to change, but the index of events needs to know of the change. */
function noteChanges(queries: Queries, updates: Updates, { firstOffset }: RetiredRows): Promise<Updates> {
  const sql = `INSERT INTO ledger.label_changes (log_offset, kind, key)
               SELECT u.at, 'transfer', u.key FROM ${UPDATES_SQL} WHERE u.key < ${firstOffset} RETURNING key::text`;
  return applyUpdates(queries, [sql], updates);
}

/** Each statement returns the keys that it has updated. */
function statementsOf(kind: Step['kind'], tables: readonly string[], group: number): string[] {
  // Both parts of the statement see the rows as they were before the statement began.
  const changeSql = (table: string, condition: string): string => `
    WITH kept AS (INSERT INTO ledger.label_changes (log_offset, kind, key, labels_before)
                  SELECT u.at, '${kind}', u.key, t.labels FROM ${UPDATES_SQL} JOIN ${table} t ON ${condition})
    UPDATE ${table} t SET ${APPLY_CHANGE_SQL} FROM ${UPDATES_SQL} WHERE ${condition} RETURNING u.key::text`;
  if (kind === 'account') return [changeSql('ledger.accounts', 't.handle = u.key')];
  const rowCondition = `t.partition = ${group} AND t.log_offset = u.key`;
  if (kind === 'transfer') return tables.map((table) => changeSql(table, rowCondition));
  const columns = 'id, log_offset, kind, result, debit_account, credit_account, labels';
  const candidatesSql = tables.map((table) => `SELECT ${columns} FROM ${table}`).join(' UNION ALL ');
  // Payers in different partitions may have used the same id, so the accounts have to match too.
  return tables.map(
    (table) => `UPDATE ${table} t SET labels = d.labels || coalesce(t.labels, '{}')
       FROM (SELECT DISTINCT ON (u.key) u.key, p.labels
               FROM ${UPDATES_SQL} JOIN ${table} t ON ${rowCondition} JOIN (${candidatesSql}) p ON p.id = t.refers_to
              WHERE p.result = 'ok' AND p.kind <> 'crossing' AND p.labels IS NOT NULL AND p.log_offset < t.log_offset
                AND (p.debit_account, p.credit_account) IN ((t.debit_account, t.credit_account), (t.credit_account, t.debit_account))
              ORDER BY u.key, p.log_offset DESC) d
      WHERE t.partition = ${group} AND t.log_offset = d.key RETURNING d.key::text`,
  );
}
