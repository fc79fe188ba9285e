import type { RunOptions } from './run-options';
import { FAULT_KINDS } from './fault-plan';
import { runSeed, type SeedFailure } from './seed-run';

/** Reduced options for the same seed, and the failure that they produce. */
export interface Shrunk {
  readonly choice: RunOptions;
  readonly failure: SeedFailure;
  readonly runs: number;
}

/**
 * Searches for a shorter run with fewer kinds of faults that violates the same property. Each change produces a
 * different run of the same seed, so the result is not always minimal, but it does fail and is easier to read.
 */
export async function shrink(given: RunOptions, found: SeedFailure, run = runSeed): Promise<Shrunk> {
  let choice = given;
  let failure = found;
  let runs = 0;
  const property = propertyOf(found);
  const attempt = async (smaller: RunOptions): Promise<boolean> => {
    runs += 1;
    const result = await run(smaller.seed, smaller);
    if (result.kind === 'clean' || propertyOf(result.failure) !== property) return false;
    choice = smaller;
    failure = result.failure;
    return true;
  };
  const shorten = async (): Promise<void> => {
    for (let seconds = 1; seconds < choice.seconds; seconds = Math.ceil(seconds * 1.4)) {
      if (await attempt({ ...choice, seconds })) return;
    }
  };
  await shorten();
  for (const kind of FAULT_KINDS) {
    if (!choice.without.includes(kind)) await attempt({ ...choice, without: [...choice.without, kind] });
  }
  await shorten();
  return { choice, failure, runs };
}

/** Returns `Violation: property`, or the name of the error. */
function propertyOf({ message }: SeedFailure): string {
  const [name, property] = message.split(': ');
  return name === 'Violation' ? `${name}: ${property}` : name!;
}
