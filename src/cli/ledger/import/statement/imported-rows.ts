/** Detects statement rows that the ledger already has, and ids that were used by the statement of another account. */
import { type LedgerClient, LedgerError, type TransferView } from '../../../../client';
import { normaliseName } from '../../../../ledger/commands/identifiers';
import { transfersOf, type ImportRow, type NamedTransfer } from '../../../../books/import-files/import-row';
import { type RowUnit } from '../input-chunks';
import { sourceTimeOf } from '../journal/late-entries';
import { inGroups, knownIds, lookUp } from '../known-ids';
import { type RowResult, type RowSink } from '../row-sender';
import { ExactDecimal } from '../../../../books/import-files/statement/exact';
import { scopedId } from '../../../../books/import-files/statement/statement-ids';
import { feeOf } from '../../../../books/import-files/statement/statement-reader';
import { reversalsInForce } from './undone-rows';

/** `taken` means that the row's id belongs to another account's statement, or to a wrong row that has been undone. */
type RowState = 'new' | 'paid' | 'taken';

/**
 * Forwards only the rows that have not been paid yet. A row whose description has changed still counts as paid, because
 * banks edit descriptions.
 */
export class ImportedRows implements RowSink {
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly next: RowSink,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const singleRows = units.flatMap(({ rows }) => (rows.length === 1 ? rows : [])).filter(({ transfer }) => transfer);
    const states = await this.states(singleRows);
    const scopedByOriginalRow = new Map(
      singleRows.filter((row) => states.get(row) === 'taken').map((row) => [row, withScopedId(row)]),
    );
    const scopedStates = await this.states([...scopedByOriginalRow.values()]);
    const plannedUnits = units.map((unit) => {
      const [row] = unit.rows as [ImportRow];
      const scopedRow = scopedByOriginalRow.get(row);
      if (!scopedRow) return { unit, isPaid: states.get(row) === 'paid' };
      return {
        unit: { transaction: scopedRow.transaction ?? '', rows: [scopedRow] },
        isPaid: scopedStates.get(scopedRow) === 'paid',
      };
    });
    const pendingUnits = plannedUnits.filter(({ isPaid }) => !isPaid).map(({ unit }) => unit);
    const results = (await this.next.submit(pendingUnits, isWholeInput)).map(ignoringLabels);
    let next = 0;
    return plannedUnits.flatMap(({ unit, isPaid }) =>
      isPaid
        ? unit.rows.map((row) => ({ row, result: 'ok', message: '', replayed: true }))
        : results.slice(next, (next += unit.rows.length)),
    );
  }

  private async states(rows: readonly ImportRow[]): Promise<ReadonlyMap<ImportRow, RowState>> {
    const existingIds = await this.existingIds(rows.flatMap(transfersOf));
    const conflictingIds = [...existingIds].filter(([, state]) => state === 'different').map(([id]) => id);
    const conflictingViews = await lookUp(this.client, conflictingIds);
    const views = new Map(conflictingIds.map((id, i) => [id, conflictingViews[i]]));
    const undoneIds = new Set<string>();
    await inGroups([...views], async ([id, view]) => {
      if (view?.reversedBy.length && (await reversalsInForce(this.client, view)).length > 0) undoneIds.add(id);
    });
    const isPaid = (transfer: NamedTransfer): boolean =>
      existingIds.get(transfer.id) === 'done' || isSamePayment(views.get(transfer.id), transfer);
    const stateOf = (row: ImportRow): RowState => {
      if (transfersOf(row).every(isPaid)) return 'paid';
      const { transfer, origin } = row;
      if (!transfer || !origin?.hasBankId || !views.has(transfer.id)) return 'new';
      const isTaken = undoneIds.has(transfer.id) || isForeign(views.get(transfer.id), transfer, origin.ownAccount);
      return isTaken ? 'taken' : 'new';
    };
    return new Map(rows.map((row) => [row, stateOf(row)]));
  }

  private async existingIds(transfers: readonly NamedTransfer[]): ReturnType<typeof knownIds> {
    try {
      return await knownIds(this.client, transfers);
    } catch (error) {
      // A caller with write but not read permission sends every row. The ledger still never pays an id twice.
      if (error instanceof LedgerError && error.code === 'PERMISSION_DENIED') return new Map();
      throw error;
    }
  }
}

/** Earlier releases set fewer labels. The ledger compares labels last, so the rest of such a row is the same. */
function ignoringLabels(outcome: RowResult): RowResult {
  return outcome.result === 'exists_with_different_labels'
    ? { ...outcome, result: 'ok', message: '', replayed: true }
    : outcome;
}

function isSamePayment(view: TransferView | undefined, transfer: NamedTransfer): boolean {
  if (view?.result !== 'ok' || view.kind !== (transfer.kind ?? 'plain')) return false;
  const { debitAccount = '', creditAccount = '' } = transfer;
  const hasSameAccounts =
    view.debitAccount === normaliseName(debitAccount) && view.creditAccount === normaliseName(creditAccount);
  return hasSameAccounts && hasSameAmountAndTime(view, transfer);
}

/** A row that was booked late has its own time in a label, in milliseconds. */
function hasSameAmountAndTime(view: TransferView, { amount = '0', effectiveTime }: NamedTransfer): boolean {
  const hasSameTime =
    view.effectiveTime === 0 ||
    effectiveTime === undefined ||
    view.effectiveTime === effectiveTime ||
    sourceTimeOf(view) === effectiveTime - (effectiveTime % 1000);
  return hasSameTime && new ExactDecimal(view.amount || 0).equals(amount);
}

/**
 * Returns whether the existing transfer with this id belongs to another account's statement.
 * @param view the existing transfer, or undefined if the caller may not read it. An unreadable transfer must belong to
 *   another account.
 */
function isForeign(view: TransferView | undefined, transfer: NamedTransfer, ownAccount: string): boolean {
  if (!view) return true;
  if ([view.debitAccount, view.creditAccount].includes(normaliseName(ownAccount) ?? ownAccount)) return false;
  // If the row is identical except for the account name, the same file is being imported again. The row must not be
  // paid twice.
  return !hasSameAmountAndTime(view, transfer) || !view.metadata.equals(transfer.metadata ?? Buffer.alloc(0));
}

function withScopedId(row: ImportRow): ImportRow {
  const { transfer, origin } = row;
  return transfer && origin ? withId(row, scopedId(origin.ownAccount.normalize('NFC'), transfer.id)) : row;
}

/** Returns the row with another id, from which the ids of its fee and its transaction follow. */
export function withId(row: ImportRow, id: string): ImportRow {
  const { transfer, fee, transaction } = row;
  if (!transfer) return row;
  const payment = { ...transfer, id };
  const renamedRow = {
    ...row,
    transfer: payment,
    transaction: transaction === transfer.id ? payment.id : transaction,
  };
  return fee ? { ...renamedRow, fee: feeOf(payment, fee) } : renamedRow;
}
