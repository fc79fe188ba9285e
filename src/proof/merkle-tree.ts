/**
 * The Merkle tree over the entries of a group's log, as in RFC 6962 (2.1). Leaf n - 1 is entry n, and the tree only
 * grows. Leaves are grouped into blocks of 128. The tree stores the leaves of the last block, the root of each complete
 * block, and the roots of all complete subtrees above the blocks. This takes half a byte per entry. If a proof needs
 * the leaves of an earlier block, those leaves are calculated again from the log.
 *
 * The owner of a tree can store the roots of older blocks elsewhere, in pages of equal size. The tree then keeps only the
 * root of each page and what lies above it, and a proof needs the page of its leaf back.
 */
import { hash as digest } from 'node:crypto';
import { BatchKind, type BatchHeader } from '../log/batch';
import { setRecent } from '../platform/values';

export const LEAVES_PER_BLOCK = 128;

export const HASH_BYTES = 32;

/**
 * As in RFC 6962 (2.1), a prefix byte distinguishes leaf hashes from inner node hashes, so that neither can be passed
 * off as the other.
 */
const LEAF_PREFIX = Buffer.of(0);
const NODE_PREFIX = Buffer.of(1);

/** The root of an empty tree is the hash of the empty string. */
const EMPTY_ROOT: Buffer = sha256(Buffer.alloc(0));

const EMPTY_OUTCOMES_HASH = sha256(Buffer.alloc(0));

export function sha256(bytes: Buffer): Buffer {
  // A one-shot call takes half as long as a hash object and creates less garbage.
  return digest('sha256', bytes, 'buffer');
}

/**
 * The leaf of a log entry.
 * @param batchHash the SHA-256 in the batch's header, which covers index, term, offsets, time, payload and the previous
 *   batch
 * @param outcomesHash SHA-256 of the concatenated outcome rows of the entry's records, if there are any
 */
export function leafHash(batchHash: Buffer, outcomesHash: Buffer): Buffer {
  return sha256(Buffer.concat([LEAF_PREFIX, batchHash, outcomesHash]));
}

export function nodeHash(left: Buffer, right: Buffer): Buffer {
  return sha256(Buffer.concat([NODE_PREFIX, left, right]));
}

/**
 * The leaf of a log entry, from its header and outcomes.
 * @param outcomes 64 bytes per record; ignored if the entry has no records
 */
export function leafOf(header: Pick<BatchHeader, 'kind' | 'count' | 'hash'>, outcomes: Buffer): Buffer {
  return leafHash(header.hash, hasOutcomesInLeaf(header) ? sha256(outcomes) : EMPTY_OUTCOMES_HASH);
}

export function hasOutcomesInLeaf({ kind, count }: Pick<BatchHeader, 'kind' | 'count'>): boolean {
  return kind === BatchKind.Records && count > 0;
}

/**
 * Returns where RFC 6962 splits a tree of `size` leaves: at the largest power of two below `size`. `size` must be at
 * least 2.
 */
function splitPoint(size: number): number {
  let split = 1;
  while (split * 2 < size) split *= 2;
  return split;
}

/** Maps block numbers, from 0, to the leaves of the block. */
type LeavesOfBlocks = ReadonlyMap<number, readonly Buffer[]>;

const NO_BLOCKS: LeavesOfBlocks = new Map();

/** A proof needs at most two pages. */
const MAX_LOADED_PAGES = 4;

/** The pages that a tree had dropped when it was captured. */
export interface TreePages {
  readonly blocksPerPage: number;
  readonly count: number;
  readonly rootOf: (page: number) => Buffer;
}

export class MerkleTree {
  /** The number of blocks in the pages that were dropped. */
  pagedBlocks = 0;
  /** A power of two. Undefined until the first page is dropped. */
  blocksPerPage: number | undefined;
  /** Dropped pages that were loaded again, each as a tree of its own. */
  private readonly loadedPages = new Map<number, MerkleTree>();
  /** Level 0 has the roots of complete blocks, and level n has the roots of subtrees with 2^n blocks. */
  private readonly levels: HashList[] = [new HashList()];
  /** Leaves of the last, incomplete block. */
  private unfinishedBlock: Buffer[] = [];

