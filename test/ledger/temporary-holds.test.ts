import { MAX_ADDITIONS_WITHOUT_LOOKUP, TemporaryHolds } from '../../src/ledger/tables/temporary-holds';
import { NO_BYTES } from './ledger-under-test';

test.each([0, 10, MAX_ADDITIONS_WITHOUT_LOOKUP - 2, MAX_ADDITIONS_WITHOUT_LOOKUP - 1, MAX_ADDITIONS_WITHOUT_LOOKUP])(
  'a lookup finds exactly the open transfers after %i others have come and gone',
  (others) => {
    const open = new Set<{ debit: number; credit: number; transfer: Buffer }>();
    const index = new TemporaryHolds(() => open);
    const start = (credit: number) => {
      const side = { debit: 1, credit, transfer: NO_BYTES };
      open.add(side);
      index.add(side);
      return side;
    };
    const end = (side: ReturnType<typeof start>): void => {
      open.delete(side);
      index.remove(side);
    };
    const [first, second] = [start(2), start(3)];
    expect([...index.of(1).keys()]).toEqual([first, second]);
    for (let i = 0; i < others; i++) end(start(4));
    const third = start(5);
    end(first);
    expect([...index.of(1).keys()]).toEqual([second, third]);
    expect([2, 4].map((handle) => index.of(handle).size)).toEqual([0, 0]);
  },
);
