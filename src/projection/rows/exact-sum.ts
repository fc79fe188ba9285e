/**
 * An exact amount in minor units. Nearly all amounts are safe integers. Those are represented as a `number`, because
 * bigint arithmetic is ten times slower.
 */
export type Quantity = number | bigint;

export function plus(a: Quantity, b: Quantity): Quantity {
  if (typeof a === 'number' && typeof b === 'number') {
    const sum = a + b;
    if (Number.isSafeInteger(sum)) return sum;
  }
  return BigInt(a) + BigInt(b);
}

export function minus(a: Quantity, b: Quantity): Quantity {
  if (typeof a === 'number' && typeof b === 'number') {
    const difference = a - b;
    if (Number.isSafeInteger(difference)) return difference;
  }
  return toQuantity(BigInt(a) - BigInt(b));
}

export function toQuantity(value: bigint): Quantity {
  const double = Number(value);
  return Number.isSafeInteger(double) ? double : value;
}
