import { parsePointInTime, parseTime } from '../../../src/api/http/history-query';
import { parseQuery } from '../../../src/api/http/query';

const TEN_UTC = Date.parse('2024-05-31T10:00:00Z') * 1000;

test.each([
  '2024-05-31T12:00:00+02:00',
  '2024-05-31T12:00:00.000+0200',
  '2024-05-31T12:00+02',
  '2024-05-31T12:00:00%2B02:00',
  '2024-05-31+10:00',
])('a query reads the time %s as it was meant', (text) => {
  expect(parseTime(parseQuery(`from_time=${text}`).get('from_time'), 'from_time')).toBe(TEN_UTC);
  expect(parsePointInTime(parseQuery(`at=${text}`))).toEqual(parsePointInTime(parseQuery('at=2024-05-31T10:00:00Z')));
});

test('a plus sign in other parameters is a space, and a repeated time stays repeated', () => {
  expect(parseQuery('label=due=2024-05-31T12:00+02').get('label')).toBe('due=2024-05-31T12:00 02');
  expect(parseQuery('to=2024-05-31T12:00+02&to=2024-06-01').getAll('to')).toHaveLength(2);
});
