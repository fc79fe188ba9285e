/** Implements `--closing-balance`, which supplies the balance that a statement does not state. */
import { type Decimal } from 'decimal.js';
import { formatDecimal, parseExact } from '../../../../books/import-files/statement/exact';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { UsageError } from '../../terminal';

/** The name is empty for the only account of a statement. An empty name with `none` applies to all accounts. */
export type ClosingBalances = ReadonlyMap<string, Decimal | 'none'>;

export function collectClosingBalance(value: string, earlier: ClosingBalances = new Map()): ClosingBalances {
  if (value === 'none') return new Map(earlier).set('', value);
  const at = value.lastIndexOf('=');
  const [account, amount] = [value.slice(0, Math.max(at, 0)).normalize('NFC'), parseExact(value.slice(at + 1))];
  if (amount) return new Map(earlier).set(account, amount);
  const example = 'such as 1250.00, or -80.50 for a debt, without thousands separators';
  throw new UsageError(`--closing-balance: ${JSON.stringify(value)} must be an amount ${example}`);
}

/** Throws a UsageError if a balance belongs to none of the accounts, or contradicts the file. */
export function withClosingBalances(
  figures: readonly AccountFigures[],
  {
    closingBalance: given = new Map(),
    openingBalance = 'none',
  }: { readonly closingBalance?: ClosingBalances | undefined; readonly openingBalance?: string | undefined },
): AccountFigures[] {
  const result: AccountFigures[] = figures.map((each) => ({ ...each, isAppendOnly: given.get('') === 'none' }));
  for (const [name, closing] of given) {
    if (closing === 'none') continue;
    const at =
      name === '' && figures.length === 1 ? 0 : figures.findIndex(({ account }) => account.normalize('NFC') === name);
    const stated = result[at];
    if (!stated)
      throw new UsageError(
        `--closing-balance: name an account of the statement, as in ${figures[0]?.account ?? 'bank'}=1250.00`,
      );
    if (stated.closing?.equals(closing) === false)
      throw new UsageError(`--closing-balance: ${stated.account} already closes at ${formatDecimal(stated.closing)}`);
    // An implied opening balance fits any closing balance, so it is used only if the user asks to book it.
    const implied = openingBalance === 'none' ? undefined : closing.minus(stated.moneyIn).plus(stated.moneyOut);
    result[at] = { ...stated, opening: stated.opening ?? implied, closing, isClosingGiven: true };
  }
  return result;
}
