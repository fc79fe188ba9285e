/** `JSON.stringify` throws on a bigint, which handles and user data are. */

function toJSON(this: object): object {
  // A program that has defined this method has chosen its own format.
  if ('toJSON' in BigInt.prototype) return this;
  const fields: [string, unknown][] = Object.entries(this);
  return Object.fromEntries(fields.map(([name, value]) => [name, typeof value === 'bigint' ? String(value) : value]));
}

const HIDDEN_METHOD: PropertyDescriptor = { value: toJSON, writable: true, configurable: true };

/**
 * Makes `JSON.stringify` write the bigint fields of an object as decimal text, as the HTTP API does. The method is not
 * enumerable, so the object can still be compared, cloned and passed back to the client.
 */
export function printable<T extends object>(view: T): T {
  return Object.defineProperty(view, 'toJSON', HIDDEN_METHOD);
}
