import { join } from 'node:path';
import { checkAt, type Pace, type ScrubCheck, type ScrubPass } from '../../log/repair/scrub';
import type { EventLog } from '../../platform/environment';
import { listIfExists, unlinkIfExists } from '../../platform/files';
import type { MerkleTree, TreePages } from '../../proof/merkle-tree';
import { type Attachment, SnapshotError } from '../../raft/snapshot';
import { IDS_DIRECTORY } from '../../row-store/id-store';
import { namesWithoutFile } from '../../row-store/missing-files';
import { PACKED_NAME_BYTES, PackedNames } from '../../row-store/packed-names';
import { IdFileDamageError, newerRunFormatError, parseRunFileName, type RunName } from '../../row-store/run-format';
import { numberOfRun } from '../../row-store/run-list';
import { ListedNames, listOfFiles } from './listed-names';
import { PageFiles, type PageFilesOptions } from './page-files';
import {
  decodeList,
  entryOfTreePage,
  type ListKind,
  pageFile,
  type PageName,
  PAGES_DIRECTORY,
  parsePageFile,
  treePageOf,
} from './page-format';

export interface PageSizes {
  /** The number of blocks of the log tree in a page; a power of two. */
  readonly treeBlocks: number;
  /** The number of names in a list. */
  readonly listNames: number;
}

/** A tree page has 256 KiB for 2^20 entries, and a list has 24 KiB. Nodes with the same sizes have the same pages. */
export const TREE_PAGE_BLOCKS = 8_192;
export const LIST_NAMES = 512;
/** These take about three seconds. An older snapshot or the log may then take the snapshot's place. */
const ATTEMPTS_PER_RESTORE = 6;
const BATCHES_BETWEEN_RETRIES = 256;

export interface SnapshotPagesOptions extends Omit<PageFilesOptions, 'directory'> {
  /** The group's folder. */
  readonly folder: string;
  readonly events: EventLog;
  readonly sizes?: PageSizes | undefined;
}

/** The files that one state refers to. */
export type PagedHistory = Record<ListKind, ListedNames>;

/**
 * Keeps the list of runs and the lower levels of the log tree out of a group's snapshots. Full pages are written in the
 * background, and a snapshot refers only to those that are durable. Consensus never waits for this.
 */
export class SnapshotPages {
  readonly files: PageFiles;
  private history: PagedHistory = { runs: new ListedNames('runs'), trees: new ListedNames('trees') };
  /** The attachments of the snapshot that is being opened. */
  private opening: readonly Attachment[] = [];
  private writing: Promise<void> | undefined;
  private batchesUntilRetry = 0;
  private isStopped = false;
  private readonly sizes: PageSizes;

  constructor(private readonly options: SnapshotPagesOptions) {
    this.sizes = options.sizes ?? { treeBlocks: TREE_PAGE_BLOCKS, listNames: LIST_NAMES };
    this.files = new PageFiles(
      { ...options, directory: join(options.folder, PAGES_DIRECTORY) },
      { needs: (name) => this.needs(name), rebuild: (name) => this.rebuild(name) },
    );
  }

  private get isOffline(): boolean {
    return this.options.repairs === undefined;
  }

  /** The attachments of a snapshot of the current state, which has these runs. */
  attachments(runs: PackedNames): Attachment[] {
    return [...this.withRuns(runs).runs.attachments(), ...this.history.trees.attachments()];
  }

  /**
   * Reads the lists of a snapshot. Offline tools also verify its tree pages, which a node needs only for proofs. Rejects
   * with SnapshotError if a page is missing or damaged, and a few attempts have not repaired it.
   */
  async open(attachments: readonly Attachment[]): Promise<PagedHistory> {
    this.opening = attachments;
    try {
      const history = { runs: emptyNames('runs', attachments), trees: emptyNames('trees', attachments) };
      for (const attachment of attachments) await this.addTo(history, attachment);
      if (this.isOffline) for (const entry of history.trees.names.values()) await this.files.read(treePageOf(entry));
      return history;
    } catch (error) {
      if (!(error instanceof IdFileDamageError)) throw error;
      // The snapshot's own file is intact, so a node must not quarantine it.
      const code = this.isOffline ? 'DAMAGED' : 'MISSING';
      throw new SnapshotError(code, `A page that the snapshot needs cannot be read: ${error.message}`, {
        cause: error,
      });
    } finally {
      this.opening = [];
    }
  }

