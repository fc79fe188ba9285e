/**
 * Finds the forced transfers by which a program may have paid a clearing that rules version 5 refused because its
 * transaction had not arrived. That refusal was never logged, so these transfers are its only trace. The index is local to
 * a node and no part of the state. It grows backwards from the end of that version, only as far as a question needs.
 */
import { TransferExtras } from './transfer-extras';
import { firstRowFromOffset } from './row-at-offset';
import { type Tables } from './tables';
import { isNoteRow } from './transfer-row';

const MINUTE_MICROS = 60_000_000;
/** How long after its clearing a transaction may arrive. */
const MAX_DELAY_MICROS = 31 * 24 * 60 * MINUTE_MICROS;
/** The transaction may also have arrived between the refusal and the payment. */
const MAX_LEAD_MICROS = MINUTE_MICROS;
/** Rows may have to be read from disk, so one question reads only this many. */
const ROWS_PER_STEP = 512;

export interface OldForcedTransfer {
  readonly id: string;
  readonly kind: string;
  readonly group: string | undefined;
  readonly debitAccount: string;
  readonly creditAccount: string;
  readonly amount: string;
  readonly timestamp: number;
}

/** `searching` means that the question has to be repeated. */
export type OldForcedAnswer = readonly OldForcedTransfer[] | 'searching';

export class OldForcedTransfers {
  private readonly byPayer = new Map<string, OldForcedTransfer[]>();
  private readonly extras = new TransferExtras();
  /** The rows from here to the end of the version have been read. */
  private firstRow: number | undefined;
  private firstTime = Infinity;

  constructor(
    private readonly tables: Pick<Tables, 'rounds' | 'transfers'>,
    private readonly viewOf: (row: number) => OldForcedTransfer,
  ) {}

  /** Returns the forced transfers of a payer that could stand for the clearing of a transaction that arrived at `time`. */
  around(payer: string, time: number): OldForcedAnswer {
    const { rounds } = this.tables;
    if (rounds.unheldPostsFrom <= rounds.firstOffset) return [];
    const [from, to] = [time - MAX_DELAY_MICROS, time + MAX_LEAD_MICROS];
    if (!this.readBackTo(from)) return 'searching';
    return this.byPayer.get(payer)?.filter(({ timestamp }) => timestamp >= from && timestamp <= to) ?? [];
  }

  /** Returns whether the index reaches that time. */
  private readBackTo(time: number): boolean {
    const { rounds, transfers } = this.tables;
    const end = (this.firstRow ??= firstRowFromOffset(transfers, rounds.unheldPostsFrom));
    for (let row = end - 1; row >= transfers.origin && this.firstTime >= time; row--) {
      if (row < end - ROWS_PER_STEP) return false;
      if (!isNoteRow(transfers.pageOf(row), transfers.startOf(row))) this.read(row);
      this.firstRow = row;
    }
    return true;
  }

  private read(row: number): void {
    const { transfers } = this.tables;
    if (transfers.result(row) === 0 && transfers.readExtras(row, this.extras).isForced) {
      const { id, kind, group, debitAccount, creditAccount, amount, timestamp } = this.viewOf(row);
      const ofPayer = this.byPayer.get(debitAccount) ?? [];
      if (kind === 'plain') ofPayer.push({ id, kind, group, debitAccount, creditAccount, amount, timestamp });
      this.byPayer.set(debitAccount, ofPayer);
    }
    this.firstTime = transfers.timestamp(row);
  }
}