  /** Number of entries. */
  get size(): number {
    return this.blocks * LEAVES_PER_BLOCK + this.unfinishedBlock.length;
  }

  /** Number of complete blocks. */
  get blocks(): number {
    return (this.levels[0] as HashList).length;
  }

  /**
   * Appends a leaf.
   * @param leaf must not be changed afterwards
   */
  append(leaf: Buffer): void {
    this.unfinishedBlock.push(leaf);
    if (this.unfinishedBlock.length < LEAVES_PER_BLOCK) return;
    const root = rootOf(this.unfinishedBlock);
    this.unfinishedBlock = [];
    this.addNode(0, root);
  }

  root(): Buffer {
    return this.size === 0 ? EMPTY_ROOT : this.rangeRoot(0, this.size);
  }

  /**
   * Returns the inclusion proof of a leaf in the current tree (RFC 6962, 2.1.1), ordered from the leaf towards the
   * root.
   * @param block the leaves of the range that `leavesNeeded` returns, if any
   * @throws RangeError if there is no such leaf
   */
  path(leaf: number, block: readonly Buffer[] | undefined): Buffer[] {
    if (leaf < 0 || leaf >= this.size) throw new RangeError(`There is no leaf ${leaf} in a tree of ${this.size}.`);
    const blocks: LeavesOfBlocks = new Map(block && [[Math.floor(leaf / LEAVES_PER_BLOCK), block]]);
    this.leavesOf(Math.floor(leaf / LEAVES_PER_BLOCK), blocks);
    const path: Buffer[] = [];
    for (let [lo, hi] = [0, this.size]; hi - lo > 1;) {
      const middle = lo + splitPoint(hi - lo);
      path.unshift(leaf < middle ? this.rangeRoot(middle, hi, blocks) : this.rangeRoot(lo, middle, blocks));
      if (leaf < middle) hi = middle;
      else lo = middle;
    }
    return path;
  }

  /**
   * Returns the proof that the tree of the first `to` leaves extends the tree of the first `from` leaves (RFC 6962,
   * 2.1.2), ordered from the leaves towards the root.
   * @param blocks the leaves of the blocks that `blocksSplitBy` returns for `from` and `to`
   * @throws RangeError if the tree never had these sizes
   */
  consistency(from: number, to: number, blocks: LeavesOfBlocks): Buffer[] {
    if (!(from > 0 && from <= to && to <= this.size)) {
      throw new RangeError(`A tree of ${this.size} leaves has no proof between the sizes ${from} and ${to}.`);
    }
    const path: Buffer[] = [];
    const descend = (lo: number, hi: number): void => {
      if (hi === from) {
        // If the range begins with leaf 0, it is the whole older tree. The verifier already knows that root, so the
        // path leaves it out.
        if (lo > 0) path.push(this.rangeRoot(lo, hi, blocks));
        return;
      }
      const middle = lo + splitPoint(hi - lo);
      if (from <= middle) {
        descend(lo, middle);
        path.push(this.rangeRoot(middle, hi, blocks));
      } else {
        descend(middle, hi);
        path.push(this.rangeRoot(lo, middle, blocks));
      }
    };
    descend(0, to);
    return path;
  }

  /**
   * Returns the complete blocks that are cut in two by one of `sizes`, meaning that a tree of that size ends in the
   * middle of the block. Proofs about such trees need the leaves of those blocks.
   */
  blocksSplitBy(...sizes: readonly number[]): ReadonlySet<number> {
    const partialBlocks = sizes
      .filter((size) => size % LEAVES_PER_BLOCK !== 0)
      .map((size) => Math.floor(size / LEAVES_PER_BLOCK));
    return new Set(partialBlocks.filter((block) => block < this.blocks));
  }

  /**
   * Returns the range of entries whose leaves must be recalculated to prove `leaf`. Returns undefined if the tree still
   * stores those leaves.
   */
  leavesNeeded(leaf: number): { readonly first: number; readonly last: number } | undefined {
    const block = Math.floor(leaf / LEAVES_PER_BLOCK);
    if (block >= this.blocks) return undefined;
    return { first: block * LEAVES_PER_BLOCK + 1, last: (block + 1) * LEAVES_PER_BLOCK };
  }

