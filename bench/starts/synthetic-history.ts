/** Gives a stopped node the runs and the log tree of a long history, without the years that it would take. */
import { link } from 'node:fs/promises';
import { join } from 'node:path';
import { packTransfers } from '../../src/client';
import { LogTree, LogTreeReader } from '../../src/group/integrity/log-tree';
import { LedgerMachine } from '../../src/group/ledger-machine';
import { ListedNames } from '../../src/group/pages/listed-names';
import { entryOfTreePage, type PageName } from '../../src/group/pages/page-format';
import { LIST_NAMES, SnapshotPages, TREE_PAGE_BLOCKS, treePagesOf } from '../../src/group/pages/snapshot-pages';
import { CHAIN_ROWS } from '../../src/ledger/tables/row-chain';
import { BatchKind, readHeader, sealBatch } from '../../src/log/batch';
import { encodeRows } from '../../src/log/chunk';
import { boundaryAfter } from '../../src/log/continuity';
import type { LogBoundary } from '../../src/log/log-store';
import { NodeFiles } from '../../src/platform/node-files';
import { HASH_BYTES, LEAVES_PER_BLOCK, MerkleTree } from '../../src/proof/merkle-tree';
import { type Attachment, SnapshotStore } from '../../src/raft/snapshot';
import { IDS_DIRECTORY, IdStore } from '../../src/row-store/id-store';
import type { RunFolder } from '../../src/row-store/run-writer';

const RUNS_PER_BATCH = 100;
/** Some file systems allow no more names for one file than about this. */
export const MAX_LINKS = 30_000;

export interface Payment {
  readonly debitHandle: bigint;
  readonly creditHandle: bigint;
  readonly amountMinor: bigint;
}

export interface HistorySize {
  readonly runs: number;
  readonly entries: number;
}

const fail = (error: unknown): never => {
  throw new Error('The synthetic history could not be written.', { cause: error });
};
const EVENTS = { debug: () => undefined, info: () => undefined, warn: fail, error: fail };

/** The benchmark's files need not survive a power failure, and syncs would take most of its time. */
export class UnsyncedFiles extends NodeFiles {
  override async open(...args: Parameters<NodeFiles['open']>): ReturnType<NodeFiles['open']> {
    const skip = (): Promise<void> => Promise.resolve();
    return Object.assign(await super.open(...args), { sync: skip, datasync: skip });
  }

  override syncDirectory(): Promise<void> {
    return Promise.resolve();
  }
}

export function pagesOf(folder: string): SnapshotPages {
  return new SnapshotPages({ files: new UnsyncedFiles(), folder, events: EVENTS });
}

/**
 * Continues the newest snapshot in a group's folder. The runs are real and indexed, but have only 64 rows each. The log
 * tree is valid, but all its pages have the same hashes.
 * @param seed the node's seed for hashing ids
 * @returns the length of the new snapshot
 */
export async function extendHistory(
  folder: string,
  { clusterId, seed, payment }: { readonly clusterId: string; readonly seed: number; readonly payment: Payment },
  size: HistorySize,
): Promise<number> {
  const files = new UnsyncedFiles();
  const store = await SnapshotStore.open({ directory: join(folder, 'snapshots'), files, clusterId, group: 0 });
  const reader = await store.read(store.newest!.meta.index);
  const runFolder: RunFolder = { files, directory: join(folder, IDS_DIRECTORY), seed };
  const ids = await IdStore.open({ ...runFolder, events: EVENTS, runRows: CHAIN_ROWS, keptRows: 0 });
  const machine = new LedgerMachine({ write: () => undefined, sync: () => Promise.resolve() }, seed, undefined, ids);
  try {
    await machine.restore(reader.chunks(), reader.meta);
    const end = await pay(machine, ids, reader.meta, payment, size.runs);
    const pages = pagesOf(folder);
    const runs = await writeLists(pages, new ListedNames('runs', ids.spillStore.runs.packed));
    const { tree, attachments } = await writeTree(pages, size.entries);
    const withoutTree = new LogTreeReader();
    const chunks = [
      ...tree.capture(),
      ...Iterator.from(machine.snapshot()).map((chunk) => Buffer.from(withoutTree.take(chunk))),
    ];
    const meta = { ...reader.meta, ...end, index: size.entries, attachments: [...runs, ...attachments] };
    return (await store.write(meta, chunks)).bytes;
  } finally {
    await reader.close();
    await machine.close();
  }
}

async function pay(
  machine: LedgerMachine,
  ids: IdStore,
  start: LogBoundary,
  payment: Payment,
  runs: number,
): Promise<LogBoundary> {
  let end = start;
  while (ids.spillStore.runs.length < runs) {
    const count = CHAIN_ROWS * Math.min(RUNS_PER_BATCH, runs - ids.spillStore.runs.length);
    const rows = packTransfers(Array.from({ length: count }, () => ({ ...payment, id: crypto.randomUUID() })));
    const { index, term, nextOffset: baseOffset, time, hash: previousHash } = end;
    const position = { index: index + 1, term, baseOffset, time: time + 1, commitIndex: index, previousHash };
    const batch = sealBatch({ ...position, kind: BatchKind.Records, count, group: 0 }, [encodeRows(rows)]);
    await machine.prepare(batch, readHeader(batch));
    machine.apply(batch, readHeader(batch));
    await ids.idle();
    end = boundaryAfter(readHeader(batch));
  }
  return end;
}

/** Writes the full lists, and returns what the header of a snapshot has. */
export async function writeLists({ files }: SnapshotPages, listed: ListedNames): Promise<Attachment[]> {
  while (listed.unlistedCount >= LIST_NAMES) {
    const { list, content } = listed.nextList(LIST_NAMES);
    await files.write(list, content);
    listed.addList(list);
  }
  return listed.attachments();
}

async function writeTree(pages: SnapshotPages, entries: number): Promise<{ tree: LogTree; attachments: Attachment[] }> {
  const count = TREE_PAGE_BLOCKS;
  const content = Buffer.alloc(count * HASH_BYTES, 1);
  const hash = MerkleTree.rootOfPage(content).toString('hex');
  const nameOf = (page: number): PageName => ({ kind: 'tree', first: page * count, count, hash });
  const trees = new ListedNames('trees');
  for (let page = 0; (page + 1) * count * LEAVES_PER_BLOCK <= entries; page++) {
    if (page % MAX_LINKS === 0) await pages.files.write(nameOf(page), content);
    else await link(pages.files.pathOf(nameOf(page - 1)), pages.files.pathOf(nameOf(page)));
    trees.names.push(entryOfTreePage(nameOf(page)));
  }
  const dropped = treePagesOf({ runs: new ListedNames('runs'), trees });
  const rest = Buffer.alloc(MerkleTree.capturedHashCount(entries, dropped) * HASH_BYTES, 1);
  return {
    tree: new LogTree(MerkleTree.restore(entries, [rest], dropped)),
    attachments: await writeLists(pages, trees),
  };
}
