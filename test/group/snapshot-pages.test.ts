import { decodeList, parsePageFile } from '../../src/group/pages/page-format';
import { encodeRulesVersion, NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { BatchKind } from '../../src/log/batch';
import { LEAVES_PER_BLOCK } from '../../src/proof/merkle-tree';
import { MIN_RUN_OPTIONS } from '../row-store/machine-with-runs';
import { accounts, applyAndSettle, transfers } from '../row-store/storage-with-runs';
import type { NextBatch } from '../support/batch-chain';
import type { FaultyFiles } from '../support/faulty-files';
import { until } from '../support/until';
import { formatted, type StorageFlags, StorageKit } from './storage-kit';

const GROUP = '/node/groups/0';
const PAGES = `${GROUP}/pages`;
const SIZES = { treeBlocks: 2, listNames: 3 };
const PAGE_ENTRIES = SIZES.treeBlocks * LEAVES_PER_BLOCK;
const FLAGS: StorageFlags = {
  segmentBytes: 16 * 1024,
  retentionBytes: 0,
  ids: { ...MIN_RUN_OPTIONS, pageSizes: SIZES },
};
const NO_OP: NextBatch = { kind: BatchKind.NoOp, payload: Buffer.alloc(0) };
const noPace = (): Promise<void> => Promise.resolve();

const NEWEST_RULES: NextBatch = {
  kind: BatchKind.Version,
  count: 0,
  payload: encodeRulesVersion(NEWEST_RULES_VERSION),
};
const pagesIn = (files: FaultyFiles, kind = ''): string[] =>
  files.paths().filter((path) => path.startsWith(PAGES) && path.endsWith(kind));
const kindsIn = ({ storage }: StorageKit): string[] =>
  storage.snapshots.newest!.meta.attachments!.map(({ name }) => name.split('.').at(-1)!);
const stateOf = ({ storage: { machine } }: StorageKit): string[] => [machine.hash(), machine.logTreeRoot];

async function addEntries(kit: StorageKit, count: number): Promise<void> {
  await kit.storage.pages.idle();
  kit.append(...Array.from({ length: count }, () => NO_OP));
  await kit.commit();
  await kit.storage.pages.idle();
}

/** Two snapshots, so that the log before them is dropped. */
async function takeSnapshots(kit: StorageKit): Promise<void> {
  for (let i = 0; i < 2; i++) {
    await addEntries(kit, 1);
    await kit.storage.snapshotter.take();
  }
}

/** A group with 7 runs and 4 full pages of the tree. */
async function withHistory(flags = FLAGS, runs = 7): Promise<StorageKit> {
  const kit = await StorageKit.open(await formatted(), flags);
  await applyAndSettle(kit, NEWEST_RULES, accounts(), transfers(1, 64 * runs));
  await addEntries(kit, 4 * PAGE_ENTRIES + 140);
  await takeSnapshots(kit);
  return kit;
}

async function scrub({ storage }: StorageKit): Promise<void> {
  for (const pass of storage.pages.scrubPasses()) for (const check of pass(noPace)) await check();
}

describe('the pages of snapshots', () => {
  test('take over the content of a snapshot without pages, and change neither the state nor the root', async () => {
    const kit = await withHistory({ ...FLAGS, ids: MIN_RUN_OPTIONS });
    const unpaged = await withHistory({ ...FLAGS, ids: MIN_RUN_OPTIONS });
    expect(pagesIn(kit.files)).toEqual([]);
    await kit.close();

    const upgraded = await StorageKit.open(kit.files, FLAGS);
    for (const one of [upgraded, unpaged]) {
      await applyAndSettle(one, NEWEST_RULES);
      await takeSnapshots(one);
    }
    expect(kindsIn(upgraded)).toEqual(['runs', 'runs', 'rows', 'trees', 'tree']);
    expect(kindsIn(unpaged)).toEqual(new Array(7).fill('rows'));
    await upgraded.close();

    // The sizes of existing pages do not depend on the options.
    const restarted = await StorageKit.open(kit.files, { ...FLAGS, ids: MIN_RUN_OPTIONS });
    expect(stateOf(restarted)).toEqual(stateOf(unpaged));
    for (const one of [restarted, unpaged]) {
      await applyAndSettle(one, transfers(1, 64 * 9));
      await addEntries(one, PAGE_ENTRIES);
    }
    expect(stateOf(restarted)).toEqual(stateOf(unpaged));
    expect(pagesIn(kit.files, '.tree')).toHaveLength(5);
    for (const one of [restarted, unpaged]) await one.close();
    expect(kit.files.openFiles).toBe(0);
  });

  test('a start opens only the lists and the newest runs, and any other run on its first use', async () => {
    const kit = await withHistory(FLAGS, 300);
    const [firstList] = kit.storage.snapshots.newest!.meta.attachments!;
    const firstRuns = decodeList(firstList!.name, Buffer.from(kit.files.inode(`${PAGES}/${firstList!.name}`).bytes))!;
    expect(firstList!.listedBytes).toBe(firstRuns.reduce((sum, { bytes }) => sum + bytes, 0));
    await kit.close();
    const open = jest.spyOn(kit.files, 'open');
    const opened = (kind: string) =>
      new Set(open.mock.calls.map(([path]) => path).filter((path) => path.endsWith(kind)));
    const restarted = await StorageKit.open(kit.files, FLAGS);
    expect(opened('.tree').size).toBe(0);
    expect(opened('.rows').size).toBeLessThan(40);
    const count = restarted.storage.machine.transfers.count;
    await applyAndSettle(restarted, transfers(1, 64 * 300));
    expect(restarted.storage.machine.transfers.count).toBe(count);
    expect(opened('.rows').size).toBe(300);
    await restarted.close();
    expect(kit.files.openFiles).toBe(0);
  });

  test.each(['.runs', '.trees'])('a list %s is written again without a peer, running or at a start', async (kind) => {
    const kit = await withHistory();
    const [path] = pagesIn(kit.files, kind) as [string];
    const intact = Buffer.from(kit.files.inode(path).bytes);
    const state = stateOf(kit);
    kit.files.inode(path).rot(50, 1);
    await scrub(kit);
    await until('the repair', () => kit.storage.repairs.found === 1 && kit.storage.repairs.list().length === 0);
    expect(kit.files.inode(path).bytes).toEqual(intact);
    await kit.close();
    for (const damage of [async () => kit.files.inode(path).truncate(0), () => kit.files.unlink(path)]) {
      await damage();
      const restarted = await StorageKit.open(kit.files, FLAGS);
      expect(stateOf(restarted)).toEqual(state);
      expect(kit.files.afterPowerLoss('nothing').inode(path).bytes).toEqual(intact);
      await restarted.close();
    }
  });

  test('a list that nothing can replace stops the start, and nothing is deleted', async () => {
    const kit = await withHistory();
    await kit.close();
    kit.files.inode(pagesIn(kit.files, '.runs')[0]!).truncate(0);
    const [list] = pagesIn(kit.files, '.runs');
    const { first } = parsePageFile(list!.slice(PAGES.length + 1))!;
    await kit.files.unlink(kit.files.paths().find((path) => new RegExp(`/ids/${first}-.*\\.rows$`).test(path))!);
    const kept = () => kit.files.paths().filter((path) => /\/(ids|pages|snapshots)\//.test(path));
    const before = kept();
    await expect(StorageKit.open(kit.files, FLAGS)).rejects.toThrow(`${list} is damaged`);
    expect(kept()).toEqual(before);
  });

  test('a lost page of the tree does not stop the node, and stays reported until a copy arrives', async () => {
    const kit = await withHistory();
    await kit.close();
    const path = pagesIn(kit.files, '.tree').find((one) => one.startsWith(`${PAGES}/0-`))!;
    const [name, intact] = [path.slice(PAGES.length + 1), Buffer.from(kit.files.inode(path).bytes)];
    await kit.files.unlink(path);
    const restarted = await StorageKit.open(kit.files, FLAGS);
    const { pages, repairs, attachments } = restarted.storage;
    await scrub(restarted);
    await expect(pages.readTreePage(0)).rejects.toThrow('the file is missing');
    await expect(attachments.check(name)).rejects.toMatchObject({ code: 'DAMAGED' });
    expect(repairs.list()).toEqual([{ file: path, problem: expect.stringContaining('no good copy') as string }]);

    const receive = async (content: Buffer): Promise<void> => {
      expect(await attachments.beginReceive({ name, bytes: content.length })).toBe(0);
      await expect(attachments.write(1, content.subarray(1))).rejects.toMatchObject({ code: 'GAP' });
      await attachments.write(await attachments.write(0, content.subarray(0, 9)), content.subarray(9));
      await attachments.finishReceive(name);
    };
    await expect(receive(Buffer.from(intact).reverse())).rejects.toMatchObject({ code: 'DAMAGED' });
    expect(await attachments.has(name)).toBe(false);
    await receive(intact);
    expect(await repairs.wait(path)).toBe(true);
    expect(await pages.readTreePage(0)).toEqual(intact);
    expect(await attachments.beginReceive({ name, bytes: intact.length })).toBe(intact.length);
    await restarted.close();
  });

  test('a node that has its whole log computes a lost page of the tree again once its snapshots are gone', async () => {
    const flags = { ids: FLAGS.ids };
    const kit = await withHistory(flags);
    await kit.close();
    const [path] = pagesIn(kit.files, '.tree') as [string];
    const intact = Buffer.from(kit.files.inode(path).bytes);
    kit.files.inode(path).rot(3, 1);
    await kit.files.removeFolder(`${GROUP}/snapshots`);
    const restarted = await StorageKit.open(kit.files, flags);
    await addEntries(restarted, 1);
    expect(kit.files.inode(path).bytes).toEqual(intact);
    await restarted.close();
  });

  test('a snapshot is refused with the pages of another tree', async () => {
    const kit = await withHistory();
    const { machine } = kit.storage;
    const chunks = [...machine.snapshot()].map((chunk) => Buffer.from(chunk));
    const restore = (attachments: ReturnType<typeof machine.attachments>) =>
      machine.restore(ReadableStream.from(chunks), { nextOffset: machine.nextOffset, attachments });
    const attachments = machine.attachments();
    const last = attachments.at(-1)!;
    const other = { ...last, name: last.name.replace(/-[0-9a-f]{64}/, `-${'0'.repeat(64)}`) };
    await expect(restore(attachments.with(-1, other))).rejects.toThrow('not the pages of its log tree');
    await expect(restore(attachments.slice(0, -2))).rejects.toThrow('not the pages of its log tree');
    await kit.close();
  });

  test('a page that cannot be written stays in the snapshots, and is written later', async () => {
    const kit = await StorageKit.open(await formatted(), FLAGS);
    await applyAndSettle(kit, NEWEST_RULES);
    jest.spyOn(kit.storage.pages.files, 'write').mockRejectedValueOnce(new Error('The disk is full.'));
    await addEntries(kit, PAGE_ENTRIES);
    await takeSnapshots(kit);
    expect(kit.storage.machine.attachments()).toEqual([]);
    await addEntries(kit, PAGE_ENTRIES);
    await takeSnapshots(kit);
    expect(kindsIn(kit)).toEqual(['tree', 'tree']);
    await kit.close();
  });

  test('a start removes only incomplete files and lists that others have replaced', async () => {
    const kit = await withHistory();
    await kit.close();
    const before = pagesIn(kit.files);
    const hash = 'a'.repeat(64);
    const [removed, kept] = [
      [`0-128-${hash}.runs`, `0-2-${hash}.tree.new`],
      [`384-640-${hash}.runs`, `0-1-${hash}.tree`, 'notes.txt'],
    ];
    for (const file of [...removed, ...kept]) await (await kit.files.open(`${PAGES}/${file}`, 'create')).close();
    const restarted = await StorageKit.open(kit.files, FLAGS);
    expect(pagesIn(kit.files).sort()).toEqual([...before, ...kept.map((file) => `${PAGES}/${file}`)].sort());
    // A list that cannot be read may name any run.
    const needed = await restarted.storage.pages.runsNeededBy([{ name: kept[0]!, bytes: 48, listedBytes: 1 }]);
    expect(needed.has('any run')).toBe(true);
    await restarted.close();
  });
});
