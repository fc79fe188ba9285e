/** Transfers the opening balance of a statement to an account without earlier transfers, or replaces a later one. */
import { type Decimal } from 'decimal.js';
import { hashedId, openingId } from '../../../../books/import-files/ids/derived-ids';
import { type ImportRow, type NamedTransfer } from '../../../../books/import-files/import-row';
import { missingOption } from '../../../../books/import-files/needs';
import { formatDecimal } from '../../../../books/import-files/statement/exact';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { type BalanceView, type LedgerClient, type TransferView } from '../../../../client';
import { dateText } from '../../../../text/time-text';
import { answerAt, type ImportOptions } from '../import-options';
import { hasTransfers, ifReadable, lookUp, reversalsInForce } from '../lookups';
import { type AccountSides, otherAccount, provenSideOf } from './account-sides';
import { type Account, netOf } from './statement-rows';

/** An amount with the sign of the statement, at a local time. */
interface Change {
  readonly amount: Decimal;
  readonly time: number;
}

export interface OpeningChange {
  /** The ids of all opening balances of the account, and of their cancellations. */
  readonly ids: ReadonlySet<string>;
  readonly exists: boolean;
  readonly changes: Change[];
  readonly mistakes: { readonly line: number; readonly message: string }[];
  replacement?: ImportRow;
  /** This follows the rows, because the balance could otherwise fall below its minimum. */
  cancellation?: ImportRow;
}

const cancellationId = (opening: string): string => hashedId(JSON.stringify(['cancelled opening', opening]));
const replacementId = (opening: string): string => hashedId(JSON.stringify(['earlier opening', opening]));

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

function openingRow(opening: Opening, text = 'Opening balance'): ImportRow {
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
  return { ...addedRow(line, transfer), origin };
}

/** Returns a row that the file does not have. */
export function addedRow(line: number, transfer: NamedTransfer): ImportRow {
  return { record: { line, bytes: Buffer.alloc(0), raw: Buffer.alloc(0) }, line, transfer, transaction: '' };
}

/** Whether an earlier import added this statement's rows to an empty account, but left out the opening balance. */
function wasImportedWithoutOpening(balance: BalanceView, { moneyIn, moneyOut, opening }: AccountFigures): boolean {
  const { creditsPosted, debitsPosted, posted } = balance;
  return moneyIn.equals(creditsPosted) && moneyOut.equals(debitsPosted) && opening?.equals(posted) === false;
}

/** An opening balance contains the payments of older statements, so such a statement cancels it and brings its own. */
export async function openingChange(
  client: LedgerClient<'return'>,
  { rows, figures: { account, opening }, balance, calendar }: Account,
  options: ImportOptions,
  changeOf: (view: TransferView) => Change,
): Promise<OpeningChange> {
  const ids = new Set<string>();
  let current: TransferView | undefined;
  for (let id = openingId(balance.account); !current; id = replacementId(id)) {
    ids.add(id).add(cancellationId(id)).add(replacementId(id));
    const [view, cancellation] = await lookUp(client, [id, cancellationId(id)]);
    if (view?.result !== 'ok' || (await reversalsInForce(client, view)).length > 0) break;
    if (cancellation?.result !== 'ok') current = view;
  }
  const result: OpeningChange = { ids, exists: current !== undefined, changes: [], mistakes: [] };
  if (!current) return result;
  const [first, { amount }, time] = [rows[0]!, changeOf(current), current.effectiveTime && changeOf(current).time];
  if (first.time > time || (first.time === time && opening?.equals(amount) !== false)) return result;
  const [replacement] = await lookUp(client, [replacementId(current.id)]);
  if (!replacement && !options.resume && rows.every((row) => row.isPaid || row.time > time)) return result;
  // The rows must lead up to that balance, which may be of the middle of a day.
  let reached = opening;
  for (const row of rows)
    if (row.time < time || (row.time === time && !reached?.equals(amount))) reached = reached?.plus(row.net);
  if (!opening || options.openingBalance === 'none' || !reached?.equals(amount)) {
    const message = `the opening balance of ${account} (${formatDecimal(amount)} on ${dateText(time)}) already contains this payment; first import the statement whose balances lead up to it`;
    const contained = rows.filter(
      (row) => !row.isPaid && row.time < time && answerAt(options.overlap, row.line) !== 'take',
    );
    return { ...result, mistakes: contained.map(({ line }) => ({ line, message })) };
  }
  const common = { account, counterAccount: otherAccount(account, current), ledger: current.ledger, line: first.line };
  if (!opening.isZero() && replacement?.result !== 'ok') {
    result.replacement = openingRow({
      ...common,
      id: replacementId(current.id),
      amount: opening,
      time: calendar.timeAt(first.time),
    });
    result.changes.push({ amount: opening, time: first.time });
  }
  const cancelled = {
    ...common,
    id: cancellationId(current.id),
    amount: amount.negated(),
    time: current.effectiveTime,
  };
  result.changes.push({ ...cancelled, time });
  return { ...result, cancellation: openingRow(cancelled, 'Opening balance, replaced by an earlier statement') };
}

/**
 * Detects an opening balance that was booked by hand, and that already contains the rows.
 * @param end the end of the statement. The account has no turnover until then, and its earlier history may be retired.
 */
export async function manualOpening(
  client: LedgerClient<'return'>,
  { rows, figures: { closing }, balance: { account } }: Account,
  end: number,
  changeOf: (view: TransferView) => Change,
): Promise<OpeningChange['mistakes']> {
  if (!closing || netOf(rows).isZero()) return [];
  const [first] = (await client.listTransfers({ account, by: 'effective', fromTime: Math.max(1, end), pageSize: 1 }))
    .transfers;
  if (!first || provenSideOf(account, first) || !changeOf(first).amount.equals(closing)) return [];
  const message = `${account} starts with transfer ${first.id} of ${formatDecimal(closing)}, the closing balance of this statement, so the rows would count twice`;
  return [{ line: rows.at(-1)!.line, message }];
}
