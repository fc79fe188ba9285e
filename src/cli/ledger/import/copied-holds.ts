/** Makes the holds of a copy expire when they do in the source. Otherwise the copy would accept a post that is too late. */
import { createHash } from 'node:crypto';
import { type LedgerClient } from '../../../client';
import { type ImportRow } from '../../../books/import-files/import-row';
import { type HoldDeadline } from '../../../books/import-files/sources/export-reader';
import { DAY_MICROS } from '../../../text/calendar';
import { CommandRefusedError } from '../terminal';
import { type RowUnit } from './input-chunks';
import { lookUp } from './known-ids';
import { type RowResult, type RowSink, timeoutUntil } from './row-sender';

/** How long a hold stays open for rows of its own chunk, and for later ones, which may wait for `--resume`. */
const CHUNK_MICROS = 15 * 60_000_000;
const IMPORT_MICROS = 7 * DAY_MICROS;
/** A timeout starts when its request arrives, so a deadline is never exact. */
const TOLERANCE_MICROS = 5_000_000;

export class CopiedHolds implements RowSink {
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly next: RowSink,
    private readonly deadlines: ReadonlyMap<string, HoldDeadline>,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const endLine = units.at(-1)?.rows.at(-1)?.line ?? 0;
    const timed = units.map((unit) => ({ ...unit, rows: unit.rows.map((row) => this.withDeadline(row, endLine)) }));
    const results = await this.next.submit(timed, isWholeInput);
    const lastRows = results.flatMap(({ row, result }) => {
      const deadline = this.deadlines.get(holdOf(row));
      return result === 'ok' && deadline?.lastLine === row.line && deadline.line < row.line ? row : [];
    });
    await this.restoreDeadlines(lastRows);
    return results;
  }

  private withDeadline(row: ImportRow, endLine: number): ImportRow {
    const deadline = this.deadlines.get(holdOf(row));
    if (deadline?.line !== row.line) return row;
    const { expiresAt, lastLine } = deadline;
    if (lastLine === row.line) return { ...row, expiresAt };
    const neededUntil = Date.now() * 1000 + (lastLine <= endLine ? CHUNK_MICROS : IMPORT_MICROS);
    return { ...row, expiresAt: Math.max(expiresAt, neededUntil) };
  }

  /** Shortens the holds that were kept open for these rows, unless somebody has changed them since. */
  private async restoreDeadlines(rows: readonly ImportRow[]): Promise<void> {
    const views = await lookUp(this.client, rows.map(holdOf));
    const adjustments = rows.flatMap((row, i) => {
      const [pendingId, hold, lastId = ''] = [holdOf(row), views[i]?.hold, row.transfer?.id];
      const { expiresAt } = this.deadlines.get(pendingId)!;
      const isLate = hold?.status === 'pending' && hold.expiresAt > expiresAt + TOLERANCE_MICROS;
      if (!isLate || hold.changedBy?.at(-1) !== lastId) return [];
      const id = `deadline-${createHash('sha256').update(lastId).digest('hex').slice(0, 32)}`;
      return { id, kind: 'adjust' as const, pendingId, timeoutMs: timeoutUntil(expiresAt) };
    });
    if (adjustments.length === 0) return;
    for (const [i, { result, message }] of (await this.client.transfers(adjustments)).entries())
      if (result !== 'ok' && result !== 'pending_transfer_expired')
        throw new CommandRefusedError(
          result,
          `the timeout of ${adjustments[i]?.pendingId} could not be set: ${message}`,
        );
  }
}

function holdOf({ transfer }: ImportRow): string {
  return transfer?.pendingId ?? transfer?.id ?? '';
}
