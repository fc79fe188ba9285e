import { formatMinor } from '../../ledger/commands/amounts';
import { type Labels } from '../../ledger/labels/labels';
import { type JournalEntry, type JournalFormat, type JournalLedger } from './journal-format';

const ROOT_ACCOUNT_BY_TYPE = {
  asset: 'Assets',
  liability: 'Liabilities',
  equity: 'Equity',
  income: 'Income',
  expense: 'Expenses',
} as const;
/** The parent of accounts that have no type. Beancount requires every account to be under one of its typed roots. */
const ROOT_WITHOUT_TYPE = 'Equity:Unclassified';
const DAY_MS = 86_400_000;

function quoted(text: string): string {
  return `"${text.replaceAll(/["\\]/g, '\\$&').replaceAll(/\p{C}/gu, ' ')}"`;
}

function labelsLine(labels: Labels, indent: string): string {
  return Object.keys(labels).length === 0 ? '' : `${indent}labels: ${quoted(JSON.stringify(labels))}\n`;
}

/**
 * Converts a name segment to a Beancount name component, which begins with a capital letter or a digit and continues
 * with letters, digits and dashes.
 */
function accountNameComponent(segment: string): string {
  const sanitizedSegment = segment.replaceAll(/[^A-Za-z0-9]+/g, '-').replace(/^-/, '') || 'X';
  return sanitizedSegment.charAt(0).toUpperCase() + sanitizedSegment.slice(1);
}

/**
 * Writes Beancount's format. Beancount restricts account names, so each `open` directive keeps the real name as
 * metadata.
 */
export class BeancountFormat implements JournalFormat {
  private readonly currency: string;
  private readonly names = new Map<string, string>();
  /**
   * How many real account names have been mapped to each Beancount name. If several accounts map to the same name, the
   * later accounts get a numeric suffix.
   */
  private readonly nameCounts = new Map<string, number>();

  constructor(private readonly ledger: JournalLedger) {
    const code = ledger.code.toUpperCase().slice(0, 22);
    // TRUE, FALSE and NULL are Beancount keywords, so they cannot be currency names.
    this.currency = /^[A-Z][A-Z0-9._-]*[A-Z0-9]$/.test(code) && !/^(TRUE|FALSE|NULL)$/.test(code) ? code : `X${code}X`;
  }

  header(): string {
    return `option "operating_currency" "${this.currency}"\n\n`;
  }

  declare(account: string, date: string): string {
    const type = this.ledger.typeOf(account);
    const baseName = [
      type ? ROOT_ACCOUNT_BY_TYPE[type] : ROOT_WITHOUT_TYPE,
      ...account.split(':').map(accountNameComponent),
    ].join(':');
    const count = (this.nameCounts.get(baseName) ?? 0) + 1;
    this.nameCounts.set(baseName, count);
    // The numeric suffix starts with two dashes. No name component contains two dashes in a row, so a numbered name
    // cannot collide with another account's name.
    const name = count === 1 ? baseName : `${baseName.replace(/-?$/, (dash) => `${dash}--`)}${count}`;
    this.names.set(account, name);
    return `${date} open ${name} ${this.currency}\n  name: ${quoted(account)}\n`;
  }

  entry({ date, title, description, labels, postings }: JournalEntry): string {
    const lines = postings.map(
      ([account, amount, own]) =>
        `  ${this.names.get(account)}  ${this.formatAmount(amount)} ${this.currency}\n${labelsLine(own, '    ')}`,
    );
    const narration = description ? `${title} | ${description}` : title;
    return `\n${date} * ${quoted(narration)}\n${labelsLine(labels, '  ')}${lines.join('')}\n`;
  }

  /**
   * Yields the balance assertions. In Beancount, an assertion applies at the start of its day and includes the
   * account's sub-accounts.
   */
  *assertions(date: string, balances: ReadonlyMap<string, bigint>): Iterable<string> {
    const nextDay = new Date(Date.parse(date) + DAY_MS).toISOString().slice(0, 10);
    const totals = new Map([...this.names.values()].map((name) => [name, 0n]));
    for (const [account, name] of this.names) {
      for (let parent = name; parent.includes(':'); parent = parent.slice(0, parent.lastIndexOf(':'))) {
        const total = totals.get(parent);
        if (total !== undefined) totals.set(parent, total + (balances.get(account) ?? 0n));
      }
    }
    for (const [name, total] of totals)
      yield `${nextDay} balance ${name}  ${this.formatAmount(total)} ~ 0 ${this.currency}\n`;
  }

  private formatAmount(minor: bigint): string {
    return formatMinor(minor, this.ledger.scale);
  }
}
