/** Handles the transactions that the old books have gained in a period that the ledger has already closed. */
import { type ImportRow } from '../../../../books/import-files/import-row';
import { SeenTexts } from '../../../../books/import-files/ids/seen-texts';
import { type LedgerClient, type LedgerInfo, type TransferView } from '../../../../client';
import { CommandRefusedError } from '../../terminal';
import { type RowUnit } from '../input-chunks';
import { canonicalId, lookUp } from '../known-ids';
import { type RowResult, type RowSink } from '../row-sender';
import { ifReadable } from '../statement/account-history';
import { type OverlapChoice } from '../statement/overlap';
import { haveSameSums, inGroups, isConflict, transactionOf } from './transaction-effects';

export const ORIGINAL_TIME_LABEL = 'original-time';

export const LATE_ENTRIES_NOTE =
  'some transactions are dated in a closed period. If the ledger does not have them under other ids, ' +
  '`ledger import FILE.refused --book-late` books them at the start of the open period. Later exports that have ' +
  'them need --accept-late';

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

/**
 * Implements `--book-late`. The ids stay, so a transaction cannot be booked both on its own day and late. Under a new
 * namespace it has another id, so the label of its original time is searched too.
 */
export class LateBookings implements RowSink {
  private readonly periods: ClosedPeriods;
  /** Equal transactions of one file are separate payments. */
  private readonly fileIds = new SeenTexts();

  constructor(
    private readonly client: LedgerClient,
    private readonly overlap: OverlapChoice | undefined,
    private readonly next: RowSink,
  ) {
    this.periods = new ClosedPeriods(client);
  }

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const moved: RowUnit[] = [];
    for (const unit of units) {
      this.fileIds.add(canonicalId(unit.transaction), 1);
      moved.push({ ...unit, rows: await inGroups(unit.rows, (row) => this.moved(row)) });
    }
    if (this.overlap !== 'take') await inGroups(moved, (unit) => this.requireNotBooked(unit));
    return this.next.submit(moved, isWholeInput);
  }

  private async moved(row: ImportRow): Promise<ImportRow> {
    const effectiveTime = await this.periods.openingAfter(row);
    if (effectiveTime === undefined) return row;
    const transfer = row.transfer!;
    const labels = {
      ...transfer.labels,
      [ORIGINAL_TIME_LABEL]: new Date(transfer.effectiveTime! / 1000).toISOString(),
    };
    return { ...row, transfer: { ...transfer, effectiveTime, labels } };
  }

  private async requireNotBooked({ transaction, rows }: RowUnit): Promise<void> {
    const late = rows.find(({ transfer }) => transfer?.labels?.[ORIGINAL_TIME_LABEL] !== undefined);
    if (!late) return;
    const { debitAccount: account = '', labels } = late.transfer!;
    const query = { account, labels: { [ORIGINAL_TIME_LABEL]: labels![ORIGINAL_TIME_LABEL]! } };
    const ids = new Set<string>();
    for await (const view of this.client.iterateTransfers(query))
      if (view.result === 'ok' && view.reversedBy.length === 0) ids.add(view.transaction);
    if (ids.has(canonicalId(transaction))) return;
    for (const id of ids) {
      if (id === '' || this.fileIds.get(id) !== undefined) continue;
      if (!haveSameSums(rows, (await this.client.getTransaction(id)).transfers)) continue;
      throw new CommandRefusedError(
        'already_booked_late',
        `${transaction} has the same day, accounts and amounts as ${id}, which was already booked late. Remove it ` +
          'from the file, or add --overlap take if it is another payment.',
      );
    }
  }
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
