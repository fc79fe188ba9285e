import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import type { FetchedBatch } from '../../src/log/fetched-batches';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { LogDamageError } from '../../src/log/log-errors';
import { OutcomeStore } from '../../src/log/outcomes';
import { SegmentedLog } from '../../src/log/segmented-log';
import { readHeader } from '../../src/log/batch';
import { LedgerMachine } from '../../src/group/ledger-machine';
import { firstMissingOutcome, OutcomeDamageError, OutcomeManager } from '../../src/group/storage/outcome-manager';
import { openAccount } from '../ledger/ledger-under-test';
import { BatchChain } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { recordedEvents } from '../node/recorded-events';

const DIR = '/log';
const RECORDS = 6;

/** A node whose outcomes are on a disk that the test can corrupt, along with a peer's copy. */
class Node {
  readonly events = recordedEvents();
  fromPeers: readonly FetchedBatch[] | Error = new Error('no peer answers');

  private constructor(
    readonly files: FaultyFiles,
    readonly log: SegmentedLog,
    readonly outcomes: OutcomeStore,
    readonly batch: Buffer,
    readonly rows: Buffer,
  ) {}

  static async make(): Promise<Node> {
    const files = new FaultyFiles();
    const fail = (error: unknown): never => {
      throw error;
    };
    const log = await SegmentedLog.open({ dir: DIR, files, group: 0, segmentBytes: 8_192, onFatal: fail });
    const outcomes = await OutcomeStore.open({ log, files });
    const machine = new LedgerMachine(outcomes, 1);
    const commands = Array.from({ length: RECORDS }, (_, at) => encodeCommand(openAccount(`a${at}`)));
    const payload = encodeValues(RecordType.Ledger, commands);
    const batch = new BatchChain().next({ count: RECORDS, payload });
    log.append(batch);
    const rows = Buffer.from(machine.apply(batch, readHeader(batch)));
    await log.sync();
    await outcomes.sync();
    return new Node(files, log, outcomes, batch, rows);
  }

  readonly manager = new OutcomeManager({
    log: {
      firstOffset: 0,
      indexOfOffset: (offset) => this.log.indexOfOffset(offset),
      read: (from, bytes) => this.log.read(from, bytes),
    },
    outcomes: {
      read: (offset, count) => this.outcomes.read(offset, count),
      write: (offset, rows) => this.outcomes.write(offset, rows),
      placeOf: (offset) => this.outcomes.placeOf(offset),
    },
    fromPeers: async () => {
      if (this.fromPeers instanceof Error) throw this.fromPeers;
      return this.fromPeers;
    },
    events: this.events,
  });

  rot(offset: number, byte: number): void {
    this.inode.rot(offset * OUTCOME_ROW_BYTES + byte, 1);
  }

  get inode() {
    return this.files.inode(`${DIR}/00000000000000000001.log.outcomes`);
  }

  async damage(): Promise<OutcomeDamageError> {
    const error: unknown = await this.manager.read(0, RECORDS, [this.batch]).catch((thrown: unknown) => thrown);
    if (error instanceof OutcomeDamageError) return error;
    throw new Error('The damage was not found.');
  }
}

describe('OutcomeManager', () => {
  test('returns the outcomes that apply produced', async () => {
    const node = await Node.make();
    expect(await node.manager.read(0, RECORDS, [node.batch])).toEqual(node.rows);
    expect(await node.manager.read(2, 3, [node.batch])).toEqual(node.rows.subarray(128, 320));
    expect(firstMissingOutcome(node.batch, node.rows)).toBe(-1);
  });

  test('never returns a row with a flipped bit, and reports the file and byte', async () => {
    const node = await Node.make();
    for (let byte = 0; byte < OUTCOME_ROW_BYTES; byte++) {
      node.rot(3, byte);
      const damage = await node.damage();
      expect(damage.offset).toBe(3);
      expect(damage.message).toContain(`.log.outcomes from byte ${3 * OUTCOME_ROW_BYTES} on`);
      node.rot(3, byte);
    }
    expect(await node.manager.read(0, RECORDS, [node.batch])).toEqual(node.rows);
  });

  test('never returns a misplaced row, and reports a lost row as missing', async () => {
    const node = await Node.make();
    node.inode.write(node.rows.subarray(0, 64), 64);
    expect((await node.damage()).offset).toBe(1);
    node.inode.truncate(130);
    node.inode.write(node.rows.subarray(64, 128), 64);
    node.inode.write(Buffer.alloc(2), 128);
    expect(firstMissingOutcome(node.batch, await node.manager.read(0, RECORDS, [node.batch]))).toBe(2);
  });

  test('reports without failing that it cannot repair outcomes if the log is damaged there too', async () => {
    const node = await Node.make();
    node.fromPeers = [{ batch: node.batch, outcomes: node.rows }];
    node.rot(2, 8);
    const damage = await node.manager.read(0, RECORDS, [node.batch]).catch((error: unknown) => error);
    expect(damage).toBeInstanceOf(OutcomeDamageError);
    const where = { file: '/log/1.log', position: 512, fromIndex: 1, toIndex: 1 };
    const broken = new LogDamageError(where, 'A batch does not have the CRC that its header states.');
    const search = jest.spyOn(node.log, 'indexOfOffset').mockRejectedValue(broken);
    expect(await node.manager.repair(damage as OutcomeDamageError)).toBe(false);
    expect(node.events.of('warn')).toMatchObject([{ fields: { offset: 2, err: broken } }]);
    search.mockRestore();
    expect(await node.manager.repair(damage as OutcomeDamageError)).toBe(true);
  });

  test("rewrites one batch's outcomes from a peer's, but only if they are valid", async () => {
    const node = await Node.make();
    node.rot(3, 40);
    const damage = await node.damage();
    expect(await node.manager.repair(damage)).toBe(false);
    const bad = Buffer.from(node.rows);
    bad[10] = bad[10]! ^ 1;
    node.fromPeers = [{ batch: node.batch, outcomes: bad }];
    expect(await node.manager.repair(damage)).toBe(false);
    node.fromPeers = [{ batch: new BatchChain().next({ count: RECORDS }), outcomes: node.rows }];
    expect(await node.manager.repair(damage)).toBe(false);
    node.fromPeers = [{ batch: node.batch, outcomes: node.rows }];
    expect(await Promise.all([node.manager.repair(damage), node.manager.repair(damage)])).toEqual([true, true]);
    expect(await node.manager.read(0, RECORDS, [node.batch])).toEqual(node.rows);
    await node.outcomes.sync();
    expect(node.inode.bytes.subarray(0, node.rows.length)).toEqual(node.rows);
  });
});
