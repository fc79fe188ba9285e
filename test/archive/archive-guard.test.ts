import { cpSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Archive } from '../../src/archive/archive';
import { ArchiveGuard, type ArchiveGuardOptions, type PeerAnswers } from '../../src/archive/archive-guard';
import { ArchivedHistory } from '../../src/archive/archived-history';
import { ArchivedLog } from '../../src/archive/archived-log';
import { KNOWN_ARCHIVES_FILE, KnownArchives } from '../../src/archive/known-archives';
import { FolderStore } from '../../src/archive/store/folder-store';
import { INITIAL_BOUNDARY } from '../../src/log/continuity';
import { newCopyId } from '../../src/offline/new-directory';
import { NodeFiles } from '../../src/platform/node-files';

const OLD_ARCHIVE = join(__dirname, 'format-1', 'plain');
const [CLUSTER = ''] = readdirSync(OLD_ARCHIVE);
const NOT_THE_ARCHIVE = "is not this cluster's archive";

let folder: string;
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'ledger-guard-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

function subfolder(name: string): string {
  mkdirSync(join(folder, name), { recursive: true });
  return join(folder, name);
}

const archiveAt = (name: string) => new Archive(new FolderStore(subfolder(name)), `${name}/`, undefined);
const memoryOf = (node: string) => new KnownArchives(new NodeFiles(), subfolder(node));
const unmount = () => renameSync(subfolder('mount'), subfolder('share'));
const mount = () => renameSync(subfolder('share'), subfolder('mount'));
const ORIGINAL = {
  step: async () => undefined,
  isOriginal: true,
  request: undefined,
  writer: { clusterName: '', machine: 'original', directory: 'data' },
};
const peers =
  (answers: Partial<PeerAnswers> = {}) =>
  async () => ({ ids: [], isMajority: true, ...answers });

/** Starts or restarts a node's guard. */
async function start(node: string, options: Partial<ArchiveGuardOptions> = {}): Promise<ArchiveGuard> {
  const guard = guardOf(node, options);
  await guard.check();
  return guard;
}

function guardOf(node: string, options: Partial<ArchiveGuardOptions>): ArchiveGuard {
  return new ArchiveGuard({
    archive: archiveAt('mount'),
    clusterId: CLUSTER,
    copyCheck: ORIGINAL,
    knownArchives: memoryOf(node),
    askPeers: peers(),
    leadsFirstGroup: () => true,
    intervalMs: 30_000,
    ...options,
  });
}

test('a node refuses an empty mount point, even after it has used another URL', async () => {
  await start('a');
  unmount();
  expect((await start('a', { archive: archiveAt('other') })).isAdmitted).toBe(true);
  await expect(start('a')).rejects.toThrow(NOT_THE_ARCHIVE);
  mount();
  expect((await start('a')).isAdmitted).toBe(true);
});

test('a node refuses another archive of the same cluster, but follows its own to a new URL', async () => {
  await start('a');
  unmount();
  await start('clone');
  await expect(start('a')).rejects.toThrow(NOT_THE_ARCHIVE);
  await start('a', { archive: archiveAt('share') });
  expect((await memoryOf('a').at('share/')).id).toBe((await memoryOf('a').at('mount/')).id);
});

test("a copy writes nothing to the original's archive, but can have its own", async () => {
  cpSync(OLD_ARCHIVE, subfolder('mount'), { recursive: true });
  const files = () => readdirSync(subfolder('mount'), { recursive: true });
  const [before, clusterId] = [files(), newCopyId()];
  expect(await start('copy', { clusterId })).toMatchObject({ isReadOnly: true, isAdmitted: false });
  expect(files()).toEqual(before);
  expect((await start('copy', { clusterId, archive: archiveAt('other') })).isAdmitted).toBe(true);
  cpSync(OLD_ARCHIVE, subfolder('other'), { recursive: true });
  await expect(start('copy', { clusterId, archive: archiveAt('other') })).rejects.toThrow('restored with --copy');
});

test('only a leader that has heard from a majority begins an archive', async () => {
  await start('a', { leadsFirstGroup: () => false });
  await start('a', { askPeers: peers({ isMajority: false }) });
  expect(readdirSync(subfolder('mount'))).toEqual([]);
});

test("any node gives an older release's archive an id, but no possible copy writes anything", async () => {
  cpSync(OLD_ARCHIVE, subfolder('mount'), { recursive: true });
  const files = () => readdirSync(subfolder('mount'), { recursive: true });
  const before = files();
  const watching = { ...ORIGINAL, isOriginal: false };
  expect(await start('clone', { copyCheck: watching })).toMatchObject({ isAdmitted: false, isWatching: true });
  const copyCheck = { ...watching, request: { message: 'It may be a copy.', advice: 'Confirm it.' } };
  await expect(start('clone', { copyCheck })).rejects.toThrow('It may be a copy. Confirm it.');
  expect(files()).toEqual(before);
  expect((await start('a', { leadsFirstGroup: () => false })).isAdmitted).toBe(true);
});

test("the activity has the last writer's interval, and an unmounted archive does not pass for an unused one", async () => {
  expect(await guardOf('a', {}).activity()).toBeUndefined();
  cpSync(OLD_ARCHIVE, subfolder('mount'), { recursive: true });
  await start('a');
  const head = await new ArchivedLog(archiveAt('mount'), CLUSTER, 0).heads.newest();
  expect(await guardOf('a', { intervalMs: 1_000 }).activity()).toEqual({ head, intervalMs: 30_000 });
  unmount();
  await expect(guardOf('a', {}).activity()).rejects.toThrow(NOT_THE_ARCHIVE);
});

test('entries in an unmounted archive are unavailable rather than dropped', async () => {
  cpSync(OLD_ARCHIVE, subfolder('mount'), { recursive: true });
  const guard = await start('a');
  unmount();
  const log = new ArchivedLog(archiveAt('mount'), CLUSTER, 0);
  const history = new ArchivedHistory(
    log,
    () => ({ ...INITIAL_BOUNDARY, index: 5 }),
    undefined,
    () => guard.assertPresent(),
  );
  await expect(history.batches(1, 1)).rejects.toThrow(NOT_THE_ARCHIVE);
  mount();
  expect(await history.batches(1, 1)).toHaveLength(1);
});

test('a node that cannot read which archive it expects does not begin one', async () => {
  writeFileSync(join(subfolder('a'), KNOWN_ARCHIVES_FILE), '[{');
  await expect(start('a')).rejects.toThrow(`${KNOWN_ARCHIVES_FILE} is damaged`);
});
