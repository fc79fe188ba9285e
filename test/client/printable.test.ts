import { printable } from '../../src/client/printable';

const plain = { name: 'u17', handle: 7n, userData: 2n ** 64n - 1n, metadata: Buffer.from('a'), minBalance: null };
const view = printable({ ...plain });
const asText = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? value.toString() : value);

test('a view has the same JSON with and without a replacer that writes decimal text', () => {
  expect(JSON.stringify(view)).toBe(JSON.stringify(plain, asText));
  expect(JSON.stringify(view, asText)).toBe(JSON.stringify(plain, asText));
});

test("a program's own BigInt.prototype.toJSON decides the format", () => {
  function toJSON(this: bigint): string {
    return `${this}n`;
  }
  Object.defineProperty(BigInt.prototype, 'toJSON', { value: toJSON, configurable: true });
  try {
    expect(JSON.stringify(view, ['handle'])).toBe('{"handle":"7n"}');
  } finally {
    Reflect.deleteProperty(BigInt.prototype, 'toJSON');
  }
});

test('a replacer gets the bigint of a copy', () => {
  const asNumber = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? Number(value) : value);
  expect(JSON.stringify({ ...view }, asNumber)).toContain('"handle":7,');
});
