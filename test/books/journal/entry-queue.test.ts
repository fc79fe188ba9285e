import { EntryQueue, type Leg } from '../../../src/books/journal/entry-queue';

const LEG: Leg = {
  date: '2024-01-01',
  id: 'leg',
  transaction: 'order',
  debitAccount: 'a',
  creditAccount: 'b',
  amount: 1n,
  description: '',
  labels: {},
};

test('a transaction waits for the end of its day, and has another entry on another day', () => {
  const queue = new EntryQueue();
  for (const leg of [LEG, { ...LEG, transaction: undefined }, LEG]) queue.add(leg);
  expect(queue.take(false)).toBeUndefined();
  queue.add({ ...LEG, date: '2024-01-02' });
  expect([false, false, false, true].map((isEnd) => queue.take(isEnd)?.postings.length)).toEqual([4, 2, undefined, 2]);
});

test('a full queue gives up its oldest entry, and loses no transfer', () => {
  const queue = new EntryQueue(1_000);
  queue.add({ ...LEG, description: 'x'.repeat(1_000) });
  expect(queue.take(false)?.postings).toHaveLength(2);
  queue.add(LEG);
  expect([false, true, true].map((isEnd) => queue.take(isEnd)?.postings.length)).toEqual([undefined, 2, undefined]);
});
