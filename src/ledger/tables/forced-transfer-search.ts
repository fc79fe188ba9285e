/**
 * A clearing can be paid twice only if a forced transfer has paid it once; see old-refusals.ts. The rows show such
 * transfers even if retention has removed their records.
 */
import { IdKind, TransferFlag } from '../codecs/transfer-fields';
import { FIRST_NUMBER } from './first-number';
import { isUnheldPost, TransferExtras } from './transfer-extras';
import { isNoteRow } from './transfer-row';
import { type TransferTable } from './transfer-table';

/** Searches the rows for a forced transfer that rules version 5 may have made. */
export class ForcedTransferSearch {
  private row = FIRST_NUMBER;
  private readonly extras = new TransferExtras();

  /**
   * Reads at most `maxRows` more rows. Returns whether there is such a transfer, or undefined if more rows must be read.
   * @param endOffset an offset at which version 5 had already ended
   */
  step(transfers: TransferTable, endOffset: number, maxRows: number): boolean | undefined {
    for (const end = this.row + maxRows; this.row < end; this.row++) {
      const { row } = this;
      if (row >= transfers.count) return false;
      if (isNoteRow(transfers.pageOf(row), transfers.startOf(row))) continue;
      if (transfers.offset(row) >= endOffset) return false;
      if (transfers.result(row) !== 0) continue;
      const { isForced, referenceKind, detail } = transfers.readExtras(row, this.extras);
      // Only a later version pays a post without a hold.
      if ((transfers.transferFlags(row) & TransferFlag.POST) !== 0 && isUnheldPost(detail)) return false;
      if (isForced && referenceKind === IdKind.NONE) return true;
    }
    return undefined;
  }
}
