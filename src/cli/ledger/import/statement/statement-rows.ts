/**
 * Sends the rows of a statement as they are planned: on the side of their account, under the id that is theirs, and
 * without those that the ledger has. The answers of a dry run show which these are, so the file needs no pass of its own.
 */
import { type Decimal } from 'decimal.js';
import { scopedId, SeenTexts } from '../../../../books/import-files/ids/derived-ids';
import { type ImportRow, type NamedTransfer, transfersOf } from '../../../../books/import-files/import-row';
import { ZERO } from '../../../../books/import-files/statement/exact';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { feeOf } from '../../../../books/import-files/statement/statement-reader';
import { type BalanceView, type LedgerClient, type TransferView } from '../../../../client';
import { normaliseName } from '../../../../ledger/commands/identifiers';
import { type Calendar } from '../../../../text/calendar';
import { type RowUnit } from '../input-chunks';
import { sourceTimeOf } from '../journal/late-entries';
import { type Plan } from '../journal/plan';
import { canonicalId, inGroups, reversalsInForce, withTransfers } from '../lookups';
import { repeatOf, type RowSink } from '../row-sender';
import { type AccountSides, otherAccount } from './account-sides';

/** Maximum number of rows, and of transfers of one account, that are compared. They are kept in memory. */
export const MAX_COMPARED = 200_000;

const PAID = 1;
/** The row's id belongs to another account's statement, or to a wrong row that has been undone. */
const TAKEN = 2;

/** Amounts have the sign of the statement, and the time is a local time of its calendar. */
export interface StatementRow extends Pick<NamedTransfer, 'id' | 'labels'> {
  readonly line: number;
  readonly time: number;
  readonly text: string;
  readonly amount: Decimal;
  /** The amount after the fee. */
  readonly net: Decimal;
  readonly isPaid: boolean;
  /** The ids under which the ledger has the row and its fee, or the identical payment that the row repeats. */
  readonly paidIds: readonly string[];
  /** Whether it is a provider's event, which keeps its id. */
  readonly isEvent: boolean;
  readonly contentKey: string | undefined;
  readonly counterAccounts: readonly string[];
}

export interface Account {
  readonly figures: AccountFigures;
  /** Ordered by time. */
  readonly rows: readonly StatementRow[];
  /** The present balance, with the sign of the statement. */
  readonly balance: BalanceView;
  readonly sign: 1 | -1;
  readonly calendar: Calendar;
}

export function netOf(rows: readonly StatementRow[]): Decimal {
  return rows.reduce((sum, { net }) => sum.plus(net), ZERO);
}

export class StatementRows {
  /** Receives the rows of the accounts that are its keys. An account drops out if the rows are too many or lack dates. */
  readonly collected = new Map<string, StatementRow[]>();
  readonly plans = new Map<string, Plan>();
  /** Rows that the import adds before the first row, and after the row with an id. */
  readonly before: ImportRow[] = [];
  readonly after = new Map<string, ImportRow>();
  /** The ids of further payments that are identical to imported ones, by the ids that the reader gives to them. */
  readonly newIds = new Map<string, string>();
  /** Whether the last pass has found a row that needs another id, so that its results are not final. */
  hasTakenIds = false;
  private readonly states = new SeenTexts();
  private count = 0;

  /** @param isAnsweredSkip whether the user has said that the ledger has the row in a line */
  constructor(
    private readonly sides: AccountSides,
    private readonly calendar: Calendar,
    private readonly isAnsweredSkip: (line: number) => boolean,
  ) {}

  /** Returns the sink for one pass over the file. */
  sink(client: LedgerClient<'return'>, next: RowSink): RowSink {
    const [before, seen] = [[...this.before], new SeenTexts()];
    [this.hasTakenIds, this.count] = [false, 0];
    for (const rows of this.collected.values()) rows.length = 0;
    const submit: RowSink['submit'] = async (units, isWholeInput) => {
      const planned = [...before.splice(0).map(unitOf), ...units]
        .flatMap((unit) => {
          const follower = this.after.get(unit.rows[0]!.transfer?.id ?? '');
          return follower ? [unit, unitOf(follower)] : unit;
        })
        .map((original) => ({ read: original.rows[0]!, ...this.planned(original) }));
      const sent = planned.flatMap(({ unit, isSkipped }) => (isSkipped ? [] : unit));
      const answers = (await next.submit(sent, isWholeInput)).values();
      const results = planned.map(({ unit, isSkipped }) =>
        unit.rows.map((row) => (isSkipped ? repeatOf(row) : answers.next().value!)),
      );
      // A second row with one id meets the first in a dry run, which says nothing about the ledger.
      const single = [...planned.entries()].filter(
        ([, { read, unit }]) => unit.rows.length === 1 && read.transfer && !seen.add(unit.rows[0]!.transfer!.id, 1),
      );
      const conflicts = single.filter(([i]) => results[i]![0]!.result.startsWith('exists'));
      await inGroups(conflicts, async ([i, { unit }]) => {
        const state = await stateOfConflict(client, unit.rows[0]!);
        if (state === PAID) results[i] = unit.rows.map(repeatOf);
        if (state === TAKEN && !this.states.add(keyOf(unit.rows[0]!), TAKEN)) this.hasTakenIds = true;
      });
      for (const [i, { read, unit, isSkipped }] of single) {
        const isPaid = results[i]![0]!.result === 'ok' && results[i]![0]!.replayed;
        if (isPaid && !isSkipped) this.states.add(keyOf(unit.rows[0]!), PAID);
        this.collect(read, unit.rows[0]!, isPaid);
      }
      return results.flat();
    };
    return { submit };
  }

