import type { KeyObject } from 'node:crypto';
import { NodeError } from '../../errors/node-error';
import { encodeCommand } from '../../ledger/codecs/command-codec';
import { decodeLogRecord } from '../../ledger/records/record-value';
import { readHeader } from '../../log/batch';
import type { LogStore } from '../../log/log-store';
import { setRecent } from '../../platform/values';
import type { FetchedBatch } from '../../log/fetched-batches';
import { LEAVES_PER_BLOCK, type MerkleTree, leafOf } from '../../proof/merkle-tree';
import { IdFileDamageError } from '../../row-store/run-format';
import { signCheckpoint } from '../../proof/checkpoint';
import type { Continuation } from '../../proof/consistency-proof';
import { signExcerpt } from '../../proof/excerpt';
import { signHead, type SignedHead } from '../../proof/signed-head';
import type { ProofKind, TransferProof } from '../../proof/transfer-proof';
import { joinProofs } from '../../proof/two-record-proof';
import { recordOfBatch, decidedStartOffset } from '../../proof/verify-proof';

interface TransferProofsOptions {
  readonly group: number;
  readonly key: KeyObject;
  readonly clusterId: () => string;
  readonly nodeId: string;
  readonly log: Pick<LogStore, 'indexOfOffset'>;
  /** Returns the current tree. This is a function because a snapshot may replace the tree. */
  readonly tree: () => MerkleTree;
  /** Reads a page that the current tree has dropped. Rejects with IdFileDamageError. */
  readonly readTreePage: (page: number) => Promise<Buffer>;
  readonly nextOffset: () => number;
  /** Reads one or more batches and their outcomes, from this node's log or from a peer. Rejects if no node has them. */
  readonly load: (fromIndex: number, maxBytes: number) => Promise<readonly FetchedBatch[]>;
  readonly nowMicros: () => number;
}

/** A record's place in the log. */
interface LocatedRecord extends FetchedBatch {
  readonly index: number;
  readonly record: number;
}

/**
 * Maximum number of calls that may wait for a proof. The queue is limited because one proof may have to read 128
 * batches.
 */
const MAX_WAITING = 16;
const READ_BYTES = 4 << 20;
/** Number of blocks whose leaves are cached, at about 12 KB each. A cache miss reads up to 128 batches. */
const MAX_CACHED_BLOCKS = 64;
/** Maximum size of a proof, which must fit into one message. */
const MAX_PROOF_BYTES = 12 << 20;

/** Signs log heads, and creates inclusion proofs for transfers and consistency proofs between heads. */
export class TransferProofs {
  private queueTail: Promise<unknown> = Promise.resolve();
  private waitingCallCount = 0;
  /** LRU cache of the leaves of complete blocks, which never change. The most recently used block comes last. */
  private readonly leafCache = new Map<number, Buffer[]>();

  constructor(private readonly options: TransferProofsOptions) {}

  /** Returns the signed head of the log, which covers all applied entries. */
  head(): SignedHead {
    const { group, key, clusterId, nodeId, nextOffset, nowMicros, tree } = this.options;
    const { size } = tree();
    const head = { clusterId: clusterId(), group, nodeId, size, root: tree().root() };
    return signHead({ ...head, nextOffset: nextOffset(), time: nowMicros() }, key);
  }

  /** Returns the head as a checkpoint that public witnesses can cosign. */
  checkpoint(): string {
    const { group, key, clusterId, tree } = this.options;
    return signCheckpoint({ clusterId: clusterId(), group, size: tree().size, root: tree().root() }, key);
  }

  /** Proves that the log contains the transfer whose record is at `offset`. Rejects with NodeError. */
  prove(id: string, offset: number, kind: ProofKind = 'batch'): Promise<TransferProof> {
    return this.enqueue(async () => {
      const last = await this.locate(offset);
      const startOffset = decidedStartOffset(last);
      const records = startOffset === undefined ? [last] : [await this.locate(startOffset), last];
      const proofs = await this.buildProofs(id, records);
      return enforceSizeLimit(
        (kind === 'batch' ? proofs : proofs.map((proof) => this.excerptOf(proof))).reduce(joinProofs),
      );
    });
  }