  /** Call this when the state that was opened has replaced the current one. */
  adopt(history: PagedHistory): void {
    this.history = history;
  }

  /** Starts to write the pages that are full. Call this after each applied batch, once the rules allow pages. */
  afterBatch(tree: MerkleTree, runs: PackedNames): void {
    if (this.writing || this.isOffline || this.batchesUntilRetry-- > 0) return;
    const history = this.withRuns(runs);
    if (!this.hasFullTreePage(tree) && !this.withFullList(history)) return;
    this.writing = this.writeFullPages(tree, history)
      .catch((error: unknown) => {
        this.batchesUntilRetry = BATCHES_BETWEEN_RETRIES;
        const { events, folder } = this.options;
        events.error(
          { err: error, folder },
          'could not write a page; snapshots keep its content until a retry succeeds',
        );
      })
      .finally(() => (this.writing = undefined));
  }

  /** Reads a page of the current tree. Rejects with IdFileDamageError if one attempt does not repair its damage. */
  readTreePage(number: number): Promise<Buffer> {
    return this.files.read(treePageOf(this.history.trees.names.at(number)), 1);
  }

  /** Resolves when no page is being written. */
  async idle(): Promise<void> {
    await this.writing;
  }

  async stop(): Promise<void> {
    this.isStopped = true;
    await this.idle();
  }

  /** Reading all tree pages can take days, so a short pass reads the lists and looks for missing files. */
  scrubPasses(): ScrubPass[] {
    return [(pace) => [() => this.scrubListsAndFindMissing(pace)], (pace) => this.treePageChecks(pace)];
  }

  /**
   * Removes incomplete files, and the lists that neither a snapshot nor the state uses and that the state's own lists cover.
   * Tree pages are never removed, because every later state of the group needs them.
   * @param needed the attachments of the stored snapshots
   */
  async removeOrphans(needed: readonly Attachment[]): Promise<void> {
    const { files, directory } = this.files.options;
    const neededFiles = new Set(needed.map(({ name }) => name));
    for (const file of await this.files.list((other) => !other.endsWith('.tree') && !neededFiles.has(other))) {
      const name = parsePageFile(file);
      const isReplaced = name && name.kind !== 'tree' && name.first + name.count <= this.history[name.kind].listedEnd;
      if (name ? isReplaced && !this.needs(name) : file.endsWith('.new'))
        await unlinkIfExists(files, join(directory, file));
    }
  }

  /**
   * Says which runs the stored snapshots need besides those of the state. If one of their lists cannot be read, that may be
   * any run.
   */
  async runsNeededBy(attachments: readonly Attachment[]): Promise<Pick<ReadonlySet<string>, 'has'>> {
    const needed = new Set(attachments.map(({ name }) => name));
    for (const file of [...needed]) {
      const name = parsePageFile(file);
      if (name?.kind !== 'runs' || this.needs(name)) continue;
      const content = await this.files.inspect(name);
      if (!Buffer.isBuffer(content)) return { has: () => true };
      for (const run of decodeList(file, content)!) needed.add(run.name);
    }
    return needed;
  }

  /** After a snapshot that could not be restored, the id store has other runs than the history. */
  private withRuns(runs: PackedNames): PagedHistory {
    if (this.history.runs.names !== runs) this.history = { ...this.history, runs: new ListedNames('runs', runs) };
    return this.history;
  }

  private async addTo(history: PagedHistory, { name: file, bytes, listedBytes = 0 }: Attachment): Promise<void> {
    const name = parsePageFile(file);
    if (!name) {
      const run = parseRunFileName(file);
      if (!run) throw newerRunFormatError(join(this.options.folder, IDS_DIRECTORY, file));
      return history.runs.names.push(run);
    }
    if (name.kind === 'tree') return history.trees.names.push(entryOfTreePage(name));
    const maxAttempts = this.options.copies?.().length ? ATTEMPTS_PER_RESTORE : 1;
    history[name.kind].names.pushPacked(await this.files.read(name, maxAttempts));
    history[name.kind].addList({ ...name, name: file, bytes, listedBytes });
  }

