/**
 * Returns the number of seeds, rounds or records for a randomized test. Normal runs use the smaller number, and
 * `./scripts/nightly` uses the larger one.
 */
export function testSize(usual: number, nightly: number): number {
  return isNightly() ? nightly : usual;
}

/** Returns further cases of a long test in `./scripts/nightly`, and none in normal runs. */
export function nightlyCases<const T extends readonly unknown[]>(...cases: T): readonly T[number][] {
  return isNightly() ? cases : [];
}

/** Defines a long test only in `./scripts/nightly`. The other tests of its file must not depend on it. */
export function nightlyTest(title: string, run: () => unknown, timeoutMs?: number): void {
  if (isNightly()) test(title, async () => void (await run()), timeoutMs);
}

export function isNightly(): boolean {
  return process.env['LEDGER_TEST_NIGHTLY'] === '1';
}
