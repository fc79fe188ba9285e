/** Transfers the opening balance of a statement to an account that has no earlier transfers. */
import { type Decimal } from 'decimal.js';
import { type BalanceView, type LedgerClient } from '../../../../client';
import { missingOption } from '../../../../books/import-files/needs';
import { type ImportRow, type NamedTransfer } from '../../../../books/import-files/import-row';
import { type ImportOptions } from '../import-options';
import { type RowUnit } from '../input-chunks';
import { type RowResult, type RowSink } from '../row-sender';
import { formatDecimal } from '../../../../books/import-files/statement/exact';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { openingId } from '../../../../books/import-files/statement/statement-ids';
import { ifReadable } from './account-history';
import { type AccountSides, hasTransfers } from './account-sides';

/**
 * Returns the rows that transfer the opening balances. Throws MissingOptions if it is unclear whether an opening balance
 * should be transferred.
 */
export async function openingRows(
  client: LedgerClient<'return'>,
  sides: AccountSides,
  figures: readonly AccountFigures[],
  firstTransferOf: (account: string) => NamedTransfer | undefined,
  { openingBalance: source, checkBalance }: ImportOptions,
): Promise<ImportRow[]> {
  if (source === 'none') return [];
  // --check-balance reports a difference from the closing balance by itself.
  const candidates = figures.filter(
    ({ opening, closing, openingRow }) =>
      opening?.isZero() === false && (source ?? openingRow ?? (checkBalance ? undefined : closing)) !== undefined,
  );
  const read = sides.balances(client, candidates);
  // A caller who may only write can still import a file that merely implies an opening balance.
  const isImplied = source === undefined && candidates.every(({ openingRow }) => openingRow === undefined);
  const balances = await (isImplied ? ifReadable(read) : read);
  if (!balances) return [];
  return candidates.flatMap((figure) => {
    const { account, opening, openingRow: line = 1 } = figure;
    const balance = balances.get(account);
    const isOpeningMissing =
      !hasTransfers(balance) || (source !== undefined && wasImportedWithoutOpening(balance, figure));
    if (!opening || opening.isZero() || !isOpeningMissing) return [];
    if (source === undefined) {
      const opener = figure.openingRow === undefined ? 'the statement' : `line ${line}`;
      throw missingOption(`${opener} opens with ${formatDecimal(opening)}, but ${account} is empty`, {
        '--opening-balance ACCOUNT': 'to book it from that account',
        '--opening-balance none': 'to leave it out',
      });
    }
    const { ledger, effectiveTime } = firstTransferOf(account) ?? {};
    const counterAccount = source.replace(/\{currency\}/gi, ledger ?? '');
    const id = openingId(account.normalize('NFC'));
    return openingRow({ id, account, counterAccount, amount: opening, ledger, time: effectiveTime, line });
  });
}

/** Returns the balances from which a statement must continue. An account that is to get an opening balance has none. */
export async function heldBalances(
  client: LedgerClient<'return'>,
  accounts: readonly string[],
  { openingBalance, resume }: ImportOptions,
): Promise<(string | undefined)[]> {
  // An interrupted import has left the account between its opening and its closing balance.
  const read = resume ? undefined : await ifReadable(client.balances(accounts));
  return accounts.map((_, i) => {
    const balance = read?.balances[i];
    if (hasTransfers(balance)) return balance.posted;
    return read && openingBalance === undefined ? '0' : undefined;
  });
}

interface Opening {
  readonly id: string;
  readonly account: string;
  readonly counterAccount: string;
  /** The amount, with the sign of the statement. */
  readonly amount: Decimal;
  readonly ledger: string | undefined;
  readonly time: number | undefined;
  readonly line: number;
}

export function openingRow(opening: Opening, text = 'Opening balance'): ImportRow {
  const { id, account, counterAccount, amount, ledger, time, line } = opening;
  const transfer = {
    id,
    debitAccount: amount.isNegative() ? account : counterAccount,
    creditAccount: amount.isNegative() ? counterAccount : account,
    amount: amount.abs().toFixed(),
    metadata: Buffer.from(text),
    ...(ledger === undefined ? {} : { ledger }),
    ...(time === undefined ? {} : { effectiveTime: time }),
  };
  const origin = { ownAccount: account, hasBankId: false, hasContentId: false, occurrence: undefined };
  return { record: { line, bytes: Buffer.alloc(0), raw: Buffer.alloc(0) }, line, transfer, transaction: '', origin };
}

/** Whether an earlier import added this statement's rows to an empty account, but left out the opening balance. */
function wasImportedWithoutOpening(balance: BalanceView, { moneyIn, moneyOut, opening }: AccountFigures): boolean {
  const { creditsPosted, debitsPosted, posted } = balance;
  return moneyIn.equals(creditsPosted) && moneyOut.equals(debitsPosted) && opening?.equals(posted) === false;
}

/** Inserts the opening balance transfers before the first rows. */
export class OpeningRowsSink implements RowSink {
  constructor(
    private openings: readonly ImportRow[],
    private readonly nextSink: RowSink,
  ) {}

  submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const openingUnits = this.openings.map((row) => ({ transaction: '', rows: [row] }));
    this.openings = [];
    return this.nextSink.submit([...openingUnits, ...units], isWholeInput);
  }
}
