import { formatMinor } from '../../ledger/commands/amounts';
import { type Labels } from '../../ledger/labels/labels';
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
/** The note of an entry ends only at a comment or at the end of the line. */
const NOTE_ESCAPE_PATTERN = /[%;\p{C}]/gu;

function escapeSpecialCharacters(text: string, special: RegExp): string {
  const percentEncode = (character: string): string =>
    Buffer.from(character).toString('hex').toUpperCase().replaceAll(/../g, '%$&');
  return text.replaceAll(special, percentEncode);
}

/** Formats labels as tags. The prefix keeps a label from being read as one of hledger's own tags, such as `date`. */
function tagLines(labels: Labels): string {
  const lines = Object.entries(labels).map(
    ([key, value]) =>
      `    ; label-${escapeSpecialCharacters(key, /[^\w.-]/gu)}:${escapeSpecialCharacters(value, TEXT_ESCAPE_PATTERN)}\n`,
  );
  return lines.join('');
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

  entry({ date, title, description, labels, postings }: JournalEntry): string {
    const note = description && ` | ${escapeSpecialCharacters(description, NOTE_ESCAPE_PATTERN)}`;
    const lines = postings.map(([account, amount, own]) => `${this.formatPosting(account, amount)}\n${tagLines(own)}`);
    return `\n${date} ${escapeSpecialCharacters(title, TEXT_ESCAPE_PATTERN)}${note}\n${tagLines(labels)}${lines.join('')}\n`;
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
