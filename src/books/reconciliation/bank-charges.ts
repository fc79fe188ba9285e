/** Recognizes the lines that a bank adds by itself. */
import { monthNumberOf } from '../import-files/formats/date-format';
import { sizeOf, type StatementLine } from './items';
import { MAX_INSTALMENTS } from './match-labels';

const CHARGE =
  'interest|zinsen|intérêts|intereses|interessi|rente|juros|fees?|charges?|commission[sei]?|frais|comisi[oó]n|spese|' +
  'tarifa|kosten|geb(?:ü|ue)hr(?:en)?|entgelte?|kontof(?:ü|ue)hrungs?';
const QUALIFIER =
  'bank|account|card|wire|overdraft|service|maintenance|monthly|credit|debit|debet|paid|earned|sepa|konto|haben|soll|' +
  'bancaires|for|q';
const CHARGE_WORD = new RegExp(`^(?:${CHARGE}|${QUALIFIER}|sur|late)?(?:${CHARGE})\\d*$`, 'iu');
/** Any German or Dutch compound with one of these endings is a charge. */
const COMPOUND_ENDING = /(?:zinsen|kosten|geb(?:ü|ue)hr(?:en)?|entgelte?)\d*$/iu;
/** A random id can contain the letters of "fee". */
const HEX_ID = /[\da-f]{8}(?:-?[\da-f]{4}){6}/gi;
const WORD_BOUNDARY = /[^\p{L}\p{N}]+|(?<=\p{Ll})(?=\p{Lu}\p{Ll})/u;
/** German and Dutch join two words into one. */
const BANK_WORD = new RegExp(`^(?:${CHARGE}|${QUALIFIER}){1,2}$`, 'iu');
/** Nobody agrees on many instalments of less than this many minor units. */
const PETTY_AMOUNT = 100n;
const MAX_PETTY_INSTALMENTS = 5;

export function mentionsCharge(text: string): boolean {
  const words = text.replace(HEX_ID, '').split(WORD_BOUNDARY);
  return words.some((word) => CHARGE_WORD.test(word) || COMPOUND_ENDING.test(word));
}

/** A line with any other word may pay somebody else's fee, such as a school's. */
export function isBankCharge({ text }: StatementLine): boolean {
  const isBankWord = (word: string): boolean => BANK_WORD.test(word) || monthNumberOf(word) !== undefined;
  return mentionsCharge(text) && (text.match(/\p{L}+/gu) ?? []).every(isBankWord);
}

/** Whether an amount is large enough to be one of the equal, rounded instalments of a total. */
export function hasSizeOfInstalment(amount: bigint, total: bigint): boolean {
  const count = sizeOf(amount) < PETTY_AMOUNT ? MAX_PETTY_INSTALMENTS : MAX_INSTALMENTS;
  return sizeOf(amount) >= sizeOf(total) / BigInt(count);
}
