import { largeStateText } from '../../bench/large-state';
import { medianRatio, runAlternating } from '../../bench/load/alternating-runs';

// Don't wait for a quiet machine, because other tests keep it busy.
jest.mock('../../bench/load/quiet-machine', () => ({ untilQuiet: async () => undefined }));

const result = (perSecond: number) => ({ items: 1, calls: 1, seconds: 1, perSecond, p50Ms: 2, p99Ms: 9 });

test('loads alternate in changing order, and each gets its own results', async () => {
  let turn = 0;
  const load = async () => result(++turn);
  const results = await runAlternating([load, load, load], {
    rounds: 2,
    seconds: 1,
    signal: new AbortController().signal,
  });
  expect(results.map((rounds) => rounds.map(({ perSecond }) => perSecond))).toEqual([
    [1, 6],
    [2, 5],
    [3, 4],
  ]);
});

test('two loads are compared round by round', () => {
  const rates = (...values: number[]) => values.map(result);
  expect(medianRatio(rates(90, 100, 360), rates(100, 200, 400))).toBe(0.9);
  // In an interrupted run, the first load has one more round than the other.
  expect(medianRatio(rates(90, 5), rates(100))).toBe(0.9);
});

test('a large state is compared with the small one, and other loads with the large one', () => {
  const text = largeStateText({
    smallState: 2_000_000,
    largeState: 50_000_000,
    bytesPerTransfer: 171.6,
    small: [result(1_000)],
    large: [result(800)],
    hot: [result(760)],
    randomIds: [result(400)],
  });
  expect(text.split('\n').slice(2)).toEqual([
    'large state, from 50,000,000 transfers on: 800/s, 0.80 of the small state',
    'one account pays all: 760/s, 0.95 of the large state',
    'random ids: 400/s, 0.50 of the large state',
    'bytes written for a transfer: 172',
  ]);
});
