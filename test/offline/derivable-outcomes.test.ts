import { join } from 'node:path';
import { decodeLedgerRecord } from '../../src/client';
import { isOutcomeRowSet, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { DirectorySource } from '../../src/offline/directory-source';
import { dumpLog } from '../../src/offline/dump';
import type { Finding } from '../../src/offline/finding';
import { verifyDirectory } from '../../src/offline/verify';
import { NodeFiles } from '../../src/platform/node-files';
import { accounts, newestRules, transfers } from '../row-store/storage-with-runs';
import { scratchFolder } from '../raft/stable/scratch-folder';
import { smallDirectory } from './small-directory';
import { filesBelow, flipBit } from './written-directory';

const ACCOUNTS = 3;
const TRANSFERS = 400;
const files = new NodeFiles();

/**
 * Creates the directory of a stopped node whose log has two chunks of derivable transfers, one of them before the
 * snapshot.
 */
async function directory(): Promise<string> {
  const dataDir = join(scratchFolder(), 'node');
  await smallDirectory(dataDir, [
    newestRules(),
    accounts(),
    transfers(1, TRANSFERS),
    transfers(1 + TRANSFERS, 1),
    transfers(2 + TRANSFERS, TRANSFERS),
  ]);
  return dataDir;
}

async function findingsIn(dataDir: string): Promise<Finding[]> {
  const findings: Finding[] = [];
  const onFinding = (finding: Finding): number => findings.push(finding);
  await verifyDirectory({ dataDir, files, onFinding, onProgress: () => undefined });
  return findings.filter(({ kind }) => kind === 'damage');
}

test('tools show, back up and check the outcomes of derivable transfers, which have no rows of their own', async () => {
  const dataDir = await directory();
  expect(await findingsIn(dataDir)).toEqual([]);
  const shown: unknown[] = [];
  for await (const item of dumpLog({ dataDir, from: ACCOUNTS, files })) {
    if (item.kind === 'record') shown.push(decodeLedgerRecord(item.value).outcome);
  }
  expect(shown).toHaveLength(2 * TRANSFERS + 1);
  shown.forEach((outcome, i) => {
    expect(outcome).toMatchObject({ result: 'ok', amount_moved: '0.01', ledger: 'USD', offset: `${ACCOUNTS + i}` });
  });
  const source = await DirectorySource.open(files, dataDir, () => undefined);
  for await (const { outcomes } of source.entries()) {
    for (let at = 0; at < outcomes.length; at += OUTCOME_ROW_BYTES) expect(isOutcomeRowSet(outcomes, at)).toBe(true);
  }
}, 60_000);

test('a damaged row that represents a chunk is reported once, and the others together', async () => {
  const dataDir = await directory();
  // The chunk is too large for the first segment, so it begins the second one.
  const second = filesBelow(dataDir).filter((name) => name.endsWith('.outcomes'))[1]!;
  flipBit(join(dataDir, second), 33);
  const findings = await findingsIn(dataDir);
  expect(findings.map(({ what }) => what.replace(/ \(.*\)/, ''))).toEqual([
    `The outcome of the record at offset ${ACCOUNTS} differs from a replay of the log.`,
    `The outcome of the record at offset ${ACCOUNTS + 1} is missing, like those of the next ${TRANSFERS - 2}.`,
  ]);
}, 60_000);
