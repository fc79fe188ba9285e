import { textOf } from '../../src/platform/utf8-text';

test('a range is decoded as Buffer decodes it, whichever texts came before it', () => {
  const texts = Array.from({ length: 5_000 }, (_, i) => `${['', 'é', '€', 'x'.repeat(21)][i % 4]}${i}`);
  const encodings = ['utf8', 'latin1', 'utf8'] as const;
  const inputs = texts.flatMap((text) => encodings.map((encoding) => Buffer.from(`<${text}>`, encoding)));
  const isWrong = (bytes: Buffer): boolean =>
    textOf(bytes, 1, bytes.length - 1) !== bytes.toString('utf8', 1, bytes.length - 1);
  expect(inputs.filter(isWrong)).toEqual([]);
});
