/** Handles the transactions that the old books have gained in a period that the ledger has already closed. */
import { type ImportRow } from '../../../../books/import-files/import-row';
import { type LedgerClient, type LedgerInfo, type TransferView } from '../../../../client';
import { type RowUnit } from '../input-chunks';
import { lookUp } from '../known-ids';
import { type RowResult, type RowSink } from '../row-sender';
import { ifReadable } from '../statement/account-history';
import { haveSameSums, inGroups, isConflict, transactionOf } from './transaction-effects';

export const ORIGINAL_TIME_LABEL = 'original-time';

export const LATE_ENTRIES_NOTE =
  'some transactions are dated in a closed period. Make sure that the ledger does not have them under other ids, such ' +
  'as from an earlier --book-late. Then `ledger import FILE.refused --book-late` books them at the start of the open ' +
  'period, and later exports that have them need --accept-late';

const ACCEPT_ADVICE =
  'Its period is closed, and the ledger has the same accounts and amounts on a later day. If that is this ' +
  'transaction, add --accept-late.';

/** Finds out which rows are dated in a closed period. */
class ClosedPeriods {
  private ledgers: Promise<LedgerInfo[] | undefined> | undefined;

  constructor(private readonly client: LedgerClient) {}

  /** Returns the start of the open period if the row is dated before it. */
  async openingAfter({ transfer }: ImportRow): Promise<number | undefined> {
    if (!transfer?.effectiveTime) return undefined;
    const { client } = this;
    const ledgers = await (this.ledgers ??= ifReadable(client.accounting.ledgers()));
    if (!ledgers?.some(({ closedBefore }) => closedBefore !== undefined)) return undefined;
    const ledger = transfer.ledger ?? (await ifReadable(client.balance(transfer.debitAccount ?? '')))?.ledger;
    const end = ledgers.find(({ code }) => code === ledger)?.closedBefore;
    return end !== undefined && transfer.effectiveTime < end ? end : undefined;
  }
}

/** Implements `--book-late`. The ids stay, so a transaction cannot be booked both on its own day and late. */
export function withLateRowsMoved(client: LedgerClient, next: RowSink): RowSink {
  const periods = new ClosedPeriods(client);
  const moved = async (row: ImportRow): Promise<ImportRow> => {
    const effectiveTime = await periods.openingAfter(row);
    if (effectiveTime === undefined) return row;
    const transfer = row.transfer!;
    const labels = {
      ...transfer.labels,
      [ORIGINAL_TIME_LABEL]: new Date(transfer.effectiveTime! / 1000).toISOString(),
    };
    return { ...row, transfer: { ...transfer, effectiveTime, labels } };
  };
  return {
    submit: async (units, isWholeInput) => {
      const movedUnits: RowUnit[] = [];
      for (const unit of units) movedUnits.push({ ...unit, rows: await inGroups(unit.rows, moved) });
      return next.submit(movedUnits, isWholeInput);
    },
  };
}

/** Implements `--accept-late`, and names that option in the conflicts that it would settle. */
export class LateEntries implements RowSink {
  hasRefusedLate = false;
  private readonly periods: ClosedPeriods;

  constructor(
    private readonly client: LedgerClient,
    private readonly acceptsLate: boolean,
    private readonly next: RowSink,
  ) {
    this.periods = new ClosedPeriods(client);
  }

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const results = await this.next.submit(units, isWholeInput);
    this.hasRefusedLate ||= results.some(({ result }) => result === 'period_closed');
    if (!results.some(isConflict)) return results;
    let end = 0;
    const byUnit = units.map((unit) => ({ unit, own: results.slice(end, (end += unit.rows.length)) }));
    const settled = await inGroups(byUnit, async ({ unit, own }) =>
      own.some(isConflict) && (await this.isBookedLate(unit)) ? own.map((one) => this.resultOfBooked(one)) : own,
    );
    return settled.flat();
  }

  private resultOfBooked(one: RowResult): RowResult {
    if (this.acceptsLate) return { row: one.row, result: 'ok', message: '', replayed: true };
    return isConflict(one) ? { ...one, message: `${one.message} ${ACCEPT_ADVICE}` } : one;
  }

  private async isBookedLate({ transaction, rows }: RowUnit): Promise<boolean> {
    const timeOf = ({ transfer }: ImportRow): number => transfer?.effectiveTime ?? 0;
    const first = rows.reduce((a, b) => (timeOf(b) < timeOf(a) ? b : a));
    if ((await this.periods.openingAfter(first)) === undefined) return false;
    const views = await this.transfersWithId(transaction);
    const isLater = ({ result, kind, reversedBy, effectiveTime, timestamp }: TransferView): boolean =>
      result === 'ok' && kind === 'plain' && reversedBy.length === 0 && (effectiveTime || timestamp) > timeOf(first);
    return views.length > 0 && views.every(isLater) && haveSameSums(rows, views);
  }

  /** A person books a simple payment as a transfer, not as a transaction. */
  private async transfersWithId(id: string): Promise<readonly TransferView[]> {
    const view = await transactionOf(this.client, id);
    if (typeof view === 'object' && view.result === 'ok') return view.transfers;
    return (await lookUp(this.client, [id])).flatMap((transfer) => transfer ?? []);
  }
}
