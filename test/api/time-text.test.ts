import { readPoint, readTime, guessTimeFromDigits, timeInsteadOfOffset } from '../../src/text/time-text';
import { EARLIEST_TIME, isPlausibleMicros } from '../../src/ledger/commands/time-numbers';

const NOON = Date.UTC(2024, 4, 31, 12) * 1000;
const DAY = Date.UTC(2024, 4, 31) * 1000;

describe('a time as text', () => {
  test.each([
    ['a day', '2024-05-31', DAY],
    ['a day without its zeros', '2024-5-31', DAY],
    ['with slashes', '2024/05/31', DAY],
    ['RFC 3339', '2024-05-31T12:00:00Z', NOON],
    ['in small letters', '2024-05-31t12:00:00z', NOON],
    ['without seconds', '2024-05-31T12:00Z', NOON],
    ['without a zone', '2024-05-31T12:00:00', NOON],
    ['ISO 8601, basic', '20240531T120000Z', NOON],
    ['Postgres, timestamptz', '2024-05-31 12:00:00+00', NOON],
    ['Postgres, east', '2024-05-31 17:30:00.123456+05:30', NOON + 123_456],
    ['Postgres, west', '2024-05-31 09:00:00-03', NOON],
    ['Postgres, MySQL, SQLite: no zone', '2024-05-31 12:00:00.5', NOON + 500_000],
    ['SQL Server', '2024-05-31 14:00:00.1234567 +02:00', NOON + 123_456],
    ['Cassandra', '2024-05-31 12:00:00.000000+0000', NOON],
    ['BigQuery', '2024-05-31 12:00:00.000001 UTC', NOON + 1],
    ['a comma before the fraction', '2024-05-31 12:00:00,250', NOON + 250_000],
    ['the end of a day', '2024-05-31T24:00:00Z', DAY + 86_400_000_000],
    ['blanks around it', ' 2024-05-31 ', DAY],
    ['microseconds', String(NOON), NOON],
    ['microseconds of 1999', '946684799000000', 946_684_799_000_000],
  ])('%s: %s', (_, text, micros) => {
    expect(readTime(text)).toBe(micros);
  });

  test.each([
    ['20240531', 'did you mean 2024-05-31?'],
    ['20240531120000', 'did you mean 2024-05-31T12:00:00Z?'],
    ['202405311200', 'did you mean 2024-05-31T12:00:00Z?'],
    ['1717113600', 'did you mean 2024-05-31?'],
    ['1717156800123', 'did you mean 2024-05-31T12:00:00.123Z?'],
    ['1717156800000000000', 'did you mean 2024-05-31T12:00:00Z?'],
    ['45443', 'did you mean 2024-05-31?'],
    ['2024', 'did you mean 2024-01-01?'],
    ['5000', 'write 2024-05-31'],
    ['2024-02-30', 'is not a valid time'],
    ['2024-05-31T25:00:00Z', 'is not a valid time'],
    ['2024-05-31T12:60:00Z', 'is not a valid time'],
    ['2024-05-31T12:00:00 Berlin', 'is not a valid time'],
    ['2024-05-311', 'is not a valid time'],
    ['2024-05/31', 'is not a valid time'],
    ['31/05/2024', 'is not a valid time'],
    ['', 'is not a valid time'],
    ['1969-12-31', 'is out of range'],
    ['9999-12-31', 'is out of range'],
  ])('%s is refused: %s', (text, why) => {
    expect(readTime(text)).toContain(why);
  });
});

describe('a point in history', () => {
  test.each([
    ['20240531', 'from', { offset: 20_240_531 }],
    ['2024-05-31', 'from', { time: DAY }],
    [String(NOON), 'to', { time: NOON }],
    ['0001-01-01', 'from', { time: 0 }],
    ['1969-12-31', 'to', { time: 0 }],
    ['1970-01-20', 'from', { time: 0 }],
    ['1970-01-20', 'to', { time: EARLIEST_TIME }],
    ['9999-12-31', 'to', { time: Number.MAX_SAFE_INTEGER }],
    ['infinity', 'to', { time: Number.MAX_SAFE_INTEGER }],
    ['-infinity', 'from', { time: 0 }],
  ] as const)('%s, as %s', (text, end, place) => {
    expect(readPoint(text, end)).toEqual(place);
  });

  test('that is neither an offset nor a time is refused', () => {
    expect(readPoint('soon', 'from')).toContain('not a valid time or offset');
    expect(readPoint('1717113600000000000', 'from')).toContain('did you mean 2024-05-31?');
  });

  const now = Date.UTC(2026, 0, 1);
  test.each([
    [20_240_531, 'from', '2024-05-31'],
    [20_240_531, 'to', '2024-05-31'],
    [1_717_113_600, 'to', '2024-05-31'],
    [2024, 'from', '2024-01-01'],
    // These are not mistaken dates: the first 2024 records of a shorter log, future dates, and numbers that mean "no
    // limit".
    [2024, 'to', undefined],
    [20_270_531, 'to', undefined],
    [1_000_000_000, 'to', undefined],
    [2 ** 31 - 1, 'to', undefined],
    [999_999_999, 'to', undefined],
    // The last offset of the log and the next one are valid offsets.
    [12, 'from', undefined],
    [13, 'from', undefined],
  ] as const)('offset %d as %s where the log ends with 12: %s', (offset, end, meant) => {
    expect(timeInsteadOfOffset({ offset }, end, 12, now)).toBe(meant);
  });

  test('a number within the log is an offset, even if it looks like a date', () => {
    expect(timeInsteadOfOffset({ offset: 20_240_531 }, 'from', 30_000_000, now)).toBeUndefined();
  });
});

describe('microseconds as a number', () => {
  test('are refused if they look like another unit, now or in fifty years', () => {
    for (const ms of [Date.UTC(1990, 0, 1), Date.UTC(2024, 4, 31, 12, 4, 56), Date.UTC(2076, 0, 1)]) {
      expect([ms, Math.floor(ms / 1000)].map(isPlausibleMicros)).toEqual([false, false]);
      expect(isPlausibleMicros(ms * 1000)).toBe(true);
      expect(guessTimeFromDigits(String(ms))).toBe(guessTimeFromDigits(String(ms * 1000)));
    }
    const others = [20_240_531, 20_240_531_120_000, 45_443, -1, 0.5, 2 ** 53, Number.NaN];
    expect(others.filter(isPlausibleMicros)).toEqual([]);
  });

  test('are accepted from March 1970 on, and as small numbers that only define an order', () => {
    expect([0, 1, 999, EARLIEST_TIME, 20_240_532_000_000, 2 ** 53 - 1].filter((n) => !isPlausibleMicros(n))).toEqual(
      [],
    );
  });
});
