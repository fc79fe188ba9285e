import { DEFAULT_LIMITS } from '../../src/group/limits';
import { matchesBytes, PatternList } from '../../src/ledger/accounting/name-pattern';
import { BLOCK_SIZE } from '../../src/ledger/tables/account-index';
import { fullAccess } from '../../src/security/access';
import { listAccounts } from '../../src/service/ledger/account-pages';
import { Ranking } from '../../src/service/ledger/rankings/ranking';
import { RankingStore } from '../../src/service/ledger/rankings/ranking-store';
import { createLedger, LedgerUnderTest, openAccount } from '../ledger/ledger-under-test';
import { SeededRandom } from '../support/seeded-random';
import { contextOf } from '../support/service-calls';
import { backendOf, SingleNodePort } from '../support/single-node-port';

async function rankingOf(keys: readonly bigint[]): Promise<Ranking> {
  const ranking = new Ranking();
  keys.forEach((key, handle) => ranking.add(handle, key));
  await ranking.finish();
  return ranking;
}

afterEach(() => jest.useRealTimers());

test('a ranking orders amounts of 38 digits exactly, and repeats a page', async () => {
  const random = new SeededRandom(1);
  const bases = [0n, 2n ** 53n, 2n ** 63n, 2n ** 64n, 10n ** 38n - 9n].flatMap((base) => [base, -base]);
  const keys = Array.from({ length: 700 }, () => random.pick(bases) + random.pick([-2n, -1n, 0n, 1n, 2n]));
  const expected = [...keys.keys()].sort((a, b) => Number(keys[a]! - keys[b]!));
  const ranking = await rankingOf(keys);
  expect(ranking.read(1, 1)).toBeUndefined();
  for (const from of [0, 300, 0, 600, 300]) expect(ranking.read(from, 300)).toEqual(expected.slice(from, from + 300));
});

test('a full store drops the least recently used ranking of the caller that has the most', async () => {
  const [store, ranking] = [new RankingStore(4_000), await rankingOf([1n, 2n])];
  const has = (number: number): boolean => store.read({ ranking: number, key: '', from: 0, count: 1 }) !== null;
  const numbers = ['quiet', 'busy', 'busy', 'busy'].map((owner) => store.keep(ranking, '', owner));
  expect(has(numbers[1]!)).toBe(true);
  numbers.push(store.keep(ranking, '', 'busy'));
  expect(numbers.map(has)).toEqual([true, true, false, true, true]);
});

describe('with more accounts than a step reads', () => {
  const COUNT = 5 * BLOCK_SIZE;
  const ledger = new LedgerUnderTest();
  const backend = backendOf(Object.defineProperty(new SingleNodePort(), 'reader', { get: () => ledger.state.reader }));
  const pageAfter = async (token: string) => {
    const page = { ledger: 'USD', prefix: '', pattern: 's:*', byBalance: { order: 'posted' }, size: 1_000, token };
    return (await listAccounts(backend, DEFAULT_LIMITS, page, { level: 'STALE' }, contextOf(60_000, fullAccess())))
      .value;
  };

  beforeAll(() => {
    ledger.do(createLedger('USD'));
    for (let first = 0; first < COUNT; first += BLOCK_SIZE)
      ledger.do(...Array.from({ length: BLOCK_SIZE }, (_, i) => openAccount(`s:${first + i}`)));
  });

  test('a step ends early, and the pages have every account', async () => {
    const filter = { ledger: 'USD', prefix: '', labels: {}, funds: { bounds: [] } };
    expect(ledger.state.reader.searchAmounts(1, filter, 'posted').next).toBe(4 * BLOCK_SIZE + 1);
    const names: string[] = [];
    for (let token: string | undefined; token !== '';) {
      const page = await pageAfter(token ?? '');
      names.push(...page.accounts.map(({ account }) => account.name));
      token = page.nextToken;
    }
    expect(names).toEqual(Array.from({ length: COUNT }, (_, i) => `s:${i}`));
  });

  test('a list whose order has expired is refused instead of cut short', async () => {
    jest.useFakeTimers({ doNotFake: ['setImmediate', 'performance', 'nextTick', 'queueMicrotask'] });
    const { nextToken } = await pageAfter('');
    jest.advanceTimersByTime(3_600_000);
    await expect(pageAfter(nextToken)).rejects.toMatchObject({
      reason: 'PAGE_TOKEN_INVALID',
      message: expect.stringContaining('ask for the first page'),
    });
  });
});

test('a pattern matches the same stored names as decoded ones', () => {
  const joined = (parts: string[]): string[] => [
    ...parts,
    ...parts.flatMap((a) => parts.flatMap((b) => [`${a}:${b}`, ...parts.map((c) => `${a}:${b}:${c}`)])),
  ];
  const differences = joined(['', 'é', '*']).flatMap((pattern) =>
    joined(['', 'é', 'éa', '*']).filter((name) => {
      const bytes = Buffer.from(`x${name}x`);
      const isMatch = matchesBytes(Buffer.from(pattern), bytes, 1, bytes.length - 2);
      return isMatch !== (new PatternList([pattern]).indexOf(name) === 0);
    }),
  );
  expect(differences).toEqual([]);
});
