/** A value is read back from each way of writing it, also at the ends of its range. */
import { DateFormat, type DateOrder, isCalendarDate } from '../../../src/books/import-files/formats/date-format';
import { formOf, numberText } from '../../../src/books/import-files/sources/workbook/sheet-as-csv';

const DAYS = ['1970-03-03', '1999-12-31', '2000-02-29', '2024-12-12', '2025-01-13', '2031-11-12', '2069-10-01'];
const CLOCKS = {
  '': '00:00:00',
  ' 23:59:59': '23:59:59',
  ' 12:05 AM': '00:05:00',
  ' 12:05 pm': '12:05:00',
  ' 1:05 PM': '13:05:00',
};
const PATTERNS: Record<DateOrder, string[]> = {
  dmy: ['DD/MM/YYYY', 'DD.MM.YY', 'DD-MM-YY', 'DD-Name-YY'],
  mdy: ['MM/DD/YYYY', 'MM/DD/YY', 'Mon, MM-DD-YYYY'],
  ymd: ['YY/MM/DD', 'YY-Name-DD', 'YYYYMMDD'],
};
const IN_ANY_ORDER = ['YYYY.MM.DD', 'DD Name YYYY', 'DDNameYYYY', 'Name DDth, YYYY', 'Name DD YY'];

function written(day: string, pattern: string): string {
  const [YYYY = '', MM = '', DD = ''] = day.split('-');
  const parts: Record<string, string> = {
    YYYY,
    YY: YYYY.slice(2),
    MM,
    DD,
    Name: new Date(day).toUTCString().slice(8, 11),
  };
  return pattern.replace(/YYYY|YY|MM|DD|Name/g, (part) => parts[part]!);
}

test.each(['dmy', 'mdy', 'ymd'] as const)('dates and times in the order %s', (order) => {
  for (const isCompact of [false, true]) {
    const format = new DateFormat(order, undefined, isCompact);
    format.decide();
    for (const pattern of [...PATTERNS[order], ...IN_ANY_ORDER, ...(isCompact ? ['YYYYMMDD'] : [])]) {
      for (const day of DAYS)
        for (const [clock, iso] of Object.entries(CLOCKS)) {
          const [text, micros] = [written(day, pattern) + clock, Date.parse(`${day}T${iso}Z`) * 1_000];
          expect([text, format.read(text), format.localTime(text)]).toEqual([text, micros, micros]);
          if (order !== 'ymd') expect(isCalendarDate(text)).toBe(true);
        }
      if (/\W/.test(pattern)) expect(format.localTime(written('2025-13-32', pattern))).toBe(0);
    }
    expect(format.read('20250113') === Date.UTC(2025, 0, 13) * 1_000).toBe(isCompact || order === 'ymd');
  }
});

test('the order of a file is inferred only if all possible orders give the same days', () => {
  const dates = [
    [1, 1],
    [1, 12],
    [12, 1],
    [13, 12],
    [12, 13],
  ] as const;
  for (const file of dates.flatMap((first) => dates.map((second) => [first, second]))) {
    const [format, texts] = [new DateFormat(undefined, undefined, false), file.map((date) => `${date.join('/')}/2025`)];
    for (const [line, text] of texts.entries()) format.learn(text, line);
    const readings = [0, 1]
      .filter((month) => file.every((date) => date[month]! <= 12))
      .map((month) => file.map((date) => Date.UTC(2025, date[month]! - 1, date[1 - month]) * 1_000).join());
    if (new Set(readings).size === 1) {
      format.decide();
      expect(texts.map((text) => format.read(text)).join()).toBe(readings[0]);
    } else expect(() => format.decide()).toThrow(readings.length === 0 ? 'in two ways' : 'ambiguous');
  }
});

test.each([
  [1900, '1899-12-30'],
  [1904, '1904-01-01'],
] as const)("a workbook's dates and times since %i", (system, dayZero) => {
  for (const clock of ['00:00:00', '00:00:01', '12:00:00', '23:59:59']) {
    const serialOf = (day: string): string => `${(Date.parse(`${day}T${clock}Z`) - Date.parse(dayZero)) / 86_400_000}`;
    expect(numberText(serialOf(dayZero), 'time', system)).toBe(clock);
    for (const day of ['1904-01-02', ...DAYS, system === 1900 ? '9999-12-31' : '1904-02-29'])
      for (const form of ['date', 'time'] as const)
        expect(numberText(serialOf(day), form, system)).toBe(`${day} ${clock}`.replace(' 00:00:00', ''));
  }
  for (const outside of ['-0.5', '2958466']) expect(numberText(outside, 'date', system)).toBe(outside);
});

test("a workbook's number formats", () => {
  const builtIn = Array.from({ length: 60 }, (_, id) => (formOf(id, undefined) as string)[0]).join('');
  expect(builtIn).toBe(`${'n'.repeat(14)}ddddttttdnnnn${'d'.repeat(10)}nnnnnnnntttnn${'d'.repeat(9)}n`);
  const codes = {
    number: ['General', '0.00', '0 "days"', '[Red]0'],
    date: ['mmm', 'd/m h:mm'],
    time: ['[h]:mm', 'mm:ss'],
  };
  for (const [form, list] of Object.entries(codes)) for (const code of list) expect(formOf(200, code)).toBe(form);
  expect(['42', '-4', '4.5'].map((value) => numberText(value, formOf(200, '0000'), 1900))).toEqual([
    '0042',
    '-4',
    '4.5',
  ]);
});
