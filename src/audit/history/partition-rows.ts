/** Reads the tables of one partition for the audit of the history. */
import { schemaOf } from '../../projection/schema/union-schema';
import { type AuditContext } from '../audit-context';

export type Row = readonly (string | null)[];

/** An inclusive range of offsets, handles or numbers of holds. */
export interface Slice {
  readonly first: number;
  readonly last: number;
}

/** A check of one slice. It resolves to a description of the first wrong row, if there is one. */
export type SliceCheck = () => Promise<string | undefined>;

const STATEMENT_TIMEOUT_MS = 60_000;
const MAX_ROWS = 10_000;

export class PartitionRows {
  private token = '';

  constructor(
    readonly context: AuditContext,
    readonly partition: number,
  ) {}

  /**
   * Runs a statement that names the schema `ledger`, in one snapshot.
   * @param isCurrent whether the rows must include all that this node has applied
   */
  async read(sql: string, parameters: Row = [], isCurrent = false): Promise<readonly Row[]> {
    const { context, partition } = this;
    const { ledger } = context;
    await context.pause();
    if (isCurrent) this.token = ledger.partition(partition).position().token;
    const text = sql.replace(/\bledger\./g, `${schemaOf(partition, ledger.partitionCount)}.`);
    return (await ledger.readRows({ sql: text, parameters, maxRows: MAX_ROWS }, this.token, STATEMENT_TIMEOUT_MS)).rows;
  }

  /** Runs a query whose only column describes a wrong row. A LIMIT would make the planner count on an early match. */
  async findWrong(sql: string, parameters: Row = []): Promise<string | undefined> {
    const [row] = await this.read(`SELECT min(description) FROM (${sql}) wrong (description)`, parameters);
    return row?.[0] ?? undefined;
  }
}
