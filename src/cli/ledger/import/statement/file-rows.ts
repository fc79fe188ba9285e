/** Collects the rows of a statement for the comparison with the ledger. */
import { type Decimal } from 'decimal.js';
import { type LedgerClient } from '../../../../client';
import { formatId, normaliseId } from '../../../../ledger/commands/identifiers';
import { type FilePasses } from '../../../../books/import-files/file-passes';
import { type ImportRow, type NamedTransfer, transfersOf } from '../../../../books/import-files/import-row';
import { ExactDecimal } from '../../../../books/import-files/statement/exact';
import { type RowSink } from '../row-sender';
import { otherAccount } from './account-history';
import { type AccountSides } from './account-sides';
import { ImportedRows, withId } from './imported-rows';
import { type FileRow } from './overlap';
import { unitOf } from './planned-rows';

/** Maximum number of rows, and of transfers of one account, that are compared. They are kept in memory. */
export const MAX_COMPARED = 200_000;

export interface AccountRows {
  readonly rows: Map<string, FileRow>;
  /** The ids under which the ledger has rows of the file, and their fees, with the line of each. */
  readonly paidIds: Map<string, number>;
  /** The other accounts of the rows. Those of a provider's events are left out, because its reports select events. */
  readonly counterAccounts: Set<string>;
  /** The ids that an interrupted run has given to further payments, by the ids of their rows. */
  readonly newIds: Map<string, string>;
}

export interface FileSurvey {
  readonly firstTransfers: ReadonlyMap<string, NamedTransfer>;
  /** Whether the file groups its rows into transactions, as a journal does. */
  readonly hasTransactions: boolean;
}

/** Reads the file until each of its accounts has had a row. */
export async function surveyFile(passes: FilePasses, accounts: number): Promise<FileSurvey> {
  const firstTransfers = new Map<string, NamedTransfer>();
  let hasTransactions = false;
  for await (const rows of passes.rows()) {
    for (const { transfer, origin, transaction } of rows) {
      if (!transfer || !origin) continue;
      hasTransactions ||= transaction !== '' && transaction !== transfer.id;
      if (!firstTransfers.has(origin.ownAccount)) firstTransfers.set(origin.ownAccount, transfer);
    }
    if (firstTransfers.size >= accounts) break;
  }
  return { firstTransfers, hasTransactions };
}

const UNSENT: RowSink = {
  submit: (units) =>
    Promise.resolve(
      units.flatMap(({ rows }) => rows.map((row) => ({ row, result: 'ok', message: '', replayed: false }))),
    ),
};

/** Returns the rows of each account. The result is empty if there are too many rows, and omits accounts without dates. */
export async function readFileRows(
  client: LedgerClient<'return'>,
  passes: FilePasses,
  sides: AccountSides,
  accounts: readonly string[],
  newIdOf: (row: ImportRow) => string | undefined,
): Promise<Map<string, AccountRows>> {
  const byAccount = new Map<string, AccountRows>(
    accounts.map((name) => [
      name,
      { rows: new Map(), paidIds: new Map(), counterAccounts: new Set(), newIds: new Map() },
    ]),
  );
  const probe = new ImportedRows(client, UNSENT);
  const lastTimes = new Map<string, number>();
  let count = 0;
  for await (const page of passes.rows()) {
    const rows = page.filter(({ origin, transfer }) => transfer && origin && byAccount.has(origin.ownAccount));
    if ((count += rows.length) > MAX_COMPARED) return new Map();
    const results = await probe.submit(
      rows.map((row) => unitOf(sides.booked(row))),
      false,
    );
    const renumbered = rows.filter(newIdOf);
    const units = renumbered.map((row) => unitOf(withId(sides.booked(row), newIdOf(row)!)));
    const furtherResults = units.length === 0 ? [] : await probe.submit(units, false);
    const further = new Map(renumbered.map((row, i) => [row, furtherResults[i]!]));
    for (const [i, result] of results.entries()) {
      const row = rows[i] as ImportRow & Required<Pick<ImportRow, 'transfer' | 'origin'>>;
      const {
        transfer,
        fee,
        origin: { ownAccount, contentKey, eventId },
      } = row;
      // Some banks write the date only in the first row of a day.
      const time = transfer.effectiveTime ?? lastTimes.get(ownAccount);
      const collected = byAccount.get(ownAccount);
      if (time === undefined || !collected) {
        byAccount.delete(ownAccount);
        continue;
      }
      lastTimes.set(ownAccount, time);
      const amount = creditedTo(ownAccount, transfer);
      const net = fee ? amount.plus(creditedTo(ownAccount, fee)) : amount;
      const text = Buffer.from(transfer.metadata ?? []).toString('utf8');
      collected.rows.set(transfer.id, {
        id: transfer.id,
        line: row.record.line,
        time: passes.calendar.localTime(time),
        amount,
        net,
        text,
        isPaid: (further.get(row) ?? result).replayed,
        isEvent: eventId !== undefined,
        contentKey,
        labels: transfer.labels,
      });
      for (const one of eventId === undefined ? transfersOf(row) : [])
        collected.counterAccounts.add(otherAccount(ownAccount, one).normalize('NFC'));
      if (further.has(row)) collected.newIds.set(transfer.id, newIdOf(row)!);
      for (const paid of [result, further.get(row)])
        for (const { id } of paid?.replayed ? transfersOf(paid.row) : [])
          collected.paidIds.set(formatId(normaliseId(id)!), row.record.line);
    }
  }
  return byAccount;
}

function creditedTo(account: string, { creditAccount, amount = '0' }: NamedTransfer): Decimal {
  return new ExactDecimal(creditAccount === account ? amount : `-${amount}`);
}
