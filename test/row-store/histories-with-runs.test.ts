import fc from 'fast-check';
import { readHeader } from '../../src/log/batch';
import { type TransferId } from '../../src/ledger/commands/identifiers';
import { Operations } from '../ledger/long-history/operations';
import { BatchChain } from '../support/batch-chain';
import { batchOf, MachineWithRuns, newestRules, plainMachine } from './machine-with-runs';
import { testSeed } from '../support/test-seed';

/** Returns the ids of a batch's commands, in the form in which a reader looks them up. */
function idsIn(commands: ReturnType<Operations['batch']>): TransferId[] {
  return commands.flatMap((command) => ('id' in command && typeof command.id !== 'string' ? [command.id] : []));
}

async function agree(seed: number, batches: number): Promise<void> {
  const operations = new Operations(seed);
  const chain = new BatchChain();
  const plain = plainMachine();
  let tiered = await MachineWithRuns.open();
  const ids: TransferId[] = [];
  let found = 0;
  const takeBoth = async (batch: Buffer): Promise<void> => {
    const expected = plain.apply(batch, readHeader(batch));
    const answered = await tiered.apply(batch);
    expect(answered.equals(expected)).toBe(true);
  };
  await takeBoth(batchOf(chain, operations.start()));
  const switchAt = seed % 12;
  for (let i = 1; i <= batches; i++) {
    if (i === switchAt) await takeBoth(newestRules(chain));
    const commands = operations.batch();
    ids.push(...idsIn(commands));
    await takeBoth(batchOf(chain, commands));
    if (i % 5 === 0) await tiered.ids.idle();
    if (i % 10 !== 0) continue;
    expect(tiered.machine.hash()).toBe(plain.hash());
    tiered.machine.assertInvariants();
    for (const id of ids.filter((_, at) => at % 7 === 0)) {
      expect(tiered.machine.reader.transferById(id)).toEqual(plain.reader.transferById(id));
    }
    for (let hold = 1; plain.reader.hold(hold); hold++) {
      expect(tiered.machine.reader.hold(hold)).toEqual(plain.reader.hold(hold));
    }
    const restored = await tiered.restored(plain.nextOffset, seed + i);
    expect(restored.machine.hash()).toBe(plain.hash());
    found += tiered.ids.spillStore.counts.found;
    await tiered.ids.stop();
    tiered = restored;
  }
  expect(tiered.ids.spillStore.rows).toBeGreaterThan(64 * 10);
  // Check that the test really looked up and found rows that had been evicted from memory.
  expect(found).toBeGreaterThan(10);
  expect(tiered.ids.spillStore.runs.names().some(({ extras }) => extras > 0)).toBe(switchAt > 0);
  await tiered.ids.stop();
  expect(tiered.files.openFiles).toBe(0);
}

test('a ledger with runs gives byte-identical results to an in-memory ledger, across snapshots', async () => {
  const property = fc.property(fc.nat(2 ** 31), (seed) => agree(seed, 30));
  const seed = testSeed('LEDGER_SEED');
  await fc.assert(property, { seed, numRuns: 3 });
}, 120_000);