  /**
   * Proves that the first `to` entries of the log extend the first `from` entries. Rejects with NodeError.
   * @param to if 0, the proof covers all applied entries and includes a new head
   */
  continuation(from: number, to: number): Promise<Continuation> {
    return this.enqueue(() => this.buildConsistencyProof(from, to));
  }

  /** Queues the work, so that only one proof is created at a time. */
  private enqueue<T>(buildProof: () => Promise<T>): Promise<T> {
    if (this.waitingCallCount >= MAX_WAITING) {
      const message = `${MAX_WAITING} calls are already waiting for proofs; try again in a moment.`;
      throw new NodeError('OVERLOADED', message, { retryAfterMs: 500 });
    }
    this.waitingCallCount += 1;
    const proof = this.queueTail.then(buildProof);
    this.queueTail = proof.catch(() => undefined).finally(() => (this.waitingCallCount -= 1));
    return proof;
  }

  private async locate(offset: number): Promise<LocatedRecord> {
    const index = await this.options.log.indexOfOffset(offset);
    if (index === undefined) throw proofUnavailableError(offset);
    const [{ batch, outcomes }] = await this.load(index, 1);
    return { index, batch, outcomes, record: offset - readHeader(batch).baseOffset };
  }

  /** Returns one proof per record, all with the same head. */
  private async buildProofs(id: string, records: readonly LocatedRecord[]): Promise<TransferProof[]> {
    const { tree } = this.options;
    const blocks = new Map<number, Buffer[]>();
    // This is a loop because the tree's last block may become complete during a read. The leaves of that block must
    // then be read too.
    for (;;) {
      const missingItem = records.find(({ index }) => tree().leavesNeeded(index - 1) && !blocks.has(blockOf(index)));
      if (missingItem) blocks.set(blockOf(missingItem.index), await this.leavesOf(blockOf(missingItem.index)));
      else if (this.missingPage(blocks.keys()) === undefined) break;
      else await this.loadMissingPage(blocks.keys());
    }
    // There is no await between computing the paths and the head, so they all describe the same tree.
    const head = this.head();
    return records.map(({ index, batch, outcomes, record }) => {
      const path = tree().path(index - 1, blocks.get(blockOf(index)));
      return { id, batch, outcomes, record, path, head };
    });
  }

  /**
   * Reduces a proof to a signed excerpt with a single record. The batch may come from a peer, so the node verifies the
   * batch against its own log tree before signing.
   */
  private excerptOf(proof: TransferProof): TransferProof {
    const { id, head } = proof;
    const loggedRecord = recordOfBatch(proof);
    const batch = signExcerpt(
      { ...loggedRecord, command: transferAlone(loggedRecord.command) },
      head,
      this.options.key,
    );
    return { id, batch, record: 0, outcomes: Buffer.from(loggedRecord.outcome), path: [], head };
  }

  private async buildConsistencyProof(from: number, to: number): Promise<Continuation> {
    const { tree } = this.options;
    const lastBlocks = [from, to].filter((size) => size > 0).map(blockOf);
    if (Math.max(from, to) > tree().size) throw headBeyondLogError(Math.max(from, to), tree().size);
    const blocks = new Map<number, Buffer[]>();
    // This is a loop because the tree's last block may become complete during a read. The leaves of that block must
    // then be read too.
    for (;;) {
      const missingItem = [...tree().blocksSplitBy(from, to)].find((block) => !blocks.has(block));
      if (missingItem !== undefined) blocks.set(missingItem, await this.leavesOf(missingItem));
      else if (this.missingPage(lastBlocks) === undefined) break;
      else await this.loadMissingPage(lastBlocks);
    }
    if (to > 0) return { path: tree().consistency(from, to, blocks) };
    return { path: tree().consistency(from, tree().size, blocks), newer: this.head() };
  }

  private async leavesOf(block: number): Promise<Buffer[]> {
    const cached = this.leafCache.get(block);
    const leaves = cached && (await this.isBlock(block, cached)) ? cached : await this.readLeaves(block);
    setRecent(this.leafCache, block, leaves, MAX_CACHED_BLOCKS);
    return leaves;
  }

