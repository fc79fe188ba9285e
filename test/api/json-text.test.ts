import { parseJson } from '../../src/service/text/json-text';

const read = (text: string, encoding: BufferEncoding = 'utf8'): unknown => parseJson(Buffer.from(text, encoding));

test('a byte-order mark is ignored', () => {
  expect(read('\ufeff{"a": "Zoë"}')).toEqual({ a: 'Zoë' });
});

test.each<[string, Buffer, string]>([
  ['UTF-16', Buffer.from('{"a": 1}', 'utf16le'), 'it is UTF-16, not UTF-8'],
  ['UTF-16 with a mark', Buffer.from('\ufeff{"a": 1}', 'utf16le'), 'it is UTF-16, not UTF-8'],
  ['UTF-16, big-endian', Buffer.from('{"a": 1}', 'utf16le').swap16(), 'it is UTF-16, not UTF-8'],
  ['UTF-32', Buffer.from('7b00000022000000', 'hex'), 'it is UTF-32, not UTF-8'],
  ['Latin-1', Buffer.from('{\n"é": "Zoë"}', 'latin1'), 'line 2: it is not UTF-8, but maybe Windows-1252 or Latin-1'],
])('%s is refused by its name', (_, bytes, message) => {
  expect(() => parseJson(bytes)).toThrow(message);
});

test.each([
  ['{"a": [1,\n  {"b": 2},\n]}', 'line 2: nothing follows the comma'],
  ['{"a": 1,\n}', 'line 1: nothing follows the comma'],
  ["{\n'a': 1}", 'line 2: a name in double quotes or } is expected, not "\'a\'"'],
  ['{"a" 1}', 'line 1: a colon is expected, not "1"'],
  ['{"a": 01}', 'line 1: a value is expected, not "01"'],
  ['{"a": NaN}', 'line 1: a value is expected, not "NaN"'],
  ['{"a": "x\n"}', 'line 1: a value is expected, not "\\"x\\n"'],
  ['{"a": 1 // one\n}', 'line 1: a comma or the end of the list or object is expected, not "//"'],
  ['{"a": 1]', 'line 1: a comma or the end of the list or object is expected, not "]"'],
  ['[1, 2', 'line 1: a comma or the end of the list or object is expected, not the end'],
  ['{}\n{}', 'line 2: nothing more is expected, not "{"'],
  ['', 'line 1: a value is expected, not the end'],
  ['[,]', 'line 1: a value or ] is expected, not ","'],
  ['\u00a0{}', 'line 1: a value is expected, not'],
])('%j: %s', (text, message) => {
  expect(() => read(text)).toThrow(message);
});

test('a document can be deep, long or both', () => {
  expect(() => read('['.repeat(100_000))).toThrow('line 1: a value or ] is expected, not the end');
  expect(() => read(`"${'\\"'.repeat(50_000)}`)).toThrow('line 1: a value is expected');
  expect(() => read('['.repeat(1_000_000))).toThrow(/JSON/);
});

test('every corruption that JSON.parse rejects is found', () => {
  const whole = '{"a": [1, -2.5e3, true, null, "x\\u00e9\\n"], "b": {"c": {}}, "d": []}';
  for (let i = 0; i < whole.length; i++) {
    for (const put of ['', ',', '}', '"', 'x', '1', '\n']) {
      const text = whole.slice(0, i) + put + whole.slice(i + 1);
      let isJson = true;
      try {
        JSON.parse(text);
      } catch {
        isJson = false;
      }
      if (!isJson) expect(() => read(text)).toThrow(/^line [12]: /);
    }
  }
});