  /** Whether `leaves` are the leaves of the block with this number. */
  isBlock(number: number, leaves: readonly Buffer[]): boolean {
    if (number === this.blocks) return Buffer.concat(leaves).equals(Buffer.concat(this.unfinishedBlock));
    return leaves.length === LEAVES_PER_BLOCK && rootOf(leaves).equals(this.nodeAt(0, number));
  }

  /** Returns the root and the content of the oldest page that is still in memory. Its blocks must be complete. */
  nextPage(blocks: number): { readonly root: Buffer; readonly content: Buffer } {
    const { pagedBlocks, blocksPerPage = blocks } = this;
    if (blocks !== blocksPerPage || !Number.isInteger(Math.log2(blocks)))
      throw new RangeError(`A page of this tree cannot have ${blocks} blocks.`);
    return {
      root: this.nodeAt(Math.log2(blocks), pagedBlocks / blocks),
      content: Buffer.concat((this.levels[0] as HashList).read(pagedBlocks, pagedBlocks + blocks)),
    };
  }

  /** Frees the hashes below the root of the page that `nextPage` has returned. */
  dropPage(blocks: number): void {
    this.blocksPerPage = blocks;
    this.pagedBlocks += blocks;
    for (let level = 0; 2 ** level < blocks; level++) this.levels[level]!.dropBefore(this.pagedBlocks / 2 ** level);
  }

  /** Returns the page that must be loaded before a proof about this block, or undefined if there is none. */
  pageNeeded(block: number): number | undefined {
    if (block >= this.pagedBlocks) return undefined;
    const page = Math.floor(block / this.blocksPerPage!);
    return this.loadedPages.has(page) ? undefined : page;
  }

  /** Keeps a dropped page for the next proofs. Throws RangeError if the content is not that of the page. */
  loadPage(page: number, content: Buffer): void {
    const blocks = this.blocksPerPage ?? 0;
    const tree = MerkleTree.restore(blocks * LEAVES_PER_BLOCK, [content]);
    if (!tree.root().equals(this.nodeAt(Math.log2(blocks), page)))
      throw new RangeError(`The hashes are not those of page ${page} of the tree.`);
    setRecent(this.loadedPages, page, tree, MAX_LOADED_PAGES);
  }

  /** Computes the root of a page from its content, which has at least one hash. */
  static rootOfPage(content: Buffer): Buffer {
    const length = content.length / HASH_BYTES;
    return rootOf(Array.from({ length }, (_, i) => content.subarray(i * HASH_BYTES, (i + 1) * HASH_BYTES)));
  }

  /**
   * Returns the data for `restore`: the roots of the complete blocks that are not in dropped pages, then the leaves of the
   * last block. Later changes of the tree do not affect the result.
   */
  capture(): { readonly size: number; readonly hashes: Iterable<Buffer> } {
    const blockRoots = (this.levels[0] as HashList).read(this.pagedBlocks, this.blocks);
    return { size: this.size, hashes: [...blockRoots, ...this.unfinishedBlock] };
  }

  /** The number of hashes that `capture` returns for a tree of this size. */
  static capturedHashCount(size: number, pages?: TreePages): number {
    const pagedBlocks = pages ? pages.count * pages.blocksPerPage : 0;
    return Math.floor(size / LEAVES_PER_BLOCK) - pagedBlocks + (size % LEAVES_PER_BLOCK);
  }

  /**
   * Restores a tree.
   * @param pieces the hashes from `capture`, cut anywhere. Together they may be too large for one buffer.
   */
  static restore(size: number, pieces: readonly Buffer[], pages?: TreePages): MerkleTree {
    const bytes = pieces.reduce((sum, { length }) => sum + length, 0);
    const tree = pages ? MerkleTree.ofPages(pages) : new MerkleTree();
    if (size < tree.size || bytes !== MerkleTree.capturedHashCount(size, pages) * HASH_BYTES) {
      throw new RangeError(`A tree of ${size} leaves cannot be restored from ${bytes} bytes.`);
    }
    let blocksLeft = Math.floor(size / LEAVES_PER_BLOCK) - tree.blocks;
    let rest: Buffer = Buffer.alloc(0);
    for (const piece of pieces) {
      for (rest = Buffer.concat([rest, piece]); rest.length >= HASH_BYTES; rest = rest.subarray(HASH_BYTES)) {
        const hash = Buffer.from(rest.subarray(0, HASH_BYTES));
        if (blocksLeft-- > 0) tree.addNode(0, hash);
        else tree.unfinishedBlock.push(hash);
      }
    }
    return tree;
  }

