/** Finds the dates, times and amounts in a bank's text, whose digits would otherwise be taken for a reference. */
import { monthNumberOf } from '../../readers/formats/month-names';

const DAY = String.raw`(?:0?[1-9]|[12]\d|3[01])`;
const MONTH = '(?:0?[1-9]|1[0-2])';
const YEAR = String.raw`(?:19|20)\d\d`;
const TIME = String.raw`(?:[01]?\d|2[0-3]):[0-5]\d(?::[0-5]\d)?`;
const NUMERIC_FORMS = [
  `${YEAR}[-/.]${MONTH}(?:[-/.]${DAY}(?:t${TIME}z?)?)?`,
  String.raw`(?:${DAY}[-/.]${MONTH}|${MONTH}[-/.]${DAY})(?:[-/.](?:${YEAR}|\d\d))?`,
  String.raw`${MONTH}[-/.](?:${YEAR}|\d\d)`,
  TIME,
  String.raw`\d{1,9}\.\d\d`,
].join('|');
/** Digits that continue, as in `7/14/05/113`, make the whole a reference. */
const NUMERIC_PATTERN = new RegExp(
  String.raw`(?<![\p{L}\p{N}]|\d[-/.])(?:${NUMERIC_FORMS})(?![\p{L}\p{N}]|[-/.]\d)`,
  'gu',
);
/** The number after such a word is a reference, even if the name of a month follows. */
const NUMBER_WORD = String.raw`(?:#|\b(?:no|nr|inv|invoice|order|ref|rechnung|facture|factura|fattura|factuur)[.:]?) ?`;
const NAMED_MONTH_PATTERN = new RegExp(
  String.raw`(?<![\p{L}\p{N}])(?:(?<!${NUMBER_WORD}|[-/.])${DAY}\.?[ -])?(\p{L}{3,12})\.?(?:[ -]${DAY}(?:,? ${YEAR})?|[ -]${YEAR})?(?![\p{L}\p{N}])`,
  'gu',
);

export interface Span {
  readonly start: number;
  readonly end: number;
  /** Set unless the date has the name of a month. */
  readonly grouping: string | undefined;
}

/** @param text in lower case */
export function datesIn(text: string): Span[] {
  const spanOf = ({ index, 0: found }: RegExpExecArray, grouping?: string): Span => ({
    start: index,
    end: index + found.length,
    grouping,
  });
  const named = [...text.matchAll(NAMED_MONTH_PATTERN)].filter(
    ([found, word]) => found.length > word!.length + 1 && monthNumberOf(word!) !== undefined,
  );
  return [
    ...[...text.matchAll(NUMERIC_PATTERN)].map((match) => spanOf(match, match[0].replace(/\D/g, '-'))),
    ...named.map((match) => spanOf(match)),
  ];
}

/**
 * If a reference looks like a date, returns its groups of digits. The invoice `05/26` is found in a line that has `05/26`
 * or `05-26`, but the invoice `0526` is not.
 */
export function groupingOf(reference: string): string | undefined {
  if (!/^\d[\d.:/-]{2,18}$/.test(reference)) return undefined;
  const [span] = datesIn(reference);
  return span?.start === 0 && span.end === reference.length ? span.grouping : undefined;
}
