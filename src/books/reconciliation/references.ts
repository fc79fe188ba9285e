/** Extracts and normalizes the references by which a bank statement and the ledger can identify the same payment. */
import { isCalendarDate } from '../import-files/formats/date-format';
import { CURRENCIES } from '../import-files/profiles/column-mapping';
import { parseExact } from '../import-files/statement/exact';
import { calendarMicros } from '../../text/time-text';
import { datesIn, groupingOf } from './dates-in-text';

/** Normalizes a reference for comparison, because banks change its letter case and some drop its punctuation. */
export function normaliseReference(reference: string): string {
  return reference
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]+/gu, '');
}

/** Returns the forms in which a line can contain a reference. */
export function formsOfReference(reference: string): string[] {
  const grouping = groupingOf(reference);
  return [normaliseReference(reference), ...(grouping === undefined ? [] : [grouping])];
}

/** Maximum number of words in a reference, unless the reference is a whole cell. */
const MAX_WORDS = 12;
/** A run of words is extended only if this many of its first characters begin a known reference. */
const HEAD_LENGTH = 4;
/** A shorter reference that is joined to other text, such as the 7 of `A-7`, is a coincidence. */
const MIN_EMBEDDED_LENGTH = 5;
const CELL_SEPARATOR = /[\t,;"]+/;
const WORD_SEPARATOR = /[\s/#=():+]/;
/** German banks write these keywords directly after the value of the previous field. */
const SEPA_KEYWORD = /(?:eref|kref|mref|cred|debt|svwz|abwa|abwe|iban|bic)\+/g;
const DATE_OR_AMOUNT_CELL =
  /(?<=^|[\t,;"])(?:\d{1,4}[-/.]\d\d?[-/.]\d{2,4}(?:[ T][\d:.+Z-]+)?|[+-]?\d+\.\d\d)(?=$|[\t,;"\r\n])/g;

/** Removes the cells of a row whose digits would otherwise be taken for a numeric id. */
export function withoutDatesAndAmounts(row: string): string {
  return row.replace(DATE_OR_AMOUNT_CELL, '');
}

/** Removes a line's own amount from its text, so that `49.00` names neither 49 nor 4900. */
export function withoutAmount(text: string, amount: string): string {
  return text.replace(/(?<![\w./-])\d+[.,]\d\d(?![\w/-])/g, (number) =>
    parseExact(number.replace(',', '.'))?.equals(parseExact(amount) ?? 0) ? ';' : number,
  );
}

/** Whether a label's value can be a reference. Unrelated payments have the same currency or date. */
export function canNamePayment(value: string): boolean {
  const isDate =
    calendarMicros(value) !== undefined || (/^\d\d?[./]\d\d?[./]\d{4}$/.test(value) && isCalendarDate(value));
  return !isDate && !CURRENCIES.has(value.trim().toUpperCase());
}

/** Finds known references in a bank's text, even if the bank has divided them by spaces, slashes or line breaks. */
export class ReferenceScanner {
  private readonly known: ReadonlySet<string>;
  private readonly heads = new Set<string>();

  /** @param references normalized references */
  constructor(references: Iterable<string>) {
    this.known = new Set(references);
    for (const reference of this.known) this.heads.add(reference.slice(0, HEAD_LENGTH));
  }

  /** Returns the known references that the texts contain. */
  scan(texts: readonly string[]): string[] {
    const cells = new Set(texts.flatMap((text) => text.split(CELL_SEPARATOR)));
    const whole = [...texts, ...cells].flatMap((text) => {
      const reference = normaliseReference(text);
      return this.known.has(reference) && !isOnlyDates(text) ? reference : [];
    });
    return [...new Set([...whole, ...[...cells].flatMap((cell) => this.scanCell(cell))])];
  }

  private scanCell(cell: string): string[] {
    // Words have odd indexes, and the gaps between them have even indexes.
    const text = ` ${cell.normalize('NFKC').toLowerCase().replace(SEPA_KEYWORD, ' $&')} `;
    const parts = text.split(/([\p{L}\p{N}]+)/u);
    const { groupings, isDate } = datesOfParts(text, parts);
    const found = groupings.filter((grouping) => this.known.has(grouping));
    let foundUntil = 0;
    for (let first = 1; first < parts.length; first += 2) {
      let [run, isWordOpen] = ['', false];
      for (let last = first; last < Math.min(parts.length, first + 2 * MAX_WORDS); last += 2) {
        run += parts[last]!;
        if (run.length >= HEAD_LENGTH && !this.heads.has(run.slice(0, HEAD_LENGTH))) break;
        if (last > foundUntil && this.known.has(run) && !isDate(first, last) && isDelimited(run, parts, first, last)) {
          // `INV/7/2` does not name `INV/7` as well, but `INV/7 2` may name either.
          if (isWordOpen) found.pop();
          found.push(run);
          [foundUntil, isWordOpen] = [last, true];
        }
        isWordOpen &&= !/\s/.test(parts[last + 1]!);
      }
    }
    return found;
  }
}

/** Returns the groupings of a text's dates, and a test of whether a run of its parts has only digits of dates. */
function datesOfParts(
  text: string,
  parts: readonly string[],
): { readonly groupings: string[]; readonly isDate: (first: number, last: number) => boolean } {
  const spans = /\d/.test(text) ? datesIn(text) : [];
  if (spans.length === 0) return { groupings: [], isDate: () => false };
  const isInDate = new Uint8Array(text.length);
  for (const { start, end } of spans) isInDate.fill(1, start, end);
  let end = 0;
  const areDigitsOfDate = parts.map((part, i) => {
    end += part.length;
    return i % 2 === 0 || (isInDate[end - 1] === 1 && /^\d/.test(part));
  });
  return {
    groupings: spans.flatMap(({ grouping }) => grouping ?? []),
    isDate: (first, last) => areDigitsOfDate.slice(first, last + 1).every(Boolean),
  };
}

function isOnlyDates(cell: string): boolean {
  const text = ` ${cell.normalize('NFKC').toLowerCase()} `;
  const parts = text.split(/([\p{L}\p{N}]+)/u);
  return datesOfParts(text, parts).isDate(1, parts.length - 2);
}

function isDelimited(run: string, parts: readonly string[], first: number, last: number): boolean {
  const isEdge = (gap: string, neighbour = ''): boolean =>
    WORD_SEPARATOR.test(gap) || (run.length >= MIN_EMBEDDED_LENGTH && !/\d/.test(neighbour));
  return isEdge(parts[first - 1]!, parts[first - 2]) && isEdge(parts[last + 1]!, parts[last + 2]);
}

/** Whether a text has another number of a reference's series, such as `INV-1002` for `inv1001`. */
export function namesOtherNumber(text: string, reference: string): boolean {
  const [, series, number] = /^(\p{L}{2,})(\d{3,})$/u.exec(reference) ?? [];
  if (number === undefined) return false;
  const numbers = [...text.matchAll(/(?<!\p{L})(\p{L}+)[-/#. ]{0,2}(\d[\d/-]*)/gu)]
    .filter(([, letters]) => normaliseReference(letters!) === series)
    .map(([, , digits]) => normaliseReference(digits!));
  return !numbers.includes(number) && numbers.some(({ length }) => length === number.length);
}
