/** No write of a stream overtakes an earlier one that was refused for overload. */
import { type ArrivedCall, RetryOrder } from '../../../src/api/grpc/batch-calls';
import { ONLY_PARTITION, Turn } from '../../../src/partitions/admission';

const writeOf = (text: string) => ({ path: '/Produce', call: { request: Buffer.from(text) } }) as ArrivedCall;
const textOf = (writes: ArrivedCall[]): string => writes.map(({ call }) => call.request.toString()).join('');

/** Each letter is a request. */
function afterRefusing(letters: string): RetryOrder {
  const order = new RetryOrder();
  const writes = [...letters].map(writeOf);
  for (const write of writes) expect(order.admit(write)).toBe(true);
  for (const write of writes) order.keepPlace(write);
  return order;
}

test.each([
  ['ab', 'xaby', ['', 'a', 'bx', 'y']],
  ['ab', 'bxa', ['', '', 'abx']],
  ['aba', 'aaab', ['a', '', '', 'baa']],
])('after the refusal of "%s", the arrivals "%s" start the writes %j', (refused, arrivals, expected) => {
  const order = afterRefusing(refused);
  const started = [...arrivals].map((letter) => (order.admit(writeOf(letter)) ? letter : textOf(order.takeReady())));
  expect(started).toEqual(expected);
});

test('a retry that is refused again keeps its place', () => {
  const order = afterRefusing('ab');
  order.admit(writeOf('a'));
  order.keepPlace(order.takeReady()[0]!);
  for (const letter of 'ba') order.admit(writeOf(letter));
  expect(textOf(order.takeReady())).toBe('ab');
});

test('once its place is given up, a retry follows the writes that have waited', () => {
  const order = afterRefusing('a');
  order.admit(writeOf('x'));
  order.giveUpPlaces();
  expect([order.admit(writeOf('a')), textOf(order.takeReady())]).toEqual([false, 'xa']);
});

test('a refusal stops every later write that is in preparation, and no earlier one', () => {
  const newest = new Map<string, Turn>();
  const turns = Array.from({ length: 5 }, () => new Turn(newest, '', () => ONLY_PARTITION));
  turns[0]!.end();
  for (const at of [0, 2]) turns[at]!.refuse();
  expect(turns.map(({ isBehindRefusal }) => isBehindRefusal)).toEqual([false, false, false, true, true]);
});
