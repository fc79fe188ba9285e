/**
 * The numbers before which a history leaps, in order. All but the first are multiples of 2^32, so a number that loses its
 * upper bits names an earlier row, hold or transaction. 45 * 2^32 is about 190 billion.
 */
export const BOUNDARIES = [0.5, 1, 2, 45, 256, 257, 65_535].map((times) => times * 2 ** 32);