  private planned(original: RowUnit): { readonly unit: RowUnit; readonly isSkipped: boolean } {
    const rows = original.rows.map((row) => this.sides.booked(row));
    let [row] = rows as [ImportRow];
    if (rows.length > 1 || !row.transfer) return { unit: { ...original, rows }, isSkipped: false };
    const [{ id }, account] = [row.transfer, row.origin?.ownAccount ?? ''];
    if (this.newIds.has(id) && !this.isAnsweredSkip(row.record.line)) row = withId(row, this.newIds.get(id)!);
    if (this.states.get(keyOf(row)) === TAKEN) row = withId(row, scopedId(account.normalize('NFC'), id));
    const isSkipped = this.states.get(keyOf(row)) === PAID || this.plans.get(account)?.stepOf(id).action === 'skip';
    return { unit: unitOf(row), isSkipped };
  }

  private collect(read: ImportRow, sent: ImportRow, isPaid: boolean): void {
    const { ownAccount = '', contentKey, eventId } = read.origin ?? {};
    const rows = this.collected.get(ownAccount);
    if (!rows) return;
    if (++this.count > MAX_COMPARED) return this.collected.clear();
    const { id, labels, effectiveTime, metadata = [] } = read.transfer!;
    // Some banks write the date only in the first row of a day.
    const time = effectiveTime === undefined ? rows.at(-1)?.time : this.calendar.localTime(effectiveTime);
    if (time === undefined) return void this.collected.delete(ownAccount);
    const transfers = transfersOf(read);
    const [amount, fee] = transfers.map((one) =>
      ZERO[one.creditAccount === ownAccount ? 'plus' : 'minus'](one.amount!),
    );
    const paid = [...(isPaid ? transfersOf(sent) : []), ...(this.newIds.has(id) ? transfers : [])];
    rows.push({
      id,
      line: read.record.line,
      time,
      text: Buffer.from(metadata).toString('utf8'),
      amount: amount!,
      net: fee?.plus(amount!) ?? amount!,
      isPaid,
      paidIds: paid.map((one) => canonicalId(one.id)),
      isEvent: eventId !== undefined,
      contentKey,
      ...(labels && { labels }),
      counterAccounts: transfers.map((one) => otherAccount(ownAccount, one).normalize('NFC')),
    });
  }
}

const unitOf = (row: ImportRow): RowUnit => ({ transaction: row.transaction ?? '', rows: [row] });
const keyOf = ({ origin, transfer }: ImportRow): string => `${origin?.ownAccount} ${transfer?.amount} ${transfer?.id}`;

/** Looks at the transfer that has the id of a row. Banks edit descriptions, so a row with another text counts as paid. */
async function stateOfConflict(client: LedgerClient<'return'>, row: ImportRow): Promise<number | undefined> {
  const [transfers, { origin }] = [transfersOf(row), row];
  const stored = await withTransfers(client, transfers, ({ id }) => id);
  const isAlike = (view: TransferView, { amount = '0', effectiveTime = 0 }: NamedTransfer, anyTime = false): boolean =>
    ZERO.plus(view.amount || 0).equals(amount) &&
    // A row that was booked late has its own time in a label, in milliseconds.
    (anyTime || !view.effectiveTime || !effectiveTime || Math.abs(sourceTimeOf(view) - effectiveTime) < 1000);
  const isSame = (one: NamedTransfer, view: TransferView | undefined): boolean =>
    view?.result === 'ok' &&
    view.kind === (one.kind ?? 'plain') &&
    // Without a date, only the text tells one month's rent from the next.
    (origin?.hasBankId || origin?.hasContentId || view.metadata.equals(one.metadata ?? Buffer.alloc(0))) &&
    view.debitAccount === normaliseName(one.debitAccount ?? '') &&
    view.creditAccount === normaliseName(one.creditAccount ?? '') &&
    // A provider's event has several times, and its id alone identifies it.
    isAlike(view, one, origin?.eventId !== undefined);
  if (stored.every(([one, view]) => isSame(one, view))) return PAID;
  const [transfer, view] = stored[0]!;
  if (!origin?.hasBankId) return undefined;
  // A transfer that the caller may not read must belong to another account.
  if (!view || (await reversalsInForce(client, view)).length > 0) return TAKEN;
  if ([view.debitAccount, view.creditAccount].includes(origin.ownAccount.normalize('NFC'))) return undefined;
  // If only the name of the account differs, the same file is being imported again, and must not be paid twice.
  return isAlike(view, transfer) && view.metadata.equals(transfer.metadata ?? Buffer.alloc(0)) ? undefined : TAKEN;
}

/** Returns the row with another id, from which the ids of its fee and its transaction follow. */
function withId(row: ImportRow, id: string): ImportRow {
  const transfer = { ...row.transfer!, id };
  const transaction = row.transaction === row.transfer!.id ? id : row.transaction;
  return { ...row, transfer, transaction, ...(row.fee && { fee: feeOf(transfer, row.fee) }) };
}
