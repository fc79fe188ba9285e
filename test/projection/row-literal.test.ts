import { parseRowLiteral } from '../../src/projection/compare/row-literal';

test('a row literal keeps nulls, empty texts, quotes, backslashes and line breaks apart', () => {
  expect(parseRowLiteral('(1,,"","a ""b"", (c)","\\\\x00","d\ne",)')).toEqual([
    '1',
    null,
    '',
    'a "b", (c)',
    '\\x00',
    'd\ne',
    null,
  ]);
});

test.each(['', '(1,2', '(1,"2)'])('the incomplete row %j is refused', (text) => {
  expect(() => parseRowLiteral(text)).toThrow('a row that does not end');
});