  private treeBlocksOf(tree: MerkleTree): number {
    return tree.blocksPerPage ?? this.sizes.treeBlocks;
  }

  private hasFullTreePage(tree: MerkleTree): boolean {
    return tree.blocks - tree.pagedBlocks >= this.treeBlocksOf(tree);
  }

  private withFullList({ runs, trees }: PagedHistory): ListedNames | undefined {
    if (runs.unlistedCount >= this.sizes.listNames) return runs;
    return trees.unlistedCount >= this.sizes.listNames ? trees : undefined;
  }

  private async writeFullPages(tree: MerkleTree, history: PagedHistory): Promise<void> {
    while (!this.isStopped && this.history === history) {
      const listed = this.withFullList(history);
      if (listed) {
        const { list, content } = listed.nextList(this.sizes.listNames);
        await this.files.write(list, content);
        listed.addList(list);
      } else if (this.hasFullTreePage(tree)) {
        const count = this.treeBlocksOf(tree);
        const { root, content } = tree.nextPage(count);
        const name: PageName = { kind: 'tree', first: tree.pagedBlocks, count, hash: root.toString('hex') };
        await this.files.write(name, content);
        // Both change in one turn, so that a snapshot has the page's hashes either in its file or as an attachment.
        tree.dropPage(count);
        history.trees.names.push(entryOfTreePage(name));
      } else return;
    }
  }

  private async scrubListsAndFindMissing(pace: Pace): Promise<void> {
    const { runs, trees } = this.history;
    for (const list of [...runs.lists, ...trees.lists]) await this.scrub(list, pace);
    if (trees.names.length === 0) return;
    for (const number of await namesWithoutFile(this.files.options, trees.names, (entry) =>
      pageFile(treePageOf(entry)),
    ))
      await this.scrub(treePageOf(trees.names.at(number)), pace);
  }

  private *treePageChecks(pace: Pace): Generator<ScrubCheck, void, undefined> {
    const { names } = this.history.trees;
    for (const name of names.values().take(names.length).map(treePageOf))
      yield checkAt(name.first, () => this.scrub(name, pace));
  }

  /** A snapshot may have replaced the state since the pass began. */
  private async scrub(name: PageName, pace: Pace): Promise<void> {
    if (this.needs(name)) await this.files.scrub(name, pace);
  }

  private needs(name: PageName): boolean {
    const file = pageFile(name);
    if (this.opening.some((attachment) => attachment.name === file)) return true;
    if (name.kind === 'tree') return numberOfRun(this.history.trees.names, entryOfTreePage(name)) >= 0;
    return this.history[name.kind].contentOf(name) !== undefined;
  }

  /** A list is in memory while the node runs. At a start, the names of the files that it lists can replace it. */
  private async rebuild(name: PageName): Promise<Buffer | undefined> {
    if (name.kind === 'tree') return undefined;
    return this.history[name.kind].contentOf(name) ?? listOfFiles(name, await this.entriesOnDisk(name.kind));
  }

  private async entriesOnDisk(kind: ListKind): Promise<RunName[]> {
    const { files, folder } = this.options;
    if (kind === 'runs')
      return (await listIfExists(files, join(folder, IDS_DIRECTORY))).flatMap((file) => parseRunFileName(file) ?? []);
    const pages = await this.files.list((file) => file.endsWith('.tree'));
    return pages.flatMap((file) => parsePageFile(file) ?? []).map(entryOfTreePage);
  }
}

/** Returns the pages from which the log tree of a snapshot is restored. */
export function treePagesOf({ trees: { names } }: PagedHistory): TreePages | undefined {
  if (names.length === 0) return undefined;
  return { blocksPerPage: names.at(0).count, count: names.length, rootOf: (number) => names.hashAt(number) };
}

/** Reserves the memory for the names in the lists of this kind. */
function emptyNames(kind: ListKind, attachments: readonly Attachment[]): ListedNames {
  const count = attachments.reduce(
    (sum, { name, bytes }) => sum + (name.endsWith(`.${kind}`) ? bytes / PACKED_NAME_BYTES : 1),
    0,
  );
  return new ListedNames(kind, new PackedNames(Math.ceil(count)));
}
