/**
 * Returns the number of seeds, rounds or records for a randomized test. Normal runs use the smaller number, and
 * `./scripts/nightly` uses the larger one.
 */
export function testSize(usual: number, nightly: number): number {
  return process.env['LEDGER_TEST_NIGHTLY'] === '1' ? nightly : usual;
}
