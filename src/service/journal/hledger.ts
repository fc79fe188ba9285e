import { formatMinor } from '../../ledger/commands/amounts';
import { type JournalEntry, type JournalFormat, type JournalLedger } from './journal-format';

const TYPE_CODES = { asset: 'A', liability: 'L', equity: 'E', income: 'R', expense: 'X' } as const;
/**
 * Characters that would end an account name, start a comment, or mark a status or a virtual posting. `%` is the escape
 * character.
 */
const NAME_ESCAPE_PATTERN = /[%;\p{C}]|^[\s*!#([]|\s$|\s(?=\s)|[^\S ]/gu;
/**
 * Characters that must be escaped in free text. For example, a comma would end a tag, and brackets would set a date.
 */
const TEXT_ESCAPE_PATTERN = /[%;|,[\]\p{C}]|[^\S ]|^[\s*!(]/gu;

function escapeSpecialCharacters(text: string, special: RegExp): string {
  const percentEncode = (character: string): string =>
    Buffer.from(character).toString('hex').toUpperCase().replaceAll(/../g, '%$&');
  return text.replaceAll(special, percentEncode);
}

/**
 * Writes hledger's journal format. Characters that are special to hledger are percent-encoded, so that user-supplied
 * text is never read as journal syntax.
 */
export class HledgerFormat implements JournalFormat {
  private readonly commodity: string;

  constructor(private readonly ledger: JournalLedger) {
    this.commodity = /^[A-Za-z]+$/.test(ledger.code) ? ledger.code : `"${ledger.code}"`;
  }

  header(): string {
    return `decimal-mark .\ncommodity 1.${'0'.repeat(this.ledger.scale)} ${this.commodity}\n\n`;
  }

  declare(account: string): string {
    const type = this.ledger.typeOf(account);
    return `account ${escapeSpecialCharacters(account, NAME_ESCAPE_PATTERN)}${type ? `  ; type:${TYPE_CODES[type]}` : ''}\n`;
  }

  entry({ date, description, labels, postings }: JournalEntry): string {
    // The prefix keeps a label from being read as one of hledger's own tags, such as `date`.
    const tags = Object.entries(labels).map(
      ([key, value]) =>
        `    ; label-${escapeSpecialCharacters(key, /[^\w.-]/gu)}:${escapeSpecialCharacters(value, TEXT_ESCAPE_PATTERN)}\n`,
    );
    const lines = postings.map(([account, amount]) => `${this.formatPosting(account, amount)}\n`);
    return `\n${date} ${escapeSpecialCharacters(description, TEXT_ESCAPE_PATTERN)}\n${tags.join('')}${lines.join('')}\n`;
  }

  *assertions(date: string, balances: ReadonlyMap<string, bigint>): Iterable<string> {
    yield `${date} closing balances\n`;
    for (const [account, balance] of balances) yield `${this.formatPosting(account, 0n)} = ${this.amount(balance)}\n`;
  }

  private formatPosting(account: string, amount: bigint): string {
    return `    ${escapeSpecialCharacters(account, NAME_ESCAPE_PATTERN)}  ${this.amount(amount)}`;
  }

  private amount(minor: bigint): string {
    return `${formatMinor(minor, this.ledger.scale)} ${this.commodity}`;
  }
}
