import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { OldRefusals } from '../../src/ledger/tables/old-refusals';
import { compareAccounts } from '../../src/offline/repartition/balance-report';
import { LedgerReplay } from '../../src/offline/repartition/ledger-replay';
import { NewLedger } from '../../src/offline/repartition/new-ledger';
import { NewPartition } from '../../src/offline/repartition/new-partition';
import { OldPartition } from '../../src/offline/repartition/old-partition';
import { scratchMachine } from '../../src/offline/scratch-machine';
import { NodeFiles } from '../../src/platform/node-files';
import { type BackupHeader } from '../../src/raft/backup';

const files = new NodeFiles();
const folder = mkdtempSync(join(tmpdir(), 'ledger-repartition-'));
const opened: { close(): Promise<void> }[] = [];
afterAll(() => rmSync(folder, { recursive: true }));

/** Repartitions the logs, checks that the accounts are the same, and returns the new ledger. */
export async function repartitioned(
  logs: readonly (readonly Buffer[])[],
  count: number,
): Promise<{ old: OldPartition[]; ledger: NewLedger }> {
  const place = mkdtempSync(join(folder, 'run-'));
  const old = logs.map(
    (log, i) =>
      new OldPartition(i, scratchMachine(files, join(place, 'none', 'snapshots'), i), log.values(), new OldRefusals()),
  );
  const partitions: NewPartition[] = [];
  for (let number = 0; number < count; number++) partitions.push(await NewPartition.open(number, files, place));
  opened.push(...partitions, ...old.map(({ machine }) => machine));
  const ledger = new NewLedger(partitions);
  const replay = new LedgerReplay(old, ledger);
  await replay.run();
  compareAccounts(replay.oldReader, ledger.reader);
  return { old, ledger };
}

export async function logOf(partition: NewPartition): Promise<Buffer[]> {
  partition.finish(RULES_VERSIONS.length, false, new OldRefusals());
  return entriesOf(partition);
}

export async function entriesOf(partition: NewPartition): Promise<Buffer[]> {
  const log: Buffer[] = [];
  const source = await partition.toBackupSource({} as BackupHeader, 0);
  for await (const { batches } of source.entries()) log.push(...batches);
  return log;
}

export async function closeLedgers(): Promise<void> {
  for (const open of opened.splice(0)) await open.close();
}
