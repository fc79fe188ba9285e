/** The rows of a grouped statement, from a list of transfers in memory. */
import { type PastTransfer, type PastTransfersQuery, type PastTransfersResult } from '../../src/partitions/history';
import { queryTransactions } from '../../src/projection/history/transaction-page';

type Leg = Pick<PastTransfer, 'group' | 'labels' | 'entry'>;

/** @param pageSize how many transfers a read returns at most, as when it runs out of time */
function readerOf(legs: Leg[], pageSize: number) {
  return async ({ after, labels, limit, transactions }: PastTransfersQuery) => {
    const matches = legs
      .map((leg, offset) => ({ ...leg, kind: 'plain', offset, timestamp: 1 }))
      .slice((after?.place.offset ?? -1) + 1)
      .filter((leg) => Object.entries(labels ?? {}).every(([key, value]) => leg.labels?.[key] === value))
      .filter((leg) => transactions?.includes(leg.group!) ?? true);
    const transfers = matches.slice(0, Math.min(limit, pageSize));
    const next = transfers.length < matches.length ? { time: 1, offset: transfers.at(-1)!.offset } : undefined;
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
  const settings = [1, 2, 3, 10].flatMap((limit) => [1, 2, Infinity].map((pageSize) => ({ limit, pageSize })));
  for (const { limit, pageSize } of settings) {
    for (const isLate of [false, true]) {
      const changes = [];
      let after;
      do {
        const query = { by: 'posting', limit, after, ...filter } as PastTransfersQuery;
        const page: PastTransfersResult = (await queryTransactions(readerOf(legs, pageSize), query, () => isLate))!;
        expect(page.next && !isLate ? page.transfers.length : Math.max(limit, page.transfers.length)).toBe(limit);
        changes.push(...page.transfers.map((row) => row.entry?.change));
        after = page.next && { asOf: page.asOf, place: page.next };
      } while (after && changes.length <= legs.length);
      expect(changes).toEqual(expected);
    }
  }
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
