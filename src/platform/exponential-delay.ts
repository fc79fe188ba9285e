/** Returns `minMs`, doubled for each earlier failure, up to `maxMs`. */
export function exponentialDelay(minMs: number, maxMs: number, failures: number): number {
  return Math.min(maxMs, minMs * 2 ** Math.min(failures, 30));
}
