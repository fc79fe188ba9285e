/** Recognizes the lines that a bank adds by itself. */
import { type StatementLine } from './items';

const INTEREST =
  /(?<!\p{L})(?:interest|\p{L}*zinsen|intérêts|intereses|interessi|(?:credit|debet)rente|juros)(?!\p{L})/iu;
const FEE =
  /(?<!\p{L})(?:fees?|charges?|commissions?|frais|comisi[oó]n|commission[ei]|spese|tarifa|kosten)(?!\p{L})|geb(?:ü|ue)hr|entgelt/iu;
const BANK_FEE =
  /(?:^\s*|\b(?:bank|account|card|wire|overdraft) )(?:fees?|charges?)[\s\d/.-]*$|\bbank (?:fee|charge)|kontof(?:ü|ue)hrung|frais bancaires/iu;

/** A line that only mentions a fee or interest may also pay somebody else's, such as a school fee. */
export function bankCharge({ text, amount }: StatementLine): 'certain' | 'likely' | undefined {
  if (amount < 0n && BANK_FEE.test(text)) return 'certain';
  return INTEREST.test(text) || (amount < 0n && FEE.test(text)) ? 'likely' : undefined;
}
