/**
 * How many seeds, rounds or records a random test takes. Every change is tested with the smaller number, and
 * `./scripts/nightly` uses the larger one.
 */
export function testSize(usual: number, nightly: number): number {
  return isNightly() ? nightly : usual;
}

export function isNightly(): boolean {
  return process.env['LEDGER_TEST_NIGHTLY'] === '1';
}
