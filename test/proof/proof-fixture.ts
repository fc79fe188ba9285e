import { generateKeyPairSync } from 'node:crypto';
import { encodeCommand, type Command } from '../../src/ledger/codecs/command-codec';
import { BatchKind, readHeader } from '../../src/log/batch';
import { encodeValues, RecordType } from '../../src/log/chunk';
import type { FetchedBatch } from '../../src/log/fetched-batches';
import { LedgerMachine } from '../../src/group/ledger-machine';
import { TransferProofs } from '../../src/group/integrity/transfer-proofs';
import type { PublishedKeys } from '../../src/proof/verify-proof';
import { rawPublicKey } from '../../src/proof/signed-head';
import { BatchChain } from '../support/batch-chain';

export const CLUSTER = 'ab'.repeat(16);
export const NODE = 'cd'.repeat(8);
const EMPTY = Buffer.alloc(0);

/** A fixture with everything needed to build proofs: a log, the resulting state and a node's key. */
export class ProofFixture {
  readonly machine = new LedgerMachine({ write: () => undefined, sync: async () => undefined }, 1);
  readonly batches: FetchedBatch[] = [];
  readonly proofs: TransferProofs;
  readonly keys: PublishedKeys;
  /** Entries before this index cannot be read. */
  firstIndex = 1;
  loads = 0;
  /** The pages that the tree has dropped. */
  readonly treePages: Buffer[] = [];
  /** Awaited whenever batches are read. */
  beforeLoad: () => Promise<void> | void = () => undefined;
  private readonly chain = new BatchChain();

  constructor(readonly keyPair = generateKeyPairSync('ed25519')) {
    const { privateKey, publicKey } = keyPair;
    this.keys = { clusterId: CLUSTER, keys: new Map([[NODE, rawPublicKey(publicKey)]]) };
    this.proofs = new TransferProofs({
      group: 0,
      key: privateKey,
      clusterId: () => CLUSTER,
      nodeId: NODE,
      log: { indexOfOffset: async (offset) => this.indexOf(offset) },
      tree: () => this.machine.logTree.tree,
      readTreePage: async (page) => this.treePages[page]!,
      nextOffset: () => this.machine.nextOffset,
      load: async (fromIndex) => this.load(fromIndex),
      nowMicros: () => 1_700_000_000_000_000,
    });
    this.add([
      {
        kind: 'create_ledger',
        code: 'USD',
        scale: 2,
        autoOpen: true,
        rounding: 0,
        defaultMinBalance: undefined,
        defaultMaxBalance: undefined,
      },
    ]);
  }

  /** Appends one batch of these commands and returns the offset of the first. */
  add(commands: readonly Command[]): number {
    const payload = encodeValues(RecordType.Ledger, commands.map(encodeCommand));
    return this.take(this.chain.next({ count: commands.length, payload }));
  }

  /** Appends a batch with a plain value followed by a transfer, so that it contains both kinds of record. */
  addAfterValue(command: Command): number {
    const parts = [
      encodeValues(RecordType.Value, [Buffer.from('v')]),
      encodeValues(RecordType.Ledger, [encodeCommand(command)]),
    ];
    return this.take(this.chain.next({ count: 2, payload: Buffer.concat(parts) })) + 1;
  }

  /** Appends Raft no-op entries. */
  addNoOps(entries: number): void {
    for (let i = 0; i < entries; i++) this.take(this.chain.next({ kind: BatchKind.NoOp, payload: EMPTY }));
  }

  /** Moves all full pages of this many blocks out of the tree. */
  dropPages(blocks: number): void {
    const { tree } = this.machine.logTree;
    while (tree.blocks - tree.pagedBlocks >= blocks) {
      this.treePages.push(tree.nextPage(blocks).content);
      tree.dropPage(blocks);
    }
  }

  private take(batch: Buffer): number {
    const header = readHeader(batch);
    const outcomes = this.machine.apply(batch, header);
    this.batches.push({ batch, outcomes: header.count > 0 ? outcomes : EMPTY });
    return header.baseOffset;
  }

  private indexOf(offset: number): number | undefined {
    const at = this.batches.findIndex(({ batch }) => {
      const { baseOffset, count } = readHeader(batch);
      return offset >= baseOffset && offset < baseOffset + count;
    });
    return at < 0 ? undefined : at + 1;
  }

  private async load(fromIndex: number): Promise<readonly FetchedBatch[]> {
    this.loads += 1;
    await this.beforeLoad();
    return fromIndex < this.firstIndex ? [] : this.batches.slice(fromIndex - 1, fromIndex + 40);
  }
}

export function payment(id: string, amount: string, from = 'Alice', to = 'Bob'): Command {
  return {
    kind: 'transfer',
    id: { kind: 'text', text: id },
    debit: { name: from },
    credit: { name: to },
    amount: { text: amount },
    ledger: 'USD',
    code: 0,
    userData: 0n,
    metadata: EMPTY,
    flags: 0,
  };
}
