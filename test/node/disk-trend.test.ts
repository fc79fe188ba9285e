import { checkGrowth, DiskTrend } from '../../src/node/health/disk-trend';

const [HOUR, DAY, GIB] = [60, 1_440, 2 ** 30];

/** Returns health's message after some minutes, in which a disk of 100 GiB held `used(minute)` GiB. */
function warning(minutes: number, used: (minute: number) => number): string | undefined {
  const trend = new DiskTrend();
  const free = (minute: number): number => (100 - used(minute)) * GIB;
  for (let minute = 0; minute <= minutes; minute++) trend.add(free(minute));
  return [...checkGrowth(trend.bytesPerDay, free(minutes))][0]?.message;
}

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
