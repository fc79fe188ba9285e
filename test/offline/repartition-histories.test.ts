import fc from 'fast-check';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Command, encodeCommand, type TransferCommand } from '../../src/ledger/commands/command-codec';
import { type AccountRef } from '../../src/ledger/commands/commands';
import { formatId } from '../../src/ledger/commands/identifiers';
import { decodeOutcomeRow } from '../../src/ledger/commands/outcome-row';
import { ResultCode, resultName } from '../../src/ledger/commands/result-codes';
import { encodeRulesVersion } from '../../src/ledger/rules-versions';
import { type LedgerReader } from '../../src/ledger/reader';
import { BatchKind } from '../../src/log/batch';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { compareAccounts } from '../../src/offline/repartition/balance-report';
import { LedgerReplay } from '../../src/offline/repartition/ledger-replay';
import { NewPartition } from '../../src/offline/repartition/new-partition';
import { scratchMachine } from '../../src/offline/scratch-machine';
import { PartitionedReader } from '../../src/partitions/ledger-reader';
import { isRoute, LedgerRoutes } from '../../src/partitions/ledger-routes';
import { NodeFiles } from '../../src/platform/node-files';
import { StartupError } from '../../src/platform/startup-error';
import { createLedger, linked, post, transfer, uuid } from '../ledger/ledger-under-test';
import { histories } from '../ledger/random-histories';
import { BatchChain } from '../support/batch-chain';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const RUNS = testSize(40, 100);
const files = new NodeFiles();
const folder = mkdtempSync(join(tmpdir(), 'ledger-repartition-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Repartitions the history into `count` partitions, and resolves to whether that was possible. */
async function divide(history: readonly Command[][], count: number): Promise<boolean> {
  const place = mkdtempSync(join(folder, 'run-'));
  const old = scratchMachine(files, join(place, 'none', 'snapshots'));
  const partitions: NewPartition[] = [];
  for (let number = 0; number < count; number++) partitions.push(await NewPartition.open(number, files, place));
  const replay = new LedgerReplay(old, partitions);
  const chain = new BatchChain();
  try {
    await replay.replayBatch(chain.next({ kind: BatchKind.Version, payload: encodeRulesVersion(3) }));
    for (const commands of history) {
      const payload = encodeValues(RecordType.Ledger, commands.map(encodeCommand));
      await replay.replayBatch(chain.next({ payload, count: commands.length }));
    }
    const now = new PartitionedReader({
      partitionCount: count,
      reader: (number) => (partitions[number] as NewPartition).reader,
    });
    compareAccounts(old.reader, now);
    await expectNothingNew(history.flat(), old, partitions, now);
    return true;
  } catch (error) {
    if (error instanceof StartupError && /would be in different partitions/.test(error.message)) return false;
    throw error;
  } finally {
    for (const partition of partitions) await partition.close();
    await old.close();
  }
}

/** Checks that retrying a transfer returns its original result or a refusal, and never executes it twice. */
async function expectNothingNew(
  commands: readonly Command[],
  old: ReturnType<typeof scratchMachine>,
  partitions: readonly NewPartition[],
  now: PartitionedReader,
): Promise<void> {
  for (const command of commands) {
    if (command.kind !== 'transfer') continue;
    const [debit, credit] = [command.debit, command.credit].map((ref) => named(ref, old.reader));
    // Handles have changed, so a transfer cannot be retried with the old ones.
    if (!debit || !credit) continue;
    const again: TransferCommand = { ...command, debit, credit, group: undefined };
    const before = old.runDryRun(0, (apply) =>
      decodeOutcomeRow(apply(encodeValues(RecordType.Ledger, [encodeCommand(again)]))),
    );
    const [route] = new LedgerRoutes(partitions.length, now).routesOf([again]);
    if (!before.replayed || !route || !isRoute(route)) continue;
    const partition = partitions[route.partition] as NewPartition;
    let answer = before;
    partition.add(RecordType.Ledger, encodeCommand(route.command), '', (row) => (answer = row));
    await partition.write(BatchKind.Records, 0);
    const isDone = before.result === ResultCode.OK;
    const isRefused = answer.result !== ResultCode.OK && answer.result !== ResultCode.TRANSFER_UNDER_WAY;
    if (isRefused || (isDone && answer.replayed && answer.amount === before.amount)) continue;
    const told = [before, answer].map(({ result }) => resultName(result)).join(', then ');
    throw new Error(`${isDone ? 'done' : 'refused'} before, but not now: ${formatId(command.id)} was ${told}`);
  }
}

function named(ref: AccountRef, old: LedgerReader): AccountRef | undefined {
  const account = 'handle' in ref ? old.accountByHandle(ref.handle) : undefined;
  return 'name' in ref ? ref : account && { name: account.name };
}

test('a refused transfer whose payer was opened by its own group stays refused', async () => {
  const opens = transfer({ id: uuid(1), from: 'a', to: 'naïve ☃', amount: '1', ledger: 'USD' });
  const refused = post({ id: uuid(2), to: uuid(3), from: 'a', payee: 'e' });
  const history = [[createLedger('USD', { autoOpen: true, min: undefined })], linked('order-1', opens, refused)];
  for (const count of [1, 2, 3, 4]) expect(await divide(history, count)).toBe(true);
});

test('random histories of one partition are the same in several, and nobody can repeat what was done', async () => {
  const seed = testSeed('LEDGER_SEED');
  const inputs = fc.sample(fc.tuple(histories, fc.integer({ min: 1, max: 4 })), { seed, numRuns: RUNS });
  let fit = 0;
  for (const [history, count] of inputs) {
    try {
      if (await divide(history, count)) fit++;
    } catch (error) {
      const told = `To repeat: LEDGER_SEED=${seed} npm test -- test/offline/repartition-histories`;
      throw new Error(`${(error as Error).message}\n${told}`, { cause: error });
    }
  }
  expect(fit).toBeGreaterThan(RUNS / 4);
}, 600_000);
