import { parseRunOptions, commandFor } from './run-options';
import type { FaultKind } from './fault-plan';
import type { SeedChoice, SeedResult } from './seed-run';
import { shrink } from './shrink';

const failure = { message: 'Violation: money: 3 cents are gone', stack: '', lastLines: [], seconds: 5 };

/** A fake bug that appears in runs of at least `seconds`, provided that none of the `needed` fault kinds is skipped. */
function bug(seconds: number, needed: readonly FaultKind[], message = failure.message) {
  return (seed: number, choice: SeedChoice): Promise<SeedResult> => {
    const shows = choice.seconds >= seconds && !needed.some((kind) => choice.without.includes(kind));
    const other = { ...failure, message: shows ? message : 'Violation: liveness: nothing happens' };
    return Promise.resolve({ kind: 'failed', seed, failure: other });
  };
}

describe('a failing run', () => {
  test('is shrunk to the shortest run with the fewest kinds of faults', async () => {
    const { choice } = await shrink(parseRunOptions(['--seed', '7']), failure, bug(3, ['kill', 'clock']));
    expect(choice.seconds).toBe(3);
    expect(choice.without).not.toContain('kill');
    expect(choice.without).not.toContain('clock');
    expect(choice.without).toContain('rot');
  });

  test('is left unchanged if every smaller run fails differently', async () => {
    const given = parseRunOptions(['--seed', '7', '--seconds', '9']);
    const result = await shrink(given, failure, bug(1, [], 'Violation: durability: it is gone'));
    expect(result.choice).toEqual(given);
    expect(result.failure).toBe(failure);
  });
});

describe('the arguments', () => {
  test('are printed with everything that the seed has chosen, so that the run can be repeated', () => {
    expect(commandFor(7, parseRunOptions(['--seed', '5', '--seeds', '9', '--without', 'rot']))).toBe(
      './scripts/simulate --seed 7 --nodes 3 --partitions 3 --seconds 20 --without rot',
    );
  });

  test.each([
    [['--seed', 'x'], 'whole numbers'],
    [['--partitions', '5'], '1 to 4 partitions'],
    [['--minutes', '0'], 'above 0'],
    [['--without', 'rain'], 'no kind of fault "rain"'],
    [['--only', 'rain'], 'no kind of fault "rain"'],
    [['--what'], '--what'],
  ])('%j are refused', (argv, message) => {
    expect(() => parseRunOptions(argv)).toThrow(message);
  });
});
