/** Returns the array if it has an element at the index, and otherwise a copy with room to spare. */
export function grownFor<Numbers extends Uint8Array | Uint16Array | Uint32Array | Float64Array>(
  array: Numbers,
  index: number,
): Numbers {
  if (index < array.length) return array;
  const grown = new (array.constructor as new (length: number) => Numbers)(2 * index + 1);
  grown.set(array);
  return grown;
}
