import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { SnapshotFormatError } from '../../src/ledger/snapshot/snapshot-format';
import { BatchKind, readHeader } from '../../src/log/batch';
import { encodeValues } from '../../src/log/chunk';
import { CHECK_INTERVAL_ENTRIES, CHECKS_KEPT, LogTree, LogTreeReader } from '../../src/group/integrity/log-tree';
import { leafOf, sha256 } from '../../src/proof/merkle-tree';
import { LedgerMachine } from '../../src/group/ledger-machine';
import { BatchChain } from '../support/batch-chain';

const usd = encodeCommand({
  kind: 'create_ledger',
  code: 'USD',
  scale: 2,
  autoOpen: false,
  rounding: 0,
  defaultMinBalance: 0n,
  defaultMaxBalance: undefined,
});

const EMPTY = Buffer.alloc(0);

const machineOf = (seed: number): LedgerMachine =>
  new LedgerMachine({ write: () => undefined, sync: async () => undefined }, seed);

/** One log that is shared by all machines, with both records and Raft's own entries. */
class Log {
  private readonly chain = new BatchChain();

  apply(machines: readonly LedgerMachine[], entries: number): void {
    for (let i = 0; i < entries; i++) {
      const payload = encodeValues(i % 3 === 0 ? 1 : 0, [i % 3 === 0 ? usd : Buffer.from(`v${i}`)]);
      const batch = this.chain.next(
        i % 5 === 4 ? { kind: BatchKind.NoOp, payload: EMPTY } : { kind: BatchKind.Records, count: 1, payload },
      );
      for (const machine of machines) machine.apply(batch, readHeader(batch));
    }
  }
}

async function* inPieces(chunks: Iterable<Buffer>, size: number): AsyncGenerator<Buffer> {
  const whole = Buffer.concat([...chunks]);
  for (let at = 0; at < whole.length; at += size) yield whole.subarray(at, at + size);
}

const rootOf = (machine: LedgerMachine): string => machine.logTree.tree.root().toString('hex');

describe('the Merkle tree over the log', () => {
  test('has the same root and checks on every node', () => {
    const [one, other] = [machineOf(1), machineOf(99)];
    new Log().apply([one, other], CHECK_INTERVAL_ENTRIES * 2 + 3);
    expect(one.logTree.tree.size).toBe(CHECK_INTERVAL_ENTRIES * 2 + 3);
    expect(rootOf(one)).toBe(rootOf(other));
    expect(one.logTree.checks.map(({ index }) => index)).toEqual([CHECK_INTERVAL_ENTRIES, CHECK_INTERVAL_ENTRIES * 2]);
    expect(one.logTree.checks).toEqual(other.logTree.checks);
  });

  test('covers outcomes: a different outcome gives a different leaf', () => {
    const batch = new BatchChain().next({ payload: encodeValues(0, [Buffer.from('v')]) });
    const header = readHeader(batch);
    expect(leafOf(header, Buffer.alloc(64, 1))).not.toEqual(leafOf(header, Buffer.alloc(64, 2)));
    // An entry without records has no stored outcomes, so any that are passed in are ignored.
    const own = { kind: BatchKind.System, count: 0, hash: header.hash };
    expect(leafOf(own, Buffer.alloc(64, 1))).toEqual(leafOf(own, Buffer.alloc(0)));
  });

  test('keeps the newest checks only', () => {
    const machine = machineOf(1);
    new Log().apply([machine], CHECK_INTERVAL_ENTRIES * (CHECKS_KEPT + 2));
    expect(machine.logTree.checks).toHaveLength(CHECKS_KEPT);
    expect(machine.logTree.checks[0]!.index).toBe(CHECK_INTERVAL_ENTRIES * 3);
  });

  test.each([1, 7, 16, 1000, 1 << 20])(
    'is written to a snapshot in pieces of %i bytes, and continues after a restore',
    async (size) => {
      const [one, restored] = [machineOf(1), machineOf(2)];
      const log = new Log();
      log.apply([one], CHECK_INTERVAL_ENTRIES + 77);
      const { nextOffset } = one;
      const chunks = one.snapshot();
      log.apply([one], 50);
      await restored.restore(inPieces(chunks, size), { nextOffset });
      expect(restored.logTree.tree.size).toBe(CHECK_INTERVAL_ENTRIES + 77);
      expect(restored.logTree.checks).toEqual([]);
    },
  );

  test('a restored machine reaches the same root and checks as one that was not restored', async () => {
    const [one, restored] = [machineOf(1), machineOf(2)];
    const log = new Log();
    log.apply([one], 200);
    await restored.restore(inPieces(one.snapshot(), 4096), { nextOffset: one.nextOffset });
    log.apply([one, restored], CHECK_INTERVAL_ENTRIES);
    expect(rootOf(restored)).toBe(rootOf(one));
    expect(restored.logTree.checks).toEqual(one.logTree.checks);
  });

  test('refuses entries out of order', () => {
    const batch = new BatchChain().next({ kind: BatchKind.NoOp, payload: EMPTY });
    const history = new LogTree();
    const header = readHeader(batch);
    const slice = (): Buffer => sha256(Buffer.alloc(0));
    history.append(header, Buffer.alloc(0), slice);
    expect(() => history.append(header, Buffer.alloc(0), slice)).toThrow('Entry 1 was applied instead of entry 2.');
  });

  test('refuses a snapshot with a missing or incomplete tree', () => {
    const reader = new LogTreeReader();
    expect(() => reader.take(Buffer.alloc(16, 1))).toThrow(SnapshotFormatError);
    const half = new LogTreeReader();
    half.take(Buffer.concat([...new LogTree().capture()]).subarray(0, 10));
    expect(() => half.finish()).toThrow('it ends within the log tree');
  });
});
