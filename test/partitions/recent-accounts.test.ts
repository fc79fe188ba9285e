import { type AccountView } from '../../src/ledger/reader';
import { RecentAccounts } from '../../src/partitions/reads/recent-accounts';

const account = (handle: number, closed = false) => ({ handle, name: `account-${handle}`, closed }) as AccountView;

let changedAt: number[];
let cache: RecentAccounts;

beforeEach(() => {
  changedAt = [0, 0, 0];
  cache = new RecentAccounts((partition, nextOffset) => changedAt[partition]! <= nextOffset);
  cache.expire(0);
  cache.add(1, account(7), 100);
  cache.add(2, account(8), 100);
});

const cachedHandles = () => [cache.find(1, 'account-7')?.handle, cache.find(2, 8)?.handle];

test('accounts are kept for as long as their partition reports no change', () => {
  for (let now = 500; now <= 60_000; now += 500) cache.expire(now);
  expect(cachedHandles()).toEqual([7, 8]);
});

test("a change drops its partition's accounts within a second, even if a newer state was read since", () => {
  changedAt[1] = 101;
  cache.add(1, account(9), 200);
  cache.expire(999);
  expect(cachedHandles()).toEqual([7, 8]);
  cache.expire(1_000);
  expect(cachedHandles()).toEqual([undefined, 8]);
});

test('closed accounts are not kept, and nothing is kept beyond the size limit', () => {
  cache.add(1, account(9, true), 100);
  expect(cache.find(1, 9)).toBeUndefined();
  for (let handle = 10; handle < 50_010; handle++) cache.add(1, account(handle), 100);
  cache.expire(1);
  expect(cachedHandles()).toEqual([undefined, undefined]);
});