  private static ofPages({ blocksPerPage, count, rootOf: rootOfPage }: TreePages): MerkleTree {
    const pageLevel = Math.log2(blocksPerPage);
    if (!Number.isInteger(pageLevel)) throw new RangeError(`A page of a tree cannot have ${blocksPerPage} blocks.`);
    const tree = new MerkleTree();
    tree.blocksPerPage = blocksPerPage;
    tree.pagedBlocks = count * blocksPerPage;
    for (let level = 0; level < pageLevel; level++) tree.levels[level] = new HashList(tree.pagedBlocks / 2 ** level);
    for (let page = 0; page < count; page++) tree.addNode(pageLevel, rootOfPage(page));
    return tree;
  }

  /** Returns the root of subtree `number` among those with 2^level blocks. */
  private nodeAt(level: number, number: number): Buffer {
    const nodesPerPage = (this.blocksPerPage ?? 0) / 2 ** level;
    if (nodesPerPage <= 1 || number * 2 ** level >= this.pagedBlocks)
      return (this.levels[level] as HashList).at(number);
    const page = Math.floor(number / nodesPerPage);
    const loaded = this.loadedPages.get(page);
    if (!loaded) throw new RangeError(`Page ${page} of the tree is needed for a proof.`);
    return loaded.nodeAt(level, number % nodesPerPage);
  }

  private addNode(firstLevel: number, root: Buffer): void {
    let hash = root;
    for (let level = firstLevel; ; level++) {
      const levelHashes = (this.levels[level] ??= new HashList());
      levelHashes.push(hash);
      // A hash that completes a pair also determines the pair's parent, which is added on the next level.
      if (levelHashes.length % 2 === 1) return;
      hash = nodeHash(levelHashes.at(levelHashes.length - 2), levelHashes.at(levelHashes.length - 1));
    }
  }

  /**
   * Returns the root of the leaves [lo, hi). The range must be a subtree of the current tree, or of the tree at an
   * earlier size.
   */
  private rangeRoot(lo: number, hi: number, blocks: LeavesOfBlocks = NO_BLOCKS): Buffer {
    const size = hi - lo;
    if (size < LEAVES_PER_BLOCK) {
      const block = Math.floor(lo / LEAVES_PER_BLOCK);
      const from = block * LEAVES_PER_BLOCK;
      return rootOf(this.leavesOf(block, blocks).slice(lo - from, hi - from));
    }
    const level = Math.log2(size / LEAVES_PER_BLOCK);
    if (Number.isInteger(level)) return this.nodeAt(level, lo / size);
    const middle = lo + splitPoint(size);
    return nodeHash(this.rangeRoot(lo, middle), this.rangeRoot(middle, hi, blocks));
  }

  private leavesOf(block: number, blocks: LeavesOfBlocks): readonly Buffer[] {
    const leaves = block === this.blocks ? this.unfinishedBlock : blocks.get(block);
    if (leaves === undefined) throw new RangeError(`The leaves of block ${block} are needed for a proof.`);
    return leaves;
  }
}

/** Computes the root of the given leaves. There must be at least one. */
function rootOf(leaves: readonly Buffer[]): Buffer {
  if (leaves.length === 1) return leaves[0] as Buffer;
  const split = splitPoint(leaves.length);
  return nodeHash(rootOf(leaves.slice(0, split)), rootOf(leaves.slice(split)));
}

const HASHES_PER_BUFFER = 2048;

/**
 * An append-only list of hashes, whose oldest ones can be dropped. The hashes are stored in several buffers, so that growing
 * the list never copies or changes existing hashes.
 */
class HashList {
  private readonly buffers: Buffer[] = [];
  /** Includes the dropped hashes. */
  length: number;

  /** @param first the number of the first hash in the first buffer. Those before it are dropped. */
  constructor(private first = 0) {
    this.length = first;
  }

