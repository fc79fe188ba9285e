/**
 * The log tree: a Merkle tree over all applied entries and their outcomes, used for proofs. At every 256th entry it
 * also records a state check, which is a digest that nodes compare to detect divergence.
 *
 * In a snapshot, the tree comes before the ledger and has this format: u32 magic "LNHT", u32 version 1, u64 number of
 * entries, and the hashes of the tree. In version 2, the older hashes are in the snapshot's tree pages instead. The root
 * of the tree then follows the hashes, which binds the pages to the snapshot.
 */
import { createHash } from 'node:crypto';
import type { BatchHeader } from '../../log/batch';
import { SnapshotFormatError } from '../../ledger/snapshot/snapshot-format';
import type { PendingDigest, ThreadHasher } from '../../platform/thread-hasher';
import {
  HASH_BYTES,
  hasOutcomesInLeaf,
  LEAVES_PER_BLOCK,
  MerkleTree,
  leafHash,
  leafOf,
  type TreePages,
} from '../../proof/merkle-tree';

/** A state check is recorded at every entry whose index is a multiple of this. */
export const CHECK_INTERVAL_ENTRIES = 256;
/**
 * Number of recent state checks that are kept, so that lagging peers can still compare their checks with this node's.
 */
export const CHECKS_KEPT = 64;

const MAGIC = 0x5448_4e4c;
const VERSION = 2;
const VERSION_WITHOUT_PAGES = 1;
const HEAD_BYTES = 16;
const MAX_ENTRIES = 2 ** 48;

/** A hash of the state after entry `index`. If two nodes have different hashes, one of the nodes has diverged. */
export interface StateCheck {
  readonly index: number;
  readonly digest: Buffer;
}

/** A leaf whose outcomes another thread is hashing. */
interface UnfinishedLeaf {
  readonly batchHash: Buffer;
  readonly outcomesHash: PendingDigest;
}

export class LogTree {
  private recentChecks: StateCheck[] = [];
  /** The leaves that are not in the tree yet, because the first of them is unfinished. Each state check empties it. */
  private readonly queuedLeaves: (Buffer | UnfinishedLeaf)[] = [];

  /** @param merkleTree lacks the newest entries while their outcomes are being hashed; see `tree` */
  constructor(readonly merkleTree: MerkleTree = new MerkleTree()) {}

  /** The tree of all entries that were added. Don't cache it, because later entries may be queued. */
  get tree(): MerkleTree {
    while (this.queuedLeaves.length > 0) this.addQueuedLeaf();
    return this.merkleTree;
  }

  /** The latest checks, oldest first. */
  get checks(): readonly StateCheck[] {
    return this.recentChecks;
  }

  /**
   * Adds an applied entry.
   * @param outcomes the entry's outcome rows; ignored unless the entry is a batch of records
   * @param slice returns the hash of one slice of the current state
   * @param hasher hashes the outcomes of a large batch, whose callers do not need the leaf
   */
  append(header: BatchHeader, outcomes: Buffer, slice: (number: number) => Buffer, hasher?: ThreadHasher): void {
    const { queuedLeaves } = this;
    const nextIndex = this.merkleTree.size + queuedLeaves.length + 1;
    if (header.index !== nextIndex) throw new Error(`Entry ${header.index} was applied instead of entry ${nextIndex}.`);
    const outcomesHash = hasOutcomesInLeaf(header) ? hasher?.startDigest(outcomes) : undefined;
    // The header's hash is a view, which would keep the whole batch in memory.
    queuedLeaves.push(outcomesHash ? { batchHash: Buffer.from(header.hash), outcomesHash } : leafOf(header, outcomes));
    while (queuedLeaves[0] && isFinished(queuedLeaves[0])) this.addQueuedLeaf();
    if (header.index % CHECK_INTERVAL_ENTRIES !== 0) return;
    const digest = createHash('sha256')
      .update(this.tree.root())
      .update(slice(header.index / CHECK_INTERVAL_ENTRIES))
      .digest();
    this.recentChecks.push({ index: header.index, digest });
    if (this.recentChecks.length > CHECKS_KEPT) this.recentChecks.shift();
  }

