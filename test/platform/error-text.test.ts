import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { errorText, extractCrashMessage, reasonOf } from '../../src/platform/error-text';

const errorOf = (work) =>
  work.then(
    () => undefined,
    (error) => error,
  );

test('explains a system error, and names the file', async () => {
  const missing = join(__dirname, 'missing');
  const error = await errorOf(readFile(missing));
  expect(reasonOf(error)).toBe('there is no such file or folder');
  expect(errorText(error)).toBe(`${missing}: there is no such file or folder`);
  expect(reasonOf(await errorOf(readFile(__dirname)))).toBe('it is a folder, not a file');
});

test('keeps messages that have no known code, on one line', () => {
  expect(errorText(new Error('first\n  second'))).toBe('first second');
  expect(errorText(Object.assign(new Error('odd'), { code: 'toString' }))).toBe('odd');
  expect(errorText('just text')).toBe('just text');
});

describe("a process's last output becomes the error message", () => {
  test.each([
    ['a stack trace', 'Error: no rows\n    at main (/x/main.js:1:2)\n    at y (/x/y.js:3:4)', 'no rows'],
    [
      'an uncaught error, with its source',
      "/x/main.js:1\nthrow new TypeError('no');\n^\n\nTypeError: no\n    at Object.<anonymous> (/x/main.js:1:7)\n\nNode.js v20.20.2\n",
      'no',
    ],
    [
      'a full heap',
      '<--- Last few GCs --->\n[7:0x1] 9 ms\n\nFATAL ERROR: Reached heap limit\n----- Native stack trace -----\n 1: 0xb8 node\n',
      'Reached heap limit',
    ],
    ['plain text', 'warning: a\n\nPostgres is gone\n', 'Postgres is gone'],
  ])('%s', (_, stderr, message) => {
    expect(extractCrashMessage(stderr)).toBe(message);
  });
});
