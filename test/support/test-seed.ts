export const CI_SEED = 20_260;

/**
 * Returns the seed for a randomized test: the value of the environment variable, which a failure prints, or else a new
 * seed. CI always uses the same seed, so that its result depends on the change and not on chance. All other runs try
 * new seeds.
 */
export function testSeed(variable: string): number {
  const given = process.env[variable];
  if (given !== undefined) return Number(given);
  return process.env['CI'] ? CI_SEED : 1 + Math.floor(Math.random() * (2 ** 31 - 1));
}
