import { formatMinor } from '../../../src/ledger/commands/amounts';
import {
  type HistoryQuery,
  type PastTransfer,
  type PastTransfersResult,
  type PastTransfersQuery,
} from '../../../src/partitions/history';
import { HistoryService } from '../../../src/projection/history/history-service';
import { EmbeddedHistory } from '../../../src/projection/history/embedded-history';
import { ServerHistory } from '../../../src/projection/history/server-history';
import { type AccountView } from '../../../src/ledger/reader';
import { KINDS, makeTestDatabase, type TestDatabase } from '../databases';
import { CLUSTER, RunningProjector } from '../running-projector';
import { DatedHistory } from './dated-history';
import { inOrder, type SlowEntry, SlowPast } from './slow-history';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/history/queries.test.ts`;
const MINUTES = 240_000;
const TIMEOUT_MS = 60_000;
const BATCHES = testSize(25, 100);
/** Number of points in time at which every account is checked. */
const SAMPLED_TIMES = testSize(3, 12);

describe.each(KINDS)(`history in %s (${REPEAT})`, (kind) => {
  let place: TestDatabase;
  let projector: RunningProjector;
  let service: HistoryService;
  let close: () => Promise<void>;
  const history = new DatedHistory(SEED);
  let past: SlowPast;
  let accounts: readonly AccountView[];

  function ask<Q extends HistoryQuery>(question: Q, index = history.lastIndex): ReturnType<typeof service.execute<Q>> {
    return service.execute(question, { index, offset: -1 }, TIMEOUT_MS);
  }

  // A page is much slower in the embedded database, so it uses fewer and larger pages, except in the nightly run.
  const pageFactor = kind === 'embedded' ? testSize(3, 1) : 1;
  const list = ({ limit, ...question }: Partial<PastTransfersQuery>): Promise<PastTransfersResult> =>
    ask({ kind: 'transfers', by: 'posting', limit: limit === undefined ? 1000 : limit * pageFactor, ...question });

  /** Fetches all pages, each starting at the position where the previous one ended. */
  async function pages(question: Partial<PastTransfersQuery>, onPage?: () => void): Promise<PastTransfer[]> {
    const all: PastTransfer[] = [];
    let page = await list(question);
    for (;;) {
      all.push(...page.transfers);
      if (!page.next) return all;
      onPage?.();
      page = await list({ ...question, after: { asOf: page.asOf, place: page.next } });
    }
  }

  beforeAll(async () => {
    place = await makeTestDatabase(kind);
    history.grow(BATCHES);
    history.expireOneHold();
    past = new SlowPast(history);
    accounts = history.state.reader.accountsFrom(1, Number.MAX_SAFE_INTEGER);
    const embedded = new EmbeddedHistory();
    const database = place.target.kind === 'postgres' ? new ServerHistory(place.target.url) : embedded;
    const opened = async (): ReturnType<TestDatabase['open']> => {
      const own = await place.open();
      embedded.use(own);
      return own;
    };
    projector = new RunningProjector({ ...place, open: opened }, history);
    service = new HistoryService(database, { clusterId: CLUSTER, group: 0 }, () => performance.now());
    close = () => database.close();
    await projector.reaches(history.lastIndex);
  }, MINUTES);

  afterAll(async () => {
    await close();
    await projector.stop();
    await place.remove();
  }, MINUTES);

  const points = (): number[] =>
    Array.from({ length: SAMPLED_TIMES }, (_, i) =>
      Math.max(1, Math.floor((history.lastIndex * (i + 1)) / SAMPLED_TIMES)),
    );

  test(
    'returns the balance of every account after any record, matching a replay',
    async () => {
      for (const index of points()) {
        const { offset, reader } = past.replayTo(index);
        for (const account of accounts) {
          const answer = await ask({ kind: 'balance', account: account.handle, at: { offset } });
          expect(answer.offset).toBe(offset);
          expect(answer.balance).toEqual(past.balanceAtOffset(account, offset, reader));
        }
      }
    },
    MINUTES,
  );

  test(
    'returns the balance at any posting time, including a batch at exactly that time',
    async () => {
      const alice = history.state.reader.account('alice')!;
      for (const { time, offset } of past.entries.filter((_, i) => i % 40 === 0)) {
        const at = await ask({ kind: 'balance', account: alice.handle, at: { time, by: 'posting' } });
        const before = await ask({ kind: 'balance', account: alice.handle, at: { time: time - 1, by: 'posting' } });
        expect(at.offset).toBeGreaterThanOrEqual(offset);
        expect(before.offset).toBeLessThan(offset);
        const posted = past.balance(alice, (entry) => entry.time <= time).posted;
        expect(at.balance?.posted).toBe(formatMinor(posted, 2));
      }
    },
    MINUTES,
  );

  test(
    'returns the balance at any effective time',
    async () => {
      for (const name of ['alice', 'bank']) {
        const account = history.state.reader.account(name)!;
        const times = past.of(account.handle, 'effective').map(({ effectiveTime: counts }) => counts);
        const asked = times.filter((_, i) => i % Math.ceil(times.length / SAMPLED_TIMES) === 0);
        for (const time of [1, ...asked, ...asked.map((each) => each - 1), 2 ** 52]) {
          const answer = await ask({ kind: 'balance', account: account.handle, at: { time, by: 'effective' } });
          const sums = past.balance(account, (entry) => entry.effectiveTime <= time);
          expect([time, answer.balance]).toEqual([
            time,
            {
              debitsPosted: formatMinor(sums.debits, 2),
              creditsPosted: formatMinor(sums.credits, 2),
              debitsPending: null,
              creditsPending: null,
              posted: formatMinor(sums.posted, 2),
              available: null,
            },
          ]);
        }
      }
    },
    MINUTES,
  );

  const shown = (transfers: readonly PastTransfer[]): object[] =>
    transfers.map(({ offset, timestamp, moved, result, debitHandle, creditHandle }) => ({
      offset,
      timestamp,
      moved,
      result,
      debitHandle,
      creditHandle,
    }));

  const scaleOf = (entry: SlowEntry): number =>
    history.state.reader.accountByHandle(entry.debit || entry.credit)?.ledger.scale ?? 0;

  const told = (entries: readonly SlowEntry[]): object[] =>
    entries.map((entry) => ({
      offset: entry.offset,
      timestamp: entry.time,
      result: entry.result,
      debitHandle: entry.debit,
      creditHandle: entry.credit,
      moved: formatMinor(entry.moved, entry.moved === 0n ? (movedScale.get(entry.offset) ?? 0) : scaleOf(entry)),
    }));

  /**
   * The scale of each transfer's moved amount. The model cannot derive it for a refusal that never reached a ledger.
   */
  const movedScale = new Map<number, number>();

  test.each(['posting', 'effective'] as const)(
    'lists every transfer by %s time, in pages of any size',
    async (by) => {
      const all = await pages({ by });
      for (const { offset, moved } of all) movedScale.set(offset, moved.split('.')[1]?.length ?? 0);
      expect(shown(all)).toEqual(told(inOrder(past.entries, by)));
      expect(await pages({ by, limit: 37 })).toEqual(all);
      expect(await pages({ by, limit: 37, newestFirst: true })).toEqual(all.toReversed());
      for (const transfer of all.filter(({ result }) => result === 'ok')) {
        const { reader } = history.state;
        expect(transfer.debitAccount).toBe(reader.accountByHandle(transfer.debitHandle)?.name);
      }
    },
    MINUTES,
  );

  test.each(['posting', 'effective'] as const)(
    'a statement by %s time runs from its opening to its closing balance',
    async (by) => {
      for (const name of ['alice', 'bank', 'bob', 'USD 3']) {
        const account = history.state.reader.account(name);
        if (!account) continue;
        const entries = past.of(account.handle, by).filter(({ result }) => result === 'ok');
        const { fromTime, toTime } = middleOf(entries, by);
        const question = { by, account: account.handle, results: ['ok'], fromTime, toTime, limit: 11 };
        const first = await list(question);
        const within = ({ effectiveTime: counts, time }: SlowEntry): boolean => {
          const when = by === 'posting' ? time : counts;
          return when >= fromTime && when < toTime;
        };
        const before = (end: number) => (entry: SlowEntry) =>
          (by === 'posting' ? entry.time : entry.effectiveTime) < end;
        const text = (minor: bigint): string => formatMinor(minor, account.ledger.scale);
        expect(first.opening?.posted).toBe(text(past.balance(account, before(fromTime)).posted));
        expect(first.closing?.posted).toBe(text(past.balance(account, before(toTime)).posted));
        let running = past.balance(account, before(fromTime)).posted;
        const expected = entries.filter(within).map((entry) => {
          const change = entry.debit === account.handle ? -entry.moved : entry.moved;
          running += change;
          const side = entry.debit === account.handle ? 'debit' : 'credit';
          return { side, change: text(change), pendingChange: text(entry.pending), balance: text(running) };
        });
        expect((await pages(question)).map(({ entry }) => entry)).toEqual(expected);
        const newestFirst = { ...question, newestFirst: true };
        expect((await pages(newestFirst)).map(({ entry }) => entry)).toEqual(expected.toReversed());
        expect(await list(newestFirst)).toMatchObject({ opening: first.opening, closing: first.closing });
        const { account: handle } = question;
        const whole = await pages({ by, account: handle });
        expect(await pages({ by, account: handle, limit: 7, newestFirst: true })).toEqual(whole.toReversed());
      }
    },
    MINUTES,
  );

  test(
    'filters by side, kind, result, code, amount, ledger, ids and offsets, one by one and together',
    async () => {
      const all = await pages({});
      const alice = history.state.reader.account('alice')!.handle;
      const expired = all.filter(({ hold }) => hold?.status === 'expired').map(({ id }) => id);
      const expiries = all.filter(({ kind }) => kind === 'expiry').map(({ refersTo }) => refersTo);
      expect(expired).not.toEqual([]);
      expect(expiries.sort()).toEqual(expired.sort());
      const amount = ({ balancing, result, moved, amount: asked, hold }: PastTransfer): number =>
        Number(balancing && result === 'ok' ? Number(moved) + Number(hold?.amount ?? 0) : asked || 'NaN');
      // Expiries have no id.
      const named = all.filter(({ id }) => id !== '');
      const ids = named.filter((_, i) => i % 17 === 0).map(({ id }) => id);
      const cases: [Partial<PastTransfersQuery>, (transfer: PastTransfer) => boolean][] = [
        [{ account: alice, side: 'debit' }, ({ debitHandle }) => debitHandle === alice],
        [{ account: alice, side: 'credit' }, ({ creditHandle }) => creditHandle === alice],
        [{ kinds: ['post', 'expiry', 'reversal'] }, (t) => ['post', 'expiry', 'reversal'].includes(t.kind)],
        [{ results: ['insufficient_funds'] }, ({ result }) => result === 'insufficient_funds'],
        [{ codes: [1, 2 ** 32 - 1] }, ({ code }) => code === 1 || code === 2 ** 32 - 1],
        // Other refusals are excluded, because the scale of their amounts may be unknown.
        [
          { minAmount: '12.5', maxAmount: '40', results: ['ok', 'insufficient_funds'] },
          (t) => amount(t) >= 12.5 && amount(t) <= 40 && ['ok', 'insufficient_funds'].includes(t.result),
        ],
        [{ ledger: 'POINTS' }, (t) => t.ledger === 'POINTS'],
        [{ ids }, (t) => ids.includes(t.id)],
        [{ fromOffset: 100, toOffset: 300 }, ({ offset }) => offset >= 100 && offset < 300],
        [
          { ids, account: alice, results: ['ok'], side: 'credit' },
          (t) => ids.includes(t.id) && t.creditHandle === alice && t.result === 'ok',
        ],
      ];
      for (const [question, passes] of cases) {
        const found = await pages({ ...question, limit: 29 });
        const offsets = (transfers: readonly PastTransfer[]): number[] => transfers.map(({ offset }) => offset);
        expect([question, offsets(found)]).toEqual([question, offsets(all.filter(passes))]);
        expect(await pages({ ...question, limit: 29, newestFirst: true })).toEqual(found.toReversed());
      }
      const dated = await pages({ ids: ids.slice(0, 20), by: 'effective', limit: 3 });
      expect(dated.map(({ id }) => id).sort()).toEqual(
        all
          .filter(({ id }) => ids.slice(0, 20).includes(id))
          .map(({ id }) => id)
          .sort(),
      );
    },
    MINUTES,
  );

  test(
    'pages are stable while records arrive, and a read beyond the projected rows times out',
    async () => {
      const bank = history.state.reader.account('bank')!.handle;
      const dated = { account: bank, limit: 20, by: 'effective' as const };
      for (const question of [{ limit: 50 }, dated, { ...dated, newestFirst: true }]) {
        const before = await pages(question);
        const meanwhile = await pages(question, () => history.grow(1));
        expect(meanwhile).toEqual(before);
        await projector.reaches(history.lastIndex);
      }
      const ahead = service.execute(
        { kind: 'balance', account: bank, at: { offset: 1 } },
        { index: history.lastIndex + 1, offset: -1 },
        200,
      );
      await expect(ahead).rejects.toMatchObject({ reason: 'BEHIND' });
    },
    MINUTES,
  );
});

function middleOf(entries: readonly SlowEntry[], by: 'posting' | 'effective'): { fromTime: number; toTime: number } {
  const at = (share: number): number => {
    const entry = entries[Math.floor(entries.length * share)];
    return entry === undefined ? 1 : by === 'posting' ? entry.time : entry.effectiveTime;
  };
  return { fromTime: at(0.25), toTime: at(0.75) };
}
