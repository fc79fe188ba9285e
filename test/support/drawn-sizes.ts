import { type SeededRandom } from './seeded-random';

/**
 * Draws the sizes of pages, caches and rounds that scripts/run/small-sizes.cjs has made variable. Call this before the
 * states of a run are created. Outside a bundle, the sizes stay those of production.
 */
export function drawSizes(random: SeededRandom): void {
  const sizes = variableSizes();
  for (const name of Object.keys(sizes).sort()) {
    const [choices, set] = sizes[name]!;
    set(choices.length === 1 ? choices[0]! : random.pick(choices));
  }
}

/** Replaces FIRST_NUMBER until the next `drawSizes`. Outside a bundle, it stays 0. */
export function countFrom(firstNumber: number): void {
  variableSizes()['FIRST_NUMBER in first-number.ts']?.[1](firstNumber);
}

function variableSizes(): Record<string, [choices: number[], set: (size: number) => void]> {
  return Reflect.get(globalThis, 'variableSizes') ?? {};
}
