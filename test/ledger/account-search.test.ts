import { type AccountFilter } from '../../src/ledger/account-search';
import { type Command } from '../../src/ledger/commands/commands';
import { type AccountView } from '../../src/ledger/reader';
import { LedgerState } from '../../src/ledger/state';
import { NoteTable } from '../../src/ledger/tables/note-table';
import { BLOCK_SIZE } from '../../src/ledger/tables/account-index';
import { AccountTable } from '../../src/ledger/tables/account-table';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { createLedger, LedgerUnderTest, openAccount, update } from './ledger-under-test';

const seed = testSeed('SEARCH_SEED');
const random = new SeededRandom(seed);
const ledger = new LedgerUnderTest();
const names: string[] = [];
const pick = <T>(values: readonly T[]): T => values[random.below(values.length)]!;
const drawLabels = () => ({
  ...(random.chance(0.5) && { tier: pick(['gold', 'free', 'é']) }),
  ...(random.chance(0.5) && { owner: String(random.below(50)) }),
});

function open(count: number): void {
  const commands = Array.from({ length: count }, () => {
    names.push(`${pick(['a', 'a:', 'é', '😀:', 'zz:'])}${names.length}`);
    return { ...openAccount(names.at(-1)!, { ledger: pick(['A', 'B']) }), labels: drawLabels() } as Command;
  });
  expect(new Set(ledger.results(...commands))).toEqual(new Set(['ok']));
}

function candidatesOf(filter: AccountFilter, limit: number): AccountView[] {
  const found: AccountView[] = [];
  for (let next: number | undefined = 1; next !== undefined;) {
    const step = ledger.state.reader.searchAccounts(next, limit, filter);
    found.push(...step.candidates);
    next = step.next;
  }
  return found;
}

beforeAll(() => void ledger.do(createLedger('A'), createLedger('B')));

test(`searches find what a scan finds, while accounts are opened and relabelled (SEARCH_SEED=${seed})`, () => {
  for (const count of [100, BLOCK_SIZE - 100, 1, 2 * BLOCK_SIZE, 50]) {
    open(count);
    const changes = Array.from(
      { length: 300 },
      () => ({ ...update(pick(names), {}), labels: { tier: null, ...drawLabels() } }) as Command,
    );
    expect(new Set(ledger.results(...changes))).toEqual(new Set(['ok']));
    const all = ledger.state.reader.accountsFrom(1, Infinity);
    for (let i = 0; i < 20; i++) {
      const labels = drawLabels();
      const needsPrefix = Object.keys(labels).length === 0 || random.chance(0.5);
      const prefix = needsPrefix ? [...pick(names)].slice(0, 1 + random.below(7)).join('') : '';
      const filter = { labels, prefix, ledger: pick(['A', undefined]) };
      const hasLabels = (account: AccountView) =>
        Object.entries(labels).every(([key, value]) => account.labels?.[key] === value);
      const scanned = all.filter(
        (one) => one.name.startsWith(prefix) && (filter.ledger ?? one.ledger.code) === one.ledger.code,
      );
      const handles = (accounts: AccountView[]) =>
        accounts
          .filter(hasLabels)
          .map(({ handle }) => handle)
          .join();
      expect([filter, handles(candidatesOf(filter, pick([50, 1_000])))]).toEqual([filter, handles(scanned)]);
    }
  }
});

test.each<Omit<AccountFilter, 'ledger'>>([
  { prefix: 'nobody:', labels: {} },
  { prefix: '', labels: { owner: 'nobody' } },
  { prefix: '', labels: {}, scope: { exact: ['A/nobody'], prefixes: ['A/nobody:'] } },
])('a search for %j looks at few of the accounts', (filter) => {
  const nameRef = jest.spyOn(AccountTable.prototype, 'nameRef');
  candidatesOf({ ...filter, ledger: undefined }, 100);
  expect(nameRef.mock.calls.length).toBeLessThan(names.length / 50);
  nameRef.mockRestore();
});

test.each([[[]], [['A/']], [['A/a', 'A/a:1', 'B/😀:', 'C/']], [['']]])(
  'a search finds the scope %j',
  (prefixes: string[]) => {
    const pathOf = ({ ledger: { code }, name }: AccountView) => `${code}/${name}`;
    const all = ledger.state.reader.accountsFrom(1, Infinity).map(pathOf);
    const exact = [all[BLOCK_SIZE]!, all[BLOCK_SIZE - 1]!, 'A/nobody'];
    const found = candidatesOf({ ledger: undefined, prefix: '', labels: {}, scope: { exact, prefixes } }, 1_000);
    const isInScope = (path: string) => exact.includes(path) || prefixes.some((prefix) => path.startsWith(prefix));
    expect(found.map(pathOf).join()).toBe(all.filter(isInScope).join());
  },
);

test('the first search by label reads few labels, after new accounts and after a restart', () => {
  open(BLOCK_SIZE);
  for (const { reader } of [ledger.state, LedgerState.restore(ledger.state.snapshot())]) {
    const find = jest.spyOn(NoteTable.prototype, 'find');
    reader.searchAccounts(1, 100, { ledger: undefined, prefix: '', labels: { owner: 'nobody' } });
    expect(find.mock.calls.length).toBeLessThan(names.length / 50);
    find.mockRestore();
  }
});
