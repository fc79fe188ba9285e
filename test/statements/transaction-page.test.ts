/** The rows of a grouped statement, from a list of transfers in memory. */
import { type PastTransfer, type PastTransfersQuery, type PastTransfersResult } from '../../src/partitions/history';
import { queryTransactions } from '../../src/projection/history/transaction-page';

type Leg = Pick<PastTransfer, 'group' | 'labels' | 'entry'> & { kind?: string; effectiveTime?: number };

/** A read returns at most `pageSize` transfers and examines at most `scanSize`, as when it runs out of time. */
function readerOf(legs: Leg[], pageSize: number, scanSize = Infinity) {
  return async ({ after, labels, limit, transactions }: PastTransfersQuery) => {
    const start = (after?.place.offset ?? -1) + 1;
    const matches = legs
      .map((leg, offset) => ({ kind: 'plain', ...leg, offset, timestamp: 1 }))
      .slice(start, start + scanSize)
      .filter((leg) => Object.entries(labels ?? {}).every(([key, value]) => leg.labels?.[key] === value))
      .filter((leg) => transactions?.includes(leg.group!) ?? true);
    const transfers = matches.slice(0, Math.min(limit, pageSize));
    const offset = transfers.length < matches.length ? transfers.at(-1)!.offset : start + scanSize - 1;
    const next = offset < legs.length - 1 ? { time: 1, offset } : undefined;
    return { transfers, next } as unknown as PastTransfersResult;
  };
}

async function entriesOf(legs: Leg[], filter: object, pageSize = Infinity) {
  const page = await queryTransactions(
    readerOf(legs, pageSize),
    { by: 'posting', limit: 10, ...filter } as PastTransfersQuery,
    () => false,
  );
  return page?.transfers.map(({ entry }) => entry);
}

test.each([7, 500, Infinity])('a row that is found by a label has all its legs, with reads of %d', async (pageSize) => {
  const labels = { order: '1' };
  const entry = { side: 'debit', change: '-1.00', pendingChange: '0.00' } as const;
  const legs = ['a', 'b', 'c'].flatMap((group) =>
    Array.from({ length: 400 }, (_, i) => ({ group, entry, ...(i === 0 && { labels }) })),
  );
  expect(await entriesOf(legs, { labels }, pageSize)).toEqual(Array(3).fill({ ...entry, change: '-400.00' }));
});

test.each([
  [{}, ['-3', '-1', '-1', '-5', '-2', '-4']],
  [{ labels: { x: '1' } }, ['-3', '-1', '-5', '-4']],
  [{ labels: { x: '1', y: '1' } }, ['-3', '-1', '-4']],
])('the pages for %j have each row once and whole, wherever a read or the time ends', async (filter, expected) => {
  const entry = { side: 'debit', change: '-1', pendingChange: '0' } as const;
  // Each word is a transaction, with the labels of its legs between the commas.
  const legs = 'x,,y xy y ,x,,,x y, y,,,x'.split(' ').flatMap((group) =>
    group.split(',').map((keys) => ({
      entry,
      labels: Object.fromEntries([...keys].map((key) => [key, '1'])),
      ...(group.includes(',') && { group }),
    })),
  );
  const settings = [1, 2, 3, 5, 10].flatMap((limit) => [1, 2, 3, Infinity].map((scanSize) => ({ limit, scanSize })));
  for (const { limit, scanSize } of settings) {
    for (const isLate of [false, true]) {
      const changes: unknown[] = [];
      let after: PastTransfersQuery['after'];
      do {
        const query = { by: 'posting', limit, after, ...filter } as PastTransfersQuery;
        const page: PastTransfersResult = (await queryTransactions(
          readerOf(legs, Infinity, scanSize),
          query,
          () => isLate,
        ))!;
        expect(page.next && !isLate ? page.transfers.length : Math.max(limit, page.transfers.length)).toBe(limit);
        changes.push(...page.transfers.map((row) => row.entry?.change));
        after = page.next && { asOf: page.asOf, place: page.next };
      } while (after && changes.length <= legs.length);
      expect(changes).toEqual(expected);
    }
  }
});

test.each([
  ['posting', [{ effectiveTime: 1 }, { effectiveTime: 2 }], 1],
  ['effective', [{ effectiveTime: 1 }, { effectiveTime: 2 }], 2],
  ['posting', [{ kind: 'pending' }, { kind: 'expiry' }], 2],
])('by %s time, the legs %j of one transaction form %i rows', async (by, legs, count) => {
  expect(
    await entriesOf(
      legs.map((leg) => ({ ...leg, group: 'a' })),
      { by },
    ),
  ).toHaveLength(count);
});

test('the held amounts of a row add up on each side, whatever its legs are', async () => {
  const entries = (['debit', 'credit'] as const).flatMap((side) =>
    [
      [9, 0],
      [0, 5],
      [0, -3],
      [2, -4],
    ].map(([moved = 0, held]) => ({
      side,
      change: String(side === 'debit' ? -moved : moved),
      pendingChange: String(held),
    })),
  );
  for (const pair of entries.flatMap((first) => entries.map((second) => [first, second]))) {
    const heldOn = (side: string) =>
      pair.reduce((sum, one) => sum + (one.side === side ? Number(one.pendingChange) : 0), 0);
    const row = (await entriesOf(
      pair.map((entry) => ({ group: 'a', entry })),
      {},
    ))![0]!;
    const own = heldOn(row.side);
    const other = heldOn(row.side === 'debit' ? 'credit' : 'debit');
    expect(Number(row.pendingChange)).toBe(own === 0 ? other : own - other);
    expect(row.pendingBySide ?? { debit: '0', credit: '0', [row.side]: row.pendingChange }).toEqual({
      debit: String(heldOn('debit')),
      credit: String(heldOn('credit')),
    });
  }
});