  push(hash: Buffer): void {
    const at = (this.length - this.first) % HASHES_PER_BUFFER;
    if (at === 0) this.buffers.push(Buffer.allocUnsafeSlow(HASHES_PER_BUFFER * HASH_BYTES));
    hash.copy(this.buffers.at(-1) as Buffer, at * HASH_BYTES);
    this.length++;
  }

  /** Returns a view of the hash, not a copy. */
  at(number: number): Buffer {
    if (!(number >= this.first && number < this.length))
      throw new RangeError(`There is no hash ${number} among ${this.length}.`);
    return this.view(number, 1);
  }

  /** Returns the hashes [from, to) as one view for each buffer. */
  read(from: number, to: number): Buffer[] {
    const views: Buffer[] = [];
    for (let number = from; number < to; number += views.at(-1)!.length / HASH_BYTES)
      views.push(this.view(number, to - number));
    return views;
  }

  /** Frees the buffers that have only hashes before this one. */
  dropBefore(number: number): void {
    const count = Math.floor((number - this.first) / HASHES_PER_BUFFER);
    this.buffers.splice(0, count);
    this.first += count * HASHES_PER_BUFFER;
  }

  /** The view ends early at the end of a buffer. */
  private view(number: number, count: number): Buffer {
    const from = ((number - this.first) % HASHES_PER_BUFFER) * HASH_BYTES;
    const buffer = this.buffers[Math.floor((number - this.first) / HASHES_PER_BUFFER)] as Buffer;
    return buffer.subarray(from, from + count * HASH_BYTES);
  }
}

/**
 * Calculates the root of a tree of `size` leaves from leaf number `number` and its inclusion proof (RFC 9162, 2.1.3.2).
 * Returns undefined if the proof has the wrong number of hashes.
 */
export function rootFromPath(leaf: Buffer, number: number, size: number, path: readonly Buffer[]): Buffer | undefined {
  if (!(number >= 0 && number < size)) return undefined;
  let [at, last, root] = [number, size - 1, leaf];
  for (const hash of path) {
    if (last === 0) return undefined;
    if (at % 2 === 1 || at === last) {
      root = nodeHash(hash, root);
      // If the last node on a level has no sibling, it moves up to the next level unchanged.
      while (at % 2 === 0 && at !== 0) [at, last] = [half(at), half(last)];
    } else {
      root = nodeHash(root, hash);
    }
    [at, last] = [half(at), half(last)];
  }
  return last === 0 ? root : undefined;
}

/**
 * Whether the newer tree continues the older one according to this proof (RFC 9162, 2.1.4.2). Also returns false if the
 * proof has the wrong number of hashes.
 */
export function isConsistent(
  { size: from, root: older }: TreeHead,
  { size: to, root: newer }: TreeHead,
  path: readonly Buffer[],
): boolean {
  if (!(from > 0 && from <= to)) return false;
  if (from === to) return path.length === 0 && older.equals(newer);
  let [at, last] = [from - 1, to - 1];
  while (at % 2 === 1) [at, last] = [half(at), half(last)];
  // If the older tree is a complete subtree of the newer tree, the path omits the older root. Use that root as the
  // first hash.
  const [first, ...rest] = at === 0 ? [older, ...path] : path;
  if (first === undefined) return false;
  let [olderRoot, newerRoot] = [first, first];
  for (const hash of rest) {
    if (last === 0) return false;
    if (at % 2 === 1 || at === last) {
      [olderRoot, newerRoot] = [nodeHash(hash, olderRoot), nodeHash(hash, newerRoot)];
      while (at % 2 === 0 && at !== 0) [at, last] = [half(at), half(last)];
    } else {
      newerRoot = nodeHash(newerRoot, hash);
    }
    [at, last] = [half(at), half(last)];
  }
  return last === 0 && olderRoot.equals(older) && newerRoot.equals(newer);
}

interface TreeHead {
  /** Number of leaves. */
  readonly size: number;
  readonly root: Buffer;
}

/** Halves a number, rounding down. Unlike `>>> 1`, this works above 32 bits. */
function half(value: number): number {
  return Math.floor(value / 2);
}
