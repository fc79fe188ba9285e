/** Decides on which side each account of a statement books money that comes in, and converts rows and balances. */
import { openingId } from '../../../../books/import-files/ids/derived-ids';
import { type ImportRow, type NamedTransfer } from '../../../../books/import-files/import-row';
import { missingOption } from '../../../../books/import-files/needs';
import { ExactDecimal } from '../../../../books/import-files/statement/exact';
import {
  chartSide,
  isDerivedId,
  labelledSide,
  provenSide,
  type Side,
} from '../../../../books/import-files/statement/money-in';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { type BalanceView, type LedgerClient, type TransferView } from '../../../../client';
import { type AccountType, MONEY_IN_LABEL } from '../../../../ledger/accounting/chart';
import { CommandRefusedError, UsageError } from '../../terminal';
import { balancesOf, hasTransfers, ifReadable, inGroups, lookUp, readChart, type TypeLookup } from '../lookups';

interface UnrecordedSide {
  readonly name: string;
  readonly side: Side;
  readonly ledger: string;
  readonly exists: boolean;
  /** Whether it is what an account without a label uses. The label then keeps a later chart from making it an asset. */
  readonly isDefault: boolean;
}

export function otherAccount(
  account: string,
  { debitAccount = '', creditAccount = '' }: Omit<NamedTransfer, 'kind'>,
): string {
  return debitAccount.normalize('NFC') === account.normalize('NFC') ? creditAccount : debitAccount;
}

export function provenSideOf(account: string, view: TransferView): Side | undefined {
  return provenSide(account, { ...view, text: view.metadata.toString('utf8') });
}

export class AccountSides {
  private readonly debitAccounts = new Set<string>();
  private readonly charts = new Map<string, TypeLookup | undefined>();
  private readonly unrecorded: UnrecordedSide[] = [];

  /**
   * Decides the side of one account. Throws a UsageError if the side is unclear, or if `given` contradicts the label.
   * @param first the account's first transfer in the file
   */
  async decide(
    client: LedgerClient<'return'>,
    figures: AccountFigures,
    first: NamedTransfer,
    given: Side | undefined,
  ): Promise<void> {
    const name = figures.account;
    const existing = await ifReadable(client.account(name));
    let side = labelledSide(existing?.account.labels);
    if (side && given && side !== given) {
      throw new UsageError(
        `import: the label ${MONEY_IN_LABEL} of ${name} says ${side}; leave out --money-in, or change the label`,
      );
    }
    if (!side) {
      const ledger =
        existing?.account.ledger ??
        first.ledger ??
        (await ifReadable(client.account(otherAccount(name, first))))?.account.ledger ??
        '';
      const isNew = !hasTransfers(existing?.balance);
      const type = given ? undefined : await this.typeOf(client, ledger, name, isNew);
      side = given ?? chartSide(type, showsDebt(figures));
      if (!given && side === 'debit' && hasTransfers(existing?.balance))
        side = await sideInUse(client, existing.balance, figures, first);
      this.unrecorded.push({
        name,
        side,
        ledger,
        exists: existing !== undefined,
        isDefault: !given && side === 'credit',
      });
    }
    if (side === 'debit') this.debitAccounts.add(name);
  }

  /**
   * Labels the accounts. Call this before any money moves, so that an interrupted import keeps its side.
   * @param getsRows whether the import books rows in an account, and so would also open it. The default side needs that.
   */
  async record(client: LedgerClient<'return'>, getsRows: (account: string) => boolean): Promise<void> {
    const sides = this.unrecorded.splice(0).filter(({ name, isDefault }) => !isDefault || getsRows(name));
    await inGroups(sides, (side) => recordSide(client, side));
  }

  get hasDebitAccounts(): boolean {
    return this.debitAccounts.size > 0;
  }

  /** The factor that converts credits minus debits to the sign of the statement. */
  signOf(account: string): 1 | -1 {
    return this.debitAccounts.has(account) ? -1 : 1;
  }

  /** Converts a row from the readers, which always credit money that comes in. */
  booked(row: ImportRow): ImportRow {
    const { transfer, fee, origin } = row;
    if (!transfer || !origin || !this.debitAccounts.has(origin.ownAccount)) return row;
    return { ...row, transfer: swapped(transfer), ...(fee && { fee: swapped(fee) }) };
  }

  /** Returns the balances of those accounts that exist, as the bank would state them. */
  async balances(
    client: LedgerClient<'return'>,
    figures: readonly AccountFigures[],
  ): Promise<Map<string, BalanceView>> {
    const stated = new Map<string, BalanceView>();
    const names = figures.map(({ account }) => account);
    for (const [name, view] of await balancesOf(client, names)) {
      const posted = /^-|^[0.]*$/.test(view.posted) ? view.posted.replace('-', '') : `-${view.posted}`;
      const opposite = { ...view, posted, debitsPosted: view.creditsPosted, creditsPosted: view.debitsPosted };
      if (view.ledger) stated.set(name, this.debitAccounts.has(name) ? opposite : view);
    }
    return stated;
  }

