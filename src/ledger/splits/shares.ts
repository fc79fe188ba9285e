/** Divides an amount into whole minor units, so that the parts add up exactly. */

/** An exact part of a whole, from 0 to 1. */
export interface Fraction {
  readonly numerator: bigint;
  readonly denominator: bigint;
}

/** A parsed share. */
export interface Share extends Fraction {
  /** The ratio in lowest terms, as it is stored in the log. */
  readonly text: string;
}

/** The share that takes whatever is left after the other shares. */
export const REMAINING = 'remaining';

const PERCENTAGE = /^(\d{1,3})(?:\.(\d{1,9}))?%$/;
const RATIO = /^(\d{1,12})\/(\d{1,12})$/;

/**
 * A cache of parsed shares. Programs tend to repeat the same few shares, and parsing a share takes several bigint
 * divisions.
 */
const knownShares = new Map<string, Share>();
const MAX_KNOWN_SHARES = 1_000;
/** The last result of `weightsOf`. The next send is likely to need the same weights. */
let lastWeightsCache: { readonly shares: readonly string[]; readonly weights: readonly bigint[] | undefined } = {
  shares: [],
  weights: undefined,
};

/**
 * Parses a share such as `85%`, `2.9%` or `1/3`, and reduces the fraction to lowest terms. Returns undefined for other
 * text, and for a share above 1.
 */
export function parseShare(text: string): Share | undefined {
  const cachedShare = knownShares.get(text);
  if (cachedShare !== undefined) return cachedShare;
  const share = readShare(text);
  if (knownShares.size >= MAX_KNOWN_SHARES) knownShares.clear();
  if (share !== undefined) knownShares.set(text, share);
  return share;
}

function readShare(text: string): Share | undefined {
  const [, whole, decimals = ''] = PERCENTAGE.exec(text) ?? [];
  const [, ratioNumerator = '0', ratioDenominator = '0'] = RATIO.exec(text) ?? [];
  const numerator = BigInt(whole === undefined ? ratioNumerator : whole + decimals);
  const denominator = whole === undefined ? BigInt(ratioDenominator) : 100n * 10n ** BigInt(decimals.length);
  if (denominator === 0n || numerator > denominator) return undefined;
  const divisor = greatestCommonDivisor(numerator, denominator);
  const [reducedNumerator, reducedDenominator] = [numerator / divisor, denominator / divisor];
  return {
    numerator: reducedNumerator,
    denominator: reducedDenominator,
    text: `${reducedNumerator}/${reducedDenominator}`,
  };
}

/**
 * Converts shares to integer weights with the same proportions. One share may be `remaining`. Returns undefined unless
 * the shares sum to 1.
 */
export function weightsOf(shares: readonly string[]): readonly bigint[] | undefined {
  const isSame =
    shares.length === lastWeightsCache.shares.length &&
    shares.every((share, i) => share === lastWeightsCache.shares[i]);
  if (!isSame) lastWeightsCache = { shares: [...shares], weights: computeWeights(shares) };
  return lastWeightsCache.weights;
}

function computeWeights(shares: readonly string[]): bigint[] | undefined {
  const fractions = shares.map((share) =>
    share === REMAINING ? { numerator: 0n, denominator: 1n } : parseShare(share),
  );
  if (!fractions.every((fraction) => fraction !== undefined)) return undefined;
  const whole = fractions.reduce(
    (multiple, { denominator }) => (multiple * denominator) / greatestCommonDivisor(multiple, denominator),
    1n,
  );
  const weights = fractions.map(({ numerator, denominator }) => (numerator * whole) / denominator);
  const remainingWeight = whole - sumOf(weights);
  const remainingShareIndex = shares.indexOf(REMAINING);
  if (remainingShareIndex < 0) return remainingWeight === 0n ? weights : undefined;
  if (remainingWeight < 0n || shares.lastIndexOf(REMAINING) !== remainingShareIndex) return undefined;
  weights[remainingShareIndex] = remainingWeight;
  return weights;
}

/**
 * Divides `amount` in proportion to `weights`, which must not all be zero. Each part is rounded down, and the leftover
 * units go to the first parts, one unit each. A weight of zero gets nothing. If `amount` is at most the sum of the
 * weights, no part exceeds its weight.
 */
export function divide(amount: bigint, weights: readonly bigint[]): bigint[] {
  const total = sumOf(weights);
  const parts = weights.map((weight) => (amount * weight) / total);
  let leftover = amount - sumOf(parts);
  if (leftover === 0n) return parts;
  return parts.map((part, i) => {
    if (leftover === 0n || weights[i] === 0n) return part;
    leftover -= 1n;
    return part + 1n;
  });
}

export function sumOf(amounts: readonly bigint[]): bigint {
  let sum = 0n;
  for (const amount of amounts) sum += amount;
  return sum;
}

export function smaller(a: bigint, b: bigint): bigint {
  return a < b ? a : b;
}

function greatestCommonDivisor(a: bigint, b: bigint): bigint {
  return b === 0n ? a : greatestCommonDivisor(b, a % b);
}