  private async isBlock(block: number, leaves: readonly Buffer[]): Promise<boolean> {
    while (this.missingPage([block]) !== undefined) await this.loadMissingPage([block]);
    return this.options.tree().isBlock(block, leaves);
  }

  /** Ask again after every wait, because the tree may have dropped another page or been replaced meanwhile. */
  private missingPage(blocks: Iterable<number>): number | undefined {
    const tree = this.options.tree();
    return [...blocks].map((block) => tree.pageNeeded(block)).find((page) => page !== undefined);
  }

  private async loadMissingPage(blocks: Iterable<number>): Promise<void> {
    const [tree, page] = [this.options.tree(), this.missingPage(blocks)!];
    try {
      tree.loadPage(page, await this.options.readTreePage(page));
    } catch (cause) {
      if (!(cause instanceof IdFileDamageError)) throw cause;
      const message =
        'A file of hashes that the proof needs is damaged. This node repairs it; ask another node meanwhile.';
      throw new NodeError('PROOF_NOT_AVAILABLE', message, { cause });
    }
  }

  /** Reads the leaves of a complete block from the log. */
  private async readLeaves(block: number): Promise<Buffer[]> {
    const [first, last] = [block * LEAVES_PER_BLOCK + 1, (block + 1) * LEAVES_PER_BLOCK];
    const leaves: Buffer[] = [];
    while (first + leaves.length <= last) {
      for (const { batch, outcomes } of await this.load(first + leaves.length, READ_BYTES)) {
        if (first + leaves.length <= last) leaves.push(leafOf(readHeader(batch), outcomes));
      }
    }
    if (!(await this.isBlock(block, leaves))) {
      throw new Error(`The log from entry ${first} on does not match this node's state.`);
    }
    return leaves;
  }

  private async load(fromIndex: number, maxBytes: number): Promise<readonly [FetchedBatch, ...FetchedBatch[]]> {
    let fetchedBatches: readonly FetchedBatch[];
    try {
      fetchedBatches = await this.options.load(fromIndex, maxBytes);
    } catch (error) {
      throw proofUnavailableError(fromIndex, error);
    }
    const [first, ...rest] = fetchedBatches;
    if (!first) throw proofUnavailableError(fromIndex);
    return [first, ...rest];
  }
}

/** Returns the block that has the leaf of an entry. */
function blockOf(index: number): number {
  return Math.floor((index - 1) / LEAVES_PER_BLOCK);
}

/**
 * Removes what a record says about others. A condition can name any account and bound its balance, and the start of a
 * cross-partition transfer can have sums and a hash of the other transfers of its transaction.
 */
function transferAlone(record: Buffer): Buffer {
  const command = decodeLogRecord(record)?.command;
  if (command?.kind === 'start_crossing') {
    const { kind, transfer, from, to, isLocal } = command;
    return encodeCommand({ kind, transfer: { ...transfer, conditions: undefined }, from, to, isLocal });
  }
  if ((command?.kind === 'transfer' || command?.kind === 'refer') && command.conditions)
    return encodeCommand({ ...command, conditions: undefined });
  return record;
}

function enforceSizeLimit(proof: TransferProof): TransferProof {
  if (proof.batch.length + proof.outcomes.length <= MAX_PROOF_BYTES) return proof;
  throw new NodeError(
    'PROOF_TOO_LARGE',
    `The batch of this transfer has ${proof.batch.length} bytes, too many for a proof.`,
  );
}

function headBeyondLogError(size: number, entryCount: number): NodeError {
  return new NodeError(
    'HEAD_BEYOND_LOG',
    `The log has ${entryCount} entries, but the head has ${size}. The head is of another log, or entries were lost.`,
  );
}

function proofUnavailableError(place: number, cause?: unknown): NodeError {
  return new NodeError(
    'PROOF_NOT_AVAILABLE',
    `Neither this node nor a peer that answers has the part of the log that the proof needs (from ${place} on). It may have been dropped.`,
    cause === undefined ? {} : { cause },
  );
}
