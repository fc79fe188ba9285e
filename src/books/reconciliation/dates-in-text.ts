/** Finds the dates, times and amounts in a bank's text, whose digits would otherwise be taken for a reference. */
import { monthNumberOf } from '../import-files/formats/date-format';

const DAY = String.raw`(?:0?[1-9]|[12]\d|3[01])`;
const MONTH = '(?:0?[1-9]|1[0-2])';
const YEAR = String.raw`(?:19|20)\d\d`;
const TIME = String.raw`(?:[01]?\d|2[0-3]):[0-5]\d(?::[0-5]\d)?`;
const NUMERIC_FORMS = [
  String.raw`${DAY}\.${MONTH}[-/]${DAY}\.${MONTH}`,
  `${YEAR}[-/.]${MONTH}(?:[-/.]${DAY}(?:t${TIME}z?)?)?`,
  String.raw`(?:${DAY}[-/.]${MONTH}|${MONTH}[-/.]${DAY})(?:[-/.](?:${YEAR}|\d\d))?`,
  String.raw`${MONTH}[-/.](?:${YEAR}|\d\d)`,
  TIME,
  String.raw`\d{1,9}[.,]\d\d`,
].join('|');
/** The number after such a word is a reference, even if the name of a month follows. */
const NUMBER_WORD = String.raw`(?:#|\b(?:no|nr|inv|invoice|order|ref|rechnung|facture|factura|fattura|factuur)[.:]?) ?`;
/** Dates and times with spaces around their separators, such as `16. 05.`, or with typographic dashes. */
const SPACED_FORMS = [
  ...[String.raw`\.`, '/', String.raw`\p{Pd}`].flatMap((separator) => {
    const gap = String.raw`\s{0,2}${separator}\s{0,2}`;
    return [
      `${YEAR}${gap}${MONTH}${gap}${DAY}`,
      String.raw`(?:${DAY}${gap}${MONTH}|${MONTH}${gap}${DAY})(?:${gap}(?:${YEAR}|\d\d))?`,
      `${MONTH}${gap}${YEAR}`,
    ];
  }),
  String.raw`(?:[01]?\d|2[0-3])\s?:\s?[0-5]\d`,
].join('|');
/** Banks also print references in groups, so spaces alone divide a date only if no other group adjoins it. */
const BARE_FORM = String.raw`(?<!${NUMBER_WORD}|\d )(?:${YEAR} ${MONTH} ${DAY}|(?:${DAY} ${MONTH}|${MONTH} ${DAY})(?: (?:${YEAR}|\d\d))?)(?! \d+(?![\d:.]))`;
/** Digits that continue, as in `7/14/05/113`, make the whole a reference. */
const NUMERIC_PATTERNS = [NUMERIC_FORMS, SPACED_FORMS, BARE_FORM].map(
  (forms) => new RegExp(String.raw`(?<![\p{L}\p{N}]|\d[-/.])(?:${forms})(?![\p{L}\p{N}]|[-/.]\d)`, 'gu'),
);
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
  const numeric = NUMERIC_PATTERNS.flatMap((pattern) => [...text.matchAll(pattern)]);
  return [
    ...numeric.map((match) => spanOf(match, match[0].replace(/\D+/g, '-'))),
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
