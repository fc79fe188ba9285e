import { type ImportRow } from '../../../../books/import-files/import-row';
import { type RowUnit } from '../input-chunks';
import { type RowResult, type RowSink } from '../row-sender';
import { type AccountSides } from './account-sides';
import { withId } from './imported-rows';

/** How the rows of one account differ from the file. The keys are the ids that the reader gives to the rows. */
export class RowChanges {
  readonly skipped = new Set<string>();
  readonly newIds = new Map<string, string>();
  readonly followedBy = new Map<string, ImportRow>();
}

/** Applies the planned changes to the rows, and puts each row on the side that its account uses. */
export class PlannedRows implements RowSink {
  constructor(
    private readonly sides: AccountSides,
    private readonly changes: ReadonlyMap<string, RowChanges>,
    private readonly next: RowSink,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const pending: RowUnit[] = [];
    const skipped: RowResult[] = [];
    for (const unit of units) {
      const rows = unit.rows.map((row) => this.sides.booked(row));
      const [row] = rows as [ImportRow];
      const changes = rows.length === 1 ? this.changes.get(row.origin?.ownAccount ?? '') : undefined;
      const id = row.transfer?.id ?? '';
      const [newId, follower] = [changes?.newIds.get(id), changes?.followedBy.get(id)];
      if (changes?.skipped.has(id)) skipped.push({ row, result: 'ok', message: '', replayed: true });
      else pending.push(newId === undefined ? { transaction: unit.transaction, rows } : unitOf(withId(row, newId)));
      if (follower) pending.push(unitOf(this.sides.booked(follower)));
    }
    return [...skipped, ...(await this.next.submit(pending, isWholeInput))];
  }
}

export function unitOf(row: ImportRow): RowUnit {
  return { transaction: row.transaction ?? '', rows: [row] };
}
