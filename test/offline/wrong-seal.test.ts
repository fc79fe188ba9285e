import { join } from 'node:path';
import { newClusterLines } from '../../src/cli/offline/restore-command';
import { type Command, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { encodeRulesVersion, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { BatchKind } from '../../src/log/batch';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { DirectorySource } from '../../src/offline/directory-source';
import { recover } from '../../src/offline/recover';
import { restore, type RestoreResult } from '../../src/offline/restore';
import { verifyDirectory } from '../../src/offline/verify';
import { NodeFiles } from '../../src/platform/node-files';
import { SealTree } from '../../src/proof/period-seal';
import { createLedger, transfer } from '../ledger/ledger-under-test';
import { scratchFolder } from '../raft/stable/scratch-folder';
import { smallDirectory } from './small-directory';

const options = { files: new NodeFiles(), onFinding: () => undefined, onProgress: () => undefined };
const salt = Buffer.alloc(32, 1);
const COMMANDS: readonly Command[] = [
  createLedger('USD', { autoOpen: true, min: -100n }),
  transfer({ id: 'sale', from: 'a', to: 'b', ledger: 'USD', amount: 7n, effectiveTime: 50 }),
  { kind: 'close_period', ledger: 'USD', before: 100, salt },
  { kind: 'seal_period', ledger: 'USD', before: 100, ...new SealTree({ salt, chart: undefined }).seal },
];

test('a seal that lacks a payment is restored and recovered, and is still reported', async () => {
  const dataDir = join(scratchFolder(), 'data');
  await smallDirectory(dataDir, [
    { kind: BatchKind.Version, payload: encodeRulesVersion(RULES_VERSIONS.length) },
    ...COMMANDS.map((command) => ({ payload: encodeValues(RecordType.Ledger, [encodeCommand(command)]) })),
  ]);
  const restoreIt = async (keepsWrongSeals: boolean): Promise<RestoreResult> => {
    const source = await DirectorySource.open(options.files, dataDir, options.onFinding);
    return restore({ ...options, source, dataDir: `${dataDir}2`, nodeName: 'n', expectedBytes: 0, keepsWrongSeals });
  };
  await expect(restoreIt(false)).rejects.toThrow('does not match the closing balances');
  for (const result of [await restoreIt(true), await recover({ ...options, dataDir, confirm: async () => true })])
    expect(newClusterLines(result!, dataDir)).toContainEqual(expect.stringMatching(/^WRONG SEAL: .* USD /));
  expect(await verifyDirectory({ ...options, dataDir })).toMatchObject({ clean: false, damaged: 1 });
});
