import { decodeDocument, JsonTextError, parseJsonText } from '../../src/service/text/json-text';

test('a byte-order mark is ignored', () => {
  expect(decodeDocument(Buffer.from('\ufeff{"a": "Zoë"}'))).toBe('{"a": "Zoë"}');
});

test.each<[string, Buffer]>([
  ['UTF-16', Buffer.from('{"a": 1}', 'utf16le')],
  ['UTF-16 with a mark', Buffer.from('\ufeff{"a": 1}', 'utf16le')],
  ['UTF-16, big-endian', Buffer.from('{"a": 1}', 'utf16le').swap16()],
  ['Latin-1', Buffer.from('{\n"é": "Zoë"}', 'latin1')],
])('%s is refused', (_, bytes) => {
  expect(() => decodeDocument(bytes)).toThrow('it is not UTF-8');
});

test.each(['secret', '{"key": secret}', `{"a": "${'x'.repeat(50)}",\n"key": secret, "b": "${'x'.repeat(50)}"}`])(
  'the error for %j does not quote the text',
  (text) => {
    expect(() => parseJsonText(text)).toThrow(new JsonTextError("Unexpected token 's'"));
  },
);
