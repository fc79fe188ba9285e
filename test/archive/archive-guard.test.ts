import { cpSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Archive } from '../../src/archive/archive';
import { ArchiveGuard, type ArchiveGuardOptions } from '../../src/archive/archive-guard';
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

/** Starts or restarts a node's guard. */
async function start(node: string, options: Partial<ArchiveGuardOptions> = {}): Promise<ArchiveGuard> {
  const guard = new ArchiveGuard({
    archive: archiveAt('mount'),
    clusterId: CLUSTER,
    clusterName: '',
    renamedTo: undefined,
    mayTakeOver: true,
    machine: async () => 'original',
    knownArchives: memoryOf(node),
    askPeers: async () => ({ ids: [], isMajority: true, hasWriterOf: () => true }),
    leadsFirstGroup: () => true,
    intervalMs: 30_000,
    now: () => 0,
    ...options,
  });
  await guard.check();
  return guard;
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
  await start('a', { askPeers: async () => ({ ids: [], isMajority: false, hasWriterOf: () => false }) });
  expect(readdirSync(subfolder('mount'))).toEqual([]);
});

test("any node gives an older release's archive an id, but only under the archived name", async () => {
  cpSync(OLD_ARCHIVE, subfolder('mount'), { recursive: true });
  const { clusterName } = (await new ArchivedLog(archiveAt('mount'), CLUSTER, 0).extent())!;
  await expect(start('clone', { clusterName: 'staging' })).rejects.toThrow('If this is a clone');
  expect((await start('a', { clusterName, leadsFirstGroup: () => false })).isAdmitted).toBe(true);
});

test.each([
  ['live', 'staging', 'original', undefined, false],
  ['live', '', 'clone', undefined, false],
  ['', 'staging', 'clone', undefined, false],
  ['live', 'staging', 'clone', 'live', false],
  ['live', 'live', 'replacement', undefined, true],
  ['live', '', 'original', undefined, true],
  ['', 'books', 'original', undefined, true],
  ['live', '', 'replacement', 'books', true],
  ['', 'books', 'replacement', 'books', true],
])(
  '"%s" may write as "%s" on the %s machine with --archive-renamed-to %s: %s',
  async (oldName, clusterName, machine, renamedTo, isAllowed) => {
    await start('a', { clusterName: oldName });
    const restart = start('a', { clusterName, renamedTo, machine: async () => machine });
    if (isAllowed) expect((await restart).isAdmitted).toBe(true);
    else await expect(restart).rejects.toThrow('If this is a clone');
  },
);

describe('a node with the same cluster name on another machine', () => {
  let now: number;
  let moved: Partial<ArchiveGuardOptions>;
  const heads = () => new ArchivedLog(archiveAt('mount'), CLUSTER, 0).heads;
  async function writeHead(): Promise<void> {
    const head = (await heads().newest())!;
    await heads().write({ ...head, completeUntil: head.completeUntil + 1 });
  }
  async function isAdmittedAfter(guard: ArchiveGuard, ms: number): Promise<boolean> {
    now += ms;
    await guard.check();
    return guard.isAdmitted;
  }
  beforeEach(async () => {
    cpSync(OLD_ARCHIVE, subfolder('mount'), { recursive: true });
    const { clusterName } = (await heads().newest())!;
    await start('a', { clusterName });
    const askPeers = async () => ({ ids: [], isMajority: true, hasWriterOf: () => false });
    [now, moved] = [0, { clusterName, askPeers, machine: async () => 'other', intervalMs: 1_000, now: () => now }];
  });

  test("takes over after two of the original's intervals without a write, despite one late head", async () => {
    const guard = await start('a', moved);
    await writeHead();
    for (const ms of [1_000, 59_000]) expect(await isAdmittedAfter(guard, ms)).toBe(false);
    expect(await isAdmittedAfter(guard, 1_000)).toBe(true);
    expect((await start('a', moved)).isAdmitted).toBe(true);
  });

  test('with --archive-takeover off, is refused until it reaches a member that writes', async () => {
    const pinned = { clusterName: moved.clusterName, mayTakeOver: false };
    expect((await start('a', { ...pinned, askPeers: moved.askPeers })).isAdmitted).toBe(true);
    await expect(start('a', { ...moved, ...pinned })).rejects.toThrow('--archive-takeover auto');
    expect((await start('a', { ...pinned, machine: moved.machine })).isAdmitted).toBe(true);
  });

  test('is refused once it has seen the original write, until it reaches a member that writes', async () => {
    const guard = await start('a', moved);
    await writeHead();
    expect(await isAdmittedAfter(guard, 30_000)).toBe(false);
    await writeHead();
    for (const ms of [30_000, 900_000]) await expect(isAdmittedAfter(guard, ms)).rejects.toThrow('If this is a clone');
    await expect(start('a', moved)).rejects.toThrow('If this is a clone');
    expect((await start('a', { clusterName: moved.clusterName, machine: moved.machine })).isAdmitted).toBe(true);
  });
});

test('entries in an unmounted archive are unavailable rather than dropped', async () => {
  cpSync(OLD_ARCHIVE, subfolder('mount'), { recursive: true });
  const guard = await start('a', { renamedTo: 'books' });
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
