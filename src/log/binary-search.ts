/**
 * Binary search for the last element that passes a test.
 * @param test must be true for a prefix of the elements and false for the rest
 * @returns index of the last element for which `test` is true; -1 if there is none
 */
export function lastIndexWhere<T>(elements: readonly T[], test: (element: T) => boolean): number {
  let low = -1;
  let high = elements.length - 1;
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (test(elements[middle]!)) low = middle;
    else high = middle - 1;
  }
  return low;
}
