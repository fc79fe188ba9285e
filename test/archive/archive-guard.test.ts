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
const at =
  (machine: string, directory = 'data') =>
  async () => ({ machine, directory });
const peers =
  (answers: Partial<PeerAnswers> = {}) =>
  async () => ({ ids: [], isMajority: true, isAlone: false, hasWriterOf: () => false, ...answers });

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
    clusterName: '',
    renamedTo: undefined,
    takeover: 'auto',
    location: at('original'),
    knownArchives: memoryOf(node),
    askPeers: peers({ hasWriterOf: () => true }),
    leadsFirstGroup: () => true,
    intervalMs: 30_000,
    now: () => 0,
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
    const restart = start('a', { clusterName, renamedTo, location: at(machine) });
    if (isAllowed) expect((await restart).isAdmitted).toBe(true);
    else await expect(restart).rejects.toThrow('If this is a clone');
  },
);

let now: number;
let moved: Partial<ArchiveGuardOptions>;
const heads = () => new ArchivedLog(archiveAt('mount'), CLUSTER, 0).heads;

async function writeHead(): Promise<void> {
  const head = (await heads().newest())!;
  await heads().write({ ...head, completeUntil: head.completeUntil + 1 });
}

async function startOriginal(): Promise<void> {
  cpSync(OLD_ARCHIVE, subfolder('mount'), { recursive: true });
  const { clusterName } = (await heads().newest())!;
  await start('a', { clusterName });
  [now, moved] = [0, { clusterName, askPeers: peers(), location: at('other'), intervalMs: 1_000, now: () => now }];
}

/** Resolves to whether the node may write, or to the code that it asks for. */
function resultAfter(guard: ArchiveGuard, ms: number): Promise<boolean | string> {
  now += ms;
  return guard.check().then(
    () => guard.isAdmitted,
    ({ message }: Error) => /--archive-takeover (\w+)/.exec(message)?.[1] ?? message,
  );
}

/** Starts the moved node, and lets two of the original's intervals pass without a write. */
async function resultOfMove(options: Partial<ArchiveGuardOptions> = {}, node = 'a'): Promise<boolean | string> {
  const guard = guardOf(node, { ...moved, ...options });
  await resultAfter(guard, 0);
  return resultAfter(guard, 60_000);
}

const A_CODE = expect.stringMatching(/^[a-z]{10}$/);
const alone = { askPeers: peers({ isAlone: true }) };

describe('a cluster with the same name on other machines', () => {
  beforeEach(startOriginal);

  test('writes only after a confirmation, which no later clone can use', async () => {
    const files = readdirSync(subfolder('mount'), { recursive: true });
    const takeover = String(await resultOfMove());
    expect([takeover, await resultOfMove({ takeover: 'abcdefghij' })]).toEqual([A_CODE, takeover]);
    expect(readdirSync(subfolder('mount'), { recursive: true })).toEqual(files);
    expect(await resultOfMove({ takeover, location: at('container after the restart') })).toBe(true);
    expect(await resultOfMove({ takeover, location: at('clone') })).toEqual(A_CODE);
  });

  test('gives its members time to start before it asks', async () => {
    expect(await resultAfter(guardOf('a', moved), 0)).toBe(false);
  });

  test('needs a new confirmation if the original still writes', async () => {
    const takeover = String(await resultOfMove());
    const guard = guardOf('a', { ...moved, takeover });
    for (let i = 0; i < 2; i++) await resultAfter(guard, 30_000).then(writeHead);
    const next = await resultAfter(guard, 30_000);
    expect([next, next === takeover, await resultOfMove({ takeover })]).toEqual([A_CODE, false, next]);
    expect(await resultOfMove({ takeover: String(next) })).toBe(true);
  });

  test('is recognized under another URL, and without its record of the archive', async () => {
    const archive = new Archive(new FolderStore(subfolder('mount')), 'other/', undefined);
    expect([await resultOfMove({ archive }), await resultOfMove({}, 'empty')]).toEqual([A_CODE, A_CODE]);
    expect(await resultOfMove({ archive, location: at('original') })).toBe(true);
  });

  test('needs nothing if its nodes move one at a time, even while the archive is away', async () => {
    const { id } = await memoryOf('a').at('mount/');
    unmount();
    const guard = guardOf('a', { ...moved, askPeers: peers({ hasWriterOf: () => true }) });
    expect([await resultAfter(guard, 0), guard.archiveId]).toEqual([expect.stringContaining(NOT_THE_ARCHIVE), id]);
    mount();
    expect((await start('a', moved)).isAdmitted).toBe(true);
  });

  test('does not vouch for itself', async () => {
    const guard = guardOf('a', moved);
    expect([await resultAfter(guard, 0), guard.archiveId]).toEqual([false, undefined]);
  });
});

describe('a single node', () => {
  beforeEach(startOriginal);

  test("continues in a new container after two of the original's intervals, despite one late head", async () => {
    const guard = await start('a', { ...moved, ...alone });
    await writeHead();
    for (const ms of [1_000, 59_000]) expect(await resultAfter(guard, ms)).toBe(false);
    expect(await resultAfter(guard, 1_000)).toBe(true);
    expect((await start('a', moved)).isAdmitted).toBe(true);
  });

  test.each([{ location: at('other', 'copy') }, { location: at('original', 'copy') }, { takeover: 'off' }])(
    'asks at once in a copied directory, or if it is told to: %#',
    async (options) => {
      expect(await resultAfter(guardOf('a', { ...moved, ...alone, ...options }), 0)).toEqual(A_CODE);
      expect(await resultOfMove({ ...alone, ...options })).toEqual(A_CODE);
    },
  );

  test('asks once it has seen the original write', async () => {
    const guard = guardOf('a', { ...moved, ...alone });
    for (let i = 0; i < 2; i++) await resultAfter(guard, 30_000).then(writeHead);
    await expect(guard.check()).rejects.toThrow('is used by nodes that this node cannot reach');
    expect(await resultOfMove(alone)).toEqual(A_CODE);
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
