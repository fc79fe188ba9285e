/**
 * The import removes whitespace and a spreadsheet's leading quote from ids, but earlier releases sent ids exactly as
 * written. If the ledger already knows an id as it was written, this sink sends the id unchanged, so that the row is
 * not paid again.
 */
import { type LedgerClient } from '../../../client';
import { type ImportRow, type NamedTransfer } from '../../../books/import-files/import-row';
import { type RowUnit } from './input-chunks';
import { knownIds, lookUp } from './known-ids';
import { type RowResult, type RowSink, withRows } from './row-sender';

export class VerbatimRows implements RowSink {
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly nextSink: RowSink,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const rows = units.flatMap((unit) => unit.rows.filter(({ verbatim, transfer }) => verbatim && transfer));
    if (rows.length === 0) return this.nextSink.submit(units, isWholeInput);
    const probes = rows.flatMap(({ transfer, verbatim }) =>
      transfer && verbatim?.id !== undefined ? [{ ...transfer, id: verbatim.id }] : [],
    );
    const existingIds = await knownIds(this.client, probes);
    const references = [...new Set(rows.flatMap(({ verbatim }) => verbatim?.pendingId ?? verbatim?.reverses ?? []))];
    for (const [i, view] of (await lookUp(this.client, references)).entries())
      if (view) existingIds.add(references[i] ?? '');
    const unitsWithKnownIds = withRows(units, (row) => withKnownIds(row, existingIds));
    return this.nextSink.submit(await this.withKnownTransactionIds(unitsWithKnownIds), isWholeInput);
  }

  /** Looks up the first transfer of each transaction to find out which spelling of the transaction id was used. */
  private async withKnownTransactionIds(units: readonly RowUnit[]): Promise<RowUnit[]> {
    const candidates = units.filter(
      ({ rows: [first] }) => first?.transfer && first.verbatim?.transaction !== undefined,
    );
    const views = await lookUp(
      this.client,
      candidates.map(({ rows }) => rows[0]?.transfer?.id ?? ''),
    );
    const verbatim = new Set(
      candidates.filter(({ rows }, i) => views[i]?.transaction === rows[0]?.verbatim?.transaction),
    );
    return units.map((unit) =>
      verbatim.has(unit) ? { ...unit, transaction: unit.rows[0]?.verbatim?.transaction ?? '' } : unit,
    );
  }
}

function withKnownIds(row: ImportRow, existingIds: ReadonlySet<string>): ImportRow {
  if (!row.transfer || !row.verbatim) return row;
  const knownVerbatimIds = Object.entries(row.verbatim).filter(
    ([field, id]) => field !== 'transaction' && existingIds.has(id),
  );
  return { ...row, transfer: { ...row.transfer, ...(Object.fromEntries(knownVerbatimIds) as Partial<NamedTransfer>) } };
}
