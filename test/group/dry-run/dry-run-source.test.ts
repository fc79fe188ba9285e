import { LedgerState } from '../../../src/ledger/state';
import { payloadOf } from '../../../src/log/batch';
import { Operations } from '../../ledger/long-history/operations';
import { BatchChain } from '../../support/batch-chain';
import { batchOf, MachineWithRuns, newestRules, streamed } from '../../row-store/machine-with-runs';

let world: MachineWithRuns;
let chain: BatchChain;
let operations: Operations;

beforeEach(async () => {
  world = await MachineWithRuns.open();
  chain = new BatchChain();
  operations = new Operations(5);
  await world.apply(newestRules(chain));
  await world.apply(batchOf(chain, operations.start()));
});

afterEach(() => world.ids.stop());

/** Applies some batches, and waits until every full run of rows is spilled. Returns the ids that the batches use. */
async function go(batches: number): Promise<Uint32Array> {
  const named: number[] = [];
  for (let i = 0; i < batches; i++) {
    const batch = batchOf(chain, operations.batch());
    named.push(...new LedgerState().collectIds(payloadOf(batch)));
    await world.apply(batch);
    await world.ids.idle();
  }
  await world.settle(chain);
  return Uint32Array.from(named);
}

/** A lookup returns its rows in the order in which its concurrent reads end. */
const byRow = (rows: readonly { row: number }[] = []) => rows.toSorted((a, b) => a.row - b.row);

describe('the rows that a dry run looks up outside its copy', () => {
  test('are those of the moment of the copy, with their extras, even if they have since left memory', async () => {
    const before = await go(10);
    const { spilled, chain: hash, frames, lookUp } = world.machine.dryRunSource();
    const first = world.ids.spillStore;
    expect([spilled, Buffer.from(hash)]).toEqual([first.rows, first.chain]);
    expect(spilled).toBeGreaterThan(500);
    const known = await lookUp(before);
    expect(known.filter(({ extras }) => extras !== undefined).length).toBeGreaterThan(100);
    expect(byRow(known)).toEqual(byRow(await first.lookUp(before)));
    const after = await go(10);
    expect(first.rows).toBeGreaterThan(spilled + 500);
    const found = await lookUp(after);
    const all = (await first.lookUp(after)) ?? [];
    expect(byRow(found)).toEqual(byRow(all.filter(({ row }) => row < spilled)));
    expect(all.length).toBeGreaterThan(found.length + 500);
    frames[Symbol.iterator]().return?.();
  });

  test('are unavailable during and after the installation of a snapshot', async () => {
    const ids = await go(3);
    const { lookUp } = world.machine.dryRunSource();
    const chunks = [...world.machine.snapshot()].map((chunk) => Buffer.from(chunk));
    const at = { nextOffset: world.machine.nextOffset, attachments: world.machine.attachments() };
    let meanwhile: Promise<unknown> | undefined;
    async function* pieces(): AsyncGenerator<Buffer> {
      meanwhile = lookUp(ids).catch((error: unknown) => error);
      await meanwhile;
      yield* streamed(chunks);
    }
    await world.machine.restore(pieces(), at);
    expect(await meanwhile).toMatchObject({ reason: 'DRY_RUN_ENDED' });
    await expect(lookUp(ids)).rejects.toMatchObject({ reason: 'DRY_RUN_ENDED' });
  });
});
