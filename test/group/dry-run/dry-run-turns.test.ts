import { DryRunManager } from '../../../src/group/dry-run/dry-run-manager';
import { DEFAULT_LIMITS } from '../../../src/group/limits';

afterEach(() => jest.restoreAllMocks());

test('a refused caller gets the next dry run, unless it stays away', async () => {
  const clock = jest.spyOn(performance, 'now').mockReturnValue(0);
  const manager = new DryRunManager({ program: '' });
  const end = (): never => {
    throw new Error('The dry run was admitted.');
  };
  const node = { barrier: async () => end(), sources: end, position: end };
  const request = {
    consistency: { level: 'LINEARIZABLE' },
    timeoutMs: 1,
    limits: DEFAULT_LIMITS,
    signal: new AbortController().signal,
  } as const;
  const admitted = (...callers: string[]): Promise<unknown[]> =>
    Promise.all(
      callers.map((caller) =>
        manager.begin({ ...request, caller }, node).catch((error: Error) => error.message.includes('admitted')),
      ),
    );

  expect(await admitted('a', 'a')).toEqual([true, false]);
  expect(await admitted('a', 'b')).toEqual([true, false]);
  expect(await admitted('a', 'b', 'a')).toEqual([false, true, false]);
  clock.mockReturnValue(5_000);
  expect(await admitted('b')).toEqual([true]);
});
