import { type SeededRandom } from './seeded-random';

/**
 * Draws the sizes of pages, caches and rounds that scripts/run/small-sizes.cjs has made variable. Call this before the
 * states of a run are created. Outside a bundle, the sizes stay those of production.
 */
export function drawSizes(random: SeededRandom): void {
  const sizes: Record<string, [number[], (size: number) => void]> = Reflect.get(globalThis, 'variableSizes') ?? {};
  for (const name of Object.keys(sizes).sort()) {
    const [choices, set] = sizes[name]!;
    set(random.pick(choices));
  }
}
