import { MICROS_PER_MINUTE, endOfPeriod, offsetAt } from '../../../src/ledger/spending/calendar';
import { decodeSpendingSetting, encodeSpendingSetting } from '../../../src/ledger/spending/spending-codec';
import { type SpendingLimit } from '../../../src/ledger/spending/spending-limits';
import { loadTimeZone, timeZoneOf } from '../../../src/text/time-zones';
import { periodName } from '../model/spending';
import { testSize } from '../../support/test-size';

const NOW = Date.parse('2026-06-01T00:00Z');
const UNUSUAL_ZONES = [
  'Europe/Berlin',
  'America/Havana',
  'America/Santiago',
  'Africa/Cairo',
  'Africa/Casablanca',
  'Australia/Lord_Howe',
  'Asia/Kathmandu',
  'Pacific/Kiritimati',
];
const ZONES = [...UNUSUAL_ZONES, ...Intl.supportedValuesOf('timeZone').slice(0, testSize(0, 1_000))];

test.each(ZONES)('the logged offsets of %s end every period where the time zone database does', (name) => {
  for (const [per, periods] of [
    ['day', 400],
    ['week', 520],
    ['month', 360],
  ] as const) {
    const [limit] = decodeSpendingSetting(encodeSpendingSetting([{ per, count: 1, zone: timeZoneOf(name, NOW)! }])) as [
      SpendingLimit,
    ];
    const nameAt = (minute: number): string => periodName(limit, minute * MICROS_PER_MINUTE);
    for (let i = 0, start = NOW / 60_000; i < periods; i++) {
      const end = endOfPeriod(per, limit.zone, start);
      const current = nameAt(start);
      if (nameAt(end - 1) !== current || nameAt(end) === current)
        throw new Error(`The ${current} does not end at minute ${end}.`);
      start = end;
    }
  }
});

test('a yearly change is stored once, and goes on for good', () => {
  const zone = timeZoneOf('Europe/Berlin', NOW)!;
  expect(zone.changes).toHaveLength(2);
  expect(['2101-03-27T00:59Z', '2101-03-27T01:00Z'].map((time) => offsetAt(zone, Date.parse(time) / 60_000))).toEqual([
    60, 120,
  ]);
});

test('loading zones lets other work run after each year, one zone at a time', async () => {
  let [turns, isLoaded] = [0, false];
  const names = ['America/Denver', 'Asia/Gaza', 'Mars/Tharsis'];
  // No other test has loaded the zones for this year.
  const now = Date.UTC(2030, 6);
  const loading = Promise.all(names.map((name) => loadTimeZone(name, now))).finally(() => (isLoaded = true));
  for (; !isLoaded; turns++) await new Promise(setImmediate);
  await loading;
  expect(turns).toBeGreaterThan(2 * 32);
  expect(names.map((name) => timeZoneOf(name, now)?.firstOffset)).toEqual([-420, 120, undefined]);
});

test.each(['', 'Mars/Olympus', '+02:00', 'Europe/Berlin '])('"%s" is not a time zone', (name) => {
  expect(timeZoneOf(name, NOW)).toBeUndefined();
});