  /** Serializes the current tree for a snapshot. Entries that are added later don't affect the result. */
  capture(): Iterable<Buffer> {
    const { tree } = this;
    const { size, hashes } = tree.capture();
    const hasPages = tree.pagedBlocks > 0;
    const head = Buffer.alloc(HEAD_BYTES);
    head.writeUInt32LE(MAGIC, 0);
    head.writeUInt32LE(hasPages ? VERSION : VERSION_WITHOUT_PAGES, 4);
    head.writeBigUInt64LE(BigInt(size), 8);
    return [head, ...hashes, ...(hasPages ? [tree.root()] : [])];
  }

  private addQueuedLeaf(): void {
    const leaf = this.queuedLeaves.shift()!;
    this.merkleTree.append(Buffer.isBuffer(leaf) ? leaf : leafHash(leaf.batchHash, leaf.outcomesHash.get()));
  }
}

function isFinished(leaf: Buffer | UnfinishedLeaf): boolean {
  return Buffer.isBuffer(leaf) || leaf.outcomesHash.isReady;
}

/** Reads the log tree from the beginning of a snapshot, chunk by chunk. */
export class LogTreeReader {
  private head = Buffer.alloc(0);
  private body: Buffer[] = [];
  private missingBytes = 0;
  private entryCount: number | undefined;

  /** @param pages the tree pages among the snapshot's attachments, if there are any */
  constructor(private readonly pages?: TreePages) {}

  /**
   * Consumes the tree's bytes and returns the rest of the chunk, which belongs to the ledger. Throws
   * SnapshotFormatError if the snapshot has no log tree.
   */
  take(chunk: Buffer): Buffer {
    let rest = chunk;
    if (this.entryCount === undefined) {
      const missingBytes = HEAD_BYTES - this.head.length;
      this.head = Buffer.concat([this.head, rest.subarray(0, missingBytes)]);
      rest = rest.subarray(missingBytes);
      if (this.head.length < HEAD_BYTES) return rest;
      this.entryCount = readEntryCount(this.head, this.pages);
      this.missingBytes =
        (MerkleTree.capturedHashCount(this.entryCount, this.pages) + (this.pages ? 1 : 0)) * HASH_BYTES;
    }
    // Copy the bytes, since the caller may reuse the chunk.
    const treeBytes = Buffer.from(rest.subarray(0, this.missingBytes));
    if (treeBytes.length > 0) this.body.push(treeBytes);
    this.missingBytes -= treeBytes.length;
    return rest.subarray(treeBytes.length);
  }

  finish(): LogTree {
    if (this.entryCount === undefined || this.missingBytes > 0) {
      throw new SnapshotFormatError('The snapshot is incomplete: it ends within the log tree.');
    }
    if (!this.pages) return new LogTree(MerkleTree.restore(this.entryCount, this.body));
    const body = Buffer.concat(this.body);
    const tree = MerkleTree.restore(this.entryCount, [body.subarray(0, -HASH_BYTES)], this.pages);
    if (!tree.root().equals(body.subarray(-HASH_BYTES))) throw foreignPagesError();
    return new LogTree(tree);
  }
}

function foreignPagesError(): SnapshotFormatError {
  return new SnapshotFormatError('The attachments of the snapshot are not the pages of its log tree.');
}

function readEntryCount(head: Buffer, pages: TreePages | undefined): number {
  const version = head.readUInt32LE(4);
  if (head.readUInt32LE(0) !== MAGIC || (version !== VERSION && version !== VERSION_WITHOUT_PAGES)) {
    throw new SnapshotFormatError(
      `The snapshot does not begin with a log tree of version ${VERSION_WITHOUT_PAGES} or ${VERSION}. Another version of this program wrote it; run that one.`,
    );
  }
  const entryCount = Number(head.readBigUInt64LE(8));
  if (entryCount > MAX_ENTRIES)
    throw new SnapshotFormatError(`The snapshot claims to have a log of ${entryCount} entries, which is impossible.`);
  const pagedEntries = pages ? pages.count * pages.blocksPerPage * LEAVES_PER_BLOCK : 0;
  if ((version === VERSION) !== (pages !== undefined) || entryCount < pagedEntries) throw foreignPagesError();
  return entryCount;
}
