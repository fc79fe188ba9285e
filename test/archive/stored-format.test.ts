/** The archives in format-1/ were written by a real node, and must stay readable. Never regenerate them. */
import { join } from 'node:path';
import { Archive } from '../../src/archive/archive';
import { ArchiveKeys } from '../../src/archive/archive-keys';
import { chooseCluster, planRestore, RestoreSource } from '../../src/archive/restore-source';
import { FolderStore } from '../../src/archive/store/folder-store';
import { verifyArchive } from '../../src/archive/verify-archive';
import { Keyring } from '../../src/discovery/keyring';
import { decodeOutcomeRow } from '../../src/ledger/records/outcome-row';

const KEY = Buffer.from(Array.from({ length: 32 }, (_, i) => i)).toString('base64');

test.each([
  ['plain', undefined],
  ['encrypted', new ArchiveKeys(Keyring.parse(KEY))],
])('the %s archive of format 1 is intact, and has its transfer of 1.50', async (name, keyring) => {
  const archive = new Archive(new FolderStore(join(__dirname, 'format-1', name)), `${name}/`, keyring);
  const clusterId = await chooseCluster(archive, undefined);
  const damage: string[] = [];
  const groups = await verifyArchive(archive, clusterId, {
    onDamage: (what) => damage.push(what),
    onProgress: () => undefined,
  });
  expect({ damage, groups }).toMatchObject({ damage: [], groups: [{ lastIndex: 6, nextOffset: 3, snapshots: 1 }] });
  const amounts: bigint[] = [];
  for await (const { outcomes } of new RestoreSource(await planRestore(archive, clusterId, undefined)).entries()) {
    amounts.push(decodeOutcomeRow(outcomes, 0).amountMoved);
  }
  expect(amounts).toEqual([150n]);
});

test('an encrypted archive is not reported as damaged if only its key is lacking', async () => {
  const archive = new Archive(new FolderStore(join(__dirname, 'format-1', 'encrypted')), 'encrypted/', undefined);
  const observer = { onDamage: () => undefined, onProgress: () => undefined };
  const verifying = verifyArchive(archive, await chooseCluster(archive, undefined), observer);
  await expect(verifying).rejects.toThrow('give its key with --archive-key-file');
});
