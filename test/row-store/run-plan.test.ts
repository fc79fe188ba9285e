import { RunPlan } from '../../src/row-store/id-store';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { createLedger, decodeRows, LedgerUnderTest, openAccount, transfer } from '../ledger/ledger-under-test';
import { BatchChain } from '../support/batch-chain';
import { batchOf, MachineWithRuns, newestRules } from './machine-with-runs';

function texts(from: number, count: number, bytes: number): ReturnType<typeof transfer>[] {
  return Array.from({ length: count }, (_, i) =>
    transfer({ id: `order ${from + i}`, from: 'bank', to: 'shop', amount: 1n, metadata: Buffer.alloc(bytes, 'm') }),
  );
}

describe('where a run ends', () => {
  test('depends only on the number of rows and the size of their extras', () => {
    const ledger = LedgerUnderTest.withAccounts('shop');
    const sizes = [0, 1_000, 10, 500, 0, 0, 1_000, 1_000, 1_000];
    const seen: number[] = [];
    const early = new RunPlan({ rows: 256, extras: 100_000 });
    const take = (plan: RunPlan, into: number[]): void => {
      const first = into.reduce((sum, count) => sum + count, 0);
      const next = plan.next(ledger.tables.transfers, first);
      if (next > 0) {
        into.push(next);
        take(plan, into);
      }
    };
    let from = 0;
    for (const [i, size] of sizes.entries()) {
      const count = 64 + 31 * (i % 3);
      ledger.do(...texts(from, count, size));
      from += count;
      take(early, seen);
    }
    const late: number[] = [];
    take(new RunPlan({ rows: 256, extras: 100_000 }), late);
    expect(seen).toEqual(late);
    expect(Math.max(...seen)).toBe(256);
    expect(Math.min(...seen)).toBe(128);
    for (const count of seen) expect(count % 64).toBe(0);
  });
});

test('rows with large metadata leave memory earlier, and retries find the metadata on disk', async () => {
  const chain = new BatchChain();
  const options = { runRows: 1 << 20, keptRows: 1 << 21, runExtras: 2 << 20, keptExtras: 1 << 20 };
  const tiered = await MachineWithRuns.open(undefined, options);
  const { ids, machine } = tiered;
  const apply = async (batch: Buffer): Promise<Buffer> => {
    const outcomes = await tiered.apply(batch);
    await ids.idle();
    return outcomes;
  };
  await apply(newestRules(chain));
  await apply(batchOf(chain, [createLedger('USD'), openAccount('bank', { min: 'none' }), openAccount('shop')]));
  for (let i = 0; i < 20; i++) await apply(batchOf(chain, texts(i * 500, 500, 1_000)));
  await apply(chain.next({ count: 0, payload: Buffer.alloc(0) }));
  // Of 10,000 rows with a kilobyte of extras each, memory holds only those not yet in a run, plus at most about one MiB
  // and one page of spilled rows.
  expect(machine.rowsInMemory).toBeLessThan(5_000);
  expect(machine.extrasInMemory).toBeLessThan(5 << 20);
  expect(machine.extrasInMemory).toBeGreaterThan(1 << 20);
  const [same, other] = decodeRows(await apply(batchOf(chain, [...texts(3, 1, 1_000), ...texts(3, 1, 999)])));
  // The replay returns the original offset, which comes after the three records that created the ledger and the
  // accounts.
  expect(same).toMatchObject({ result: ResultCode.OK, replayed: true, offset: 3 + 3 });
  expect(other).toMatchObject({ result: ResultCode.EXISTS_WITH_DIFFERENT_METADATA, replayed: false });
  const { handle } = machine.reader.account('shop')!;
  expect(machine.reader.balance(handle)!.posted).toBe(10_000n);
  machine.assertInvariants();
  await ids.stop();
});

test('after each failure, a run is tried again when a sixteenth of its rows has been added', async () => {
  const [chain, tiered] = [new BatchChain(), await MachineWithRuns.open(undefined, { runRows: 64, keptRows: 8 })];
  const write = jest.spyOn(tiered.ids['maker'], 'write');
  for (const _ of [1, 2]) write.mockRejectedValueOnce(new Error('The disk has failed.'));
  await tiered.apply(newestRules(chain));
  await tiered.apply(batchOf(chain, [createLedger('USD'), openAccount('bank', { min: 'none' }), openAccount('shop')]));
  const triedAt: number[] = [];
  for (let rows = 1; rows <= 80; rows++) {
    await tiered.apply(batchOf(chain, texts(rows, 1, 0)));
    await tiered.ids.idle();
    if (write.mock.calls.length > triedAt.length) triedAt.push(rows);
  }
  expect([triedAt, tiered.ids.spillStore.rows]).toEqual([[64, 68, 72], 64]);
  await tiered.ids.stop();
});
