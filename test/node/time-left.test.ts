import {
  checkTimeLeft,
  diskRoom,
  memoryRoom,
  partitionRooms,
  type Room,
  TimeLeft,
} from '../../src/node/health/time-left';

const [HOUR, DAY, GIB] = [60, 1_440, 2 ** 30];

function forecastsAfter(minutes: number, roomsAt: (minute: number) => Room[]) {
  let minute = -1;
  const timeLeft = new TimeLeft(() => roomsAt(minute));
  while (minute < minutes) {
    minute++;
    timeLeft.sample();
  }
  return timeLeft.forecasts();
}

/** Returns health's message after some minutes, in which a disk of 100 GiB held `used(minute)` GiB. */
function warning(minutes: number, used: (minute: number) => number): string | undefined {
  const forecasts = forecastsAfter(minutes, (minute) => [diskRoom((100 - used(minute)) * GIB)]);
  return [...checkTimeLeft(forecasts, 'disk')][0]?.message;
}

test('the limit that a partition reaches first gives the time left for rows', () => {
  const sizes = { rows: 0, offsets: 0, runs: 0, textBytes: 0, crossHolds: 0, tableRows: 0 };
  const forecasts = forecastsAfter(2 * DAY, (minute) => [
    ...partitionRooms(0, { sizes: { ...sizes, offsets: 1_000 * minute }, rulesVersion: 9 }),
    ...partitionRooms(1, { sizes: { ...sizes, runs: 2_000_000 - 32 * DAY + minute }, rulesVersion: 9 }),
    diskRoom(GIB),
  ]);
  expect(forecasts.map(({ resource, seconds }) => [resource, seconds / 86_400])).toEqual([
    ['rows', 30],
    ['disk', Infinity],
  ]);
  expect([...checkTimeLeft(forecasts, 'rows')]).toMatchObject([
    {
      cause: 'rows_filling',
      message: expect.stringMatching(/1440 a day, partition 1 .* files of rows in about 30 days/),
    },
  ]);
});

test('memory is forecast once the caches have had a day to fill', () => {
  const rooms = (minute: number) => [
    memoryRoom({ kind: 'process', level: 'enough', used: (10 * GIB * minute) / DAY, limit: 100 * GIB }),
  ];
  expect(forecastsAfter(20 * HOUR, rooms)).toEqual([]);
  expect([...checkTimeLeft(forecastsAfter(2 * DAY, rooms), 'memory')]).toMatchObject([
    { cause: 'memory_filling', message: expect.stringContaining('the process memory will be full in about 6 days') },
  ]);
});

test.each([
  [
    'steady growth',
    2 * HOUR,
    (at: number) => (10 * at) / DAY,
    '10240 MiB a day, the disk will be full in about 9 days',
  ],
  ['a nightly import', 3.5 * DAY, (at: number) => 10 * Math.floor(at / DAY), 'about 7 days'],
  ['growth that began yesterday', 9 * DAY, (at: number) => Math.max(0, (40 * at) / DAY - 300), 'about 24 h'],
])('%s is reported', (_, minutes, used, text) => expect(warning(minutes, used)).toContain(text));

test.each([
  ['slow growth', 3 * DAY, (at: number) => (5 * at) / DAY],
  ['the first minutes', 30, (at: number) => at],
  ['one import after the start', 3 * HOUR, (at: number) => (at > HOUR ? 20 : 0)],
  ['a log that retention trims', 2 * DAY, (at: number) => 80 + (at % 50) / 5],
  ['a snapshot that is being written', 2 * DAY, (at: number) => (at > 2 * DAY - 10 ? 90 : 50)],
  ['a disk that gains space', DAY, (at: number) => 90 - at / HOUR],
])('%s is not reported', (_, minutes, used) => expect(warning(minutes, used)).toBeUndefined());