  /** @param isNew whether the account has no transfers yet, so that this import decides its side for good */
  private async typeOf(
    client: LedgerClient<'return'>,
    ledger: string,
    account: string,
    isNew: boolean,
  ): Promise<AccountType | undefined> {
    const isLedgerKnown = /^[\w.-]{1,32}$/.test(ledger);
    if (isLedgerKnown && !this.charts.has(ledger)) this.charts.set(ledger, await readChart(client, ledger));
    const lookUpType = isLedgerKnown && (this.charts.get(ledger) ?? (await readChart(client, ledger, account)));
    const type = lookUpType ? lookUpType(account) : 'unreadable';
    if (type === 'outside' && !isNew) return undefined;
    if (type !== 'outside' && type !== 'unreadable') return type;
    const cause = type === 'outside' ? `${account} is not in the chart` : 'you may not read the chart';
    throw missingOption(`${cause}, which says on which side ${account} books money that comes in`, {
      '--money-in credit': 'if such money raises its balance in the ledger',
      '--money-in debit': 'if it is an asset of your own books',
    });
  }
}

async function recordSide(
  client: LedgerClient<'return'>,
  { name, side, ledger, exists }: UnrecordedSide,
): Promise<void> {
  const labels = { [MONEY_IN_LABEL]: side };
  const write = exists
    ? client.updateAccounts([{ account: name, labels }])
    : client.openAccounts([{ name, ledger, labels }]);
  const [outcome] = (await ifReadable(write)) ?? [];
  // Credit is what an account with imports and without a label uses anyway.
  if (outcome?.result === 'ok' || side === 'credit') return;
  const reason = outcome?.result ?? 'not permitted';
  throw new CommandRefusedError(
    'file_has_mistakes',
    `${name} needs the label ${MONEY_IN_LABEL}=${side}, which could not be set (${reason}). Have it set, and import again. No money was moved`,
  );
}

export function swapped(transfer: NamedTransfer): NamedTransfer {
  return { ...transfer, debitAccount: transfer.creditAccount ?? '', creditAccount: transfer.debitAccount ?? '' };
}

function showsDebt({ opening, closing, moneyIn, moneyOut }: AccountFigures): boolean {
  const balance = [closing, opening].find((value) => value?.isZero() === false) ?? moneyIn.minus(moneyOut);
  return balance.lte(0);
}

/** Finds the side of an account that has transfers but no label, and for which the chart says debit. */
async function sideInUse(
  client: LedgerClient<'return'>,
  { account, posted }: BalanceView,
  figures: AccountFigures,
  first: NamedTransfer,
): Promise<Side> {
  const [sameRow, opening] = await lookUp(client, [first.id, openingId(account)]);
  if (opening?.result === 'ok') return 'credit';
  if (sameRow?.result === 'ok' && new ExactDecimal(sameRow.amount || 0).equals(first.amount ?? 0)) {
    const isMoneyIn = first.creditAccount === figures.account;
    if (sameRow.creditAccount === account) return isMoneyIn ? 'credit' : 'debit';
    if (sameRow.debitAccount === account) return isMoneyIn ? 'debit' : 'credit';
  }
  const recent = (await ifReadable(client.listTransfers({ account, newestFirst: true })))?.transfers;
  const proven = recent?.map((view) => provenSideOf(account, view)).find(Boolean);
  if (proven) return proven;
  if (figures.opening?.isZero() === false && figures.opening.abs().equals(posted.replace('-', ''))) {
    return figures.opening.equals(posted) ? 'credit' : 'debit';
  }
  const candidates = recent && (await possibleImports(client, account, recent, otherAccount(account, first)));
  if (candidates?.length === 0) return 'debit';
  if (new ExactDecimal(posted).gt(0) && figures.closing?.isNegative() !== true) return 'credit';
  if (candidates?.every(({ metadata }) => metadata.length === 0)) return 'debit';
  throw missingOption(`it is not clear on which side ${account} books money that comes in`, {
    '--money-in credit': 'if it has earlier imports',
    '--money-in debit': 'otherwise',
  });
}

/** Returns the transfers that an earlier import may have made with money coming in as a credit. */
async function possibleImports(
  client: LedgerClient<'return'>,
  account: string,
  transfers: readonly TransferView[],
  counterAccount: string,
): Promise<TransferView[]> {
  const candidates = transfers.filter(
    (view) =>
      isDerivedId(view.id) ||
      otherAccount(account, view) === counterAccount ||
      (view.effectiveTime > 0 && view.metadata.length > 0),
  );
  const others = new Set(candidates.map((view) => otherAccount(account, view)));
  for (const name of others) {
    if (labelledSide((await ifReadable(client.account(name)))?.account.labels) === 'debit') others.delete(name);
  }
  return candidates.filter((view) => others.has(otherAccount(account, view)));
}
