import { OutcomeManager, OutcomeDamageError, firstMissingOutcome } from '../../src/group/storage/outcome-manager';
import { LedgerMachine } from '../../src/group/ledger-machine';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { isOutcomeRowSet, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import type { PackedTransfer } from '../../src/ledger/codecs/packed-rows';
import { RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { readHeader } from '../../src/log/batch';
import { encodeRows, encodeValues, RecordType } from '../../src/log/chunk';
import { OutcomeStore } from '../../src/log/outcomes';
import { SegmentedLog } from '../../src/log/segmented-log';
import type { FetchedBatch } from '../../src/log/fetched-batches';
import { createLedger, openAccount, packed, transfer, uuid } from '../ledger/ledger-under-test';
import { recordedEvents } from '../node/recorded-events';
import { BatchChain } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';
import { encodePackedRows } from '../support/record-bytes';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';

const SEED = testSeed('LEDGER_DERIVABLE_OUTCOMES_SEED');
const NEWEST = RULES_VERSIONS.length;
const DIR = '/log';

interface Applied {
  readonly batch: Buffer;
  /** One row for each record, as `apply` returned them. */
  readonly rows: Buffer;
}

/** A node that applies a log and stores the outcomes next to it. */
class Node {
  private constructor(
    readonly files: FaultyFiles,
    readonly log: SegmentedLog,
    readonly outcomes: OutcomeStore,
    readonly machine: LedgerMachine,
  ) {}

  static async start(files = new FaultyFiles(), rules = NEWEST): Promise<Node> {
    const onFatal = (error: unknown): never => {
      throw error;
    };
    const log = await SegmentedLog.open({ dir: DIR, files, group: 0, segmentBytes: 128 << 10, onFatal });
    const outcomes = await OutcomeStore.open({ log, files });
    return new Node(files, log, outcomes, new LedgerMachine(outcomes, 1, undefined, undefined, rules));
  }

  fromPeers: readonly FetchedBatch[] = [];

  get manager(): OutcomeManager {
    const { log, outcomes } = this;
    return new OutcomeManager({ log, outcomes, fromPeers: async () => this.fromPeers, events: recordedEvents() });
  }

  take(batch: Buffer): Applied {
    if (readHeader(batch).index > this.log.lastIndex) this.log.append(batch);
    return { batch, rows: Buffer.from(this.machine.apply(batch, readHeader(batch))) };
  }

  /** Restarts on the same disk after a power loss, and reapplies the log. */
  async afterPowerLoss(random: SeededRandom, applied: readonly Applied[]): Promise<Node> {
    const again = await Node.start(this.files.afterPowerLoss(random));
    for (const { batch, rows } of applied) expect(again.take(batch).rows.equals(rows)).toBe(true);
    return again;
  }
}

/** Generates batches of chunks in which most packed transfers are derivable. */
class BatchGenerator {
  private readonly chain = new BatchChain();
  private next = 1;

  constructor(private readonly random: SeededRandom) {}

  /** Accounts 1 to 6, and 7 and 8 in another ledger. Account 6 has a maximum that is soon reached. */
  begin(): Buffer {
    const commands = [createLedger('USD'), createLedger('EUR')];
    for (let i = 1; i <= 5; i++) commands.push(openAccount(`a${i}`, { min: 'none' }));
    commands.push(openAccount('small', { min: 'none', max: '2' }));
    for (let i = 7; i <= 8; i++) commands.push(openAccount(`a${i}`, { min: 'none', ledger: 'EUR' }));
    return this.batch([encodeValues(RecordType.Ledger, commands.map(encodeCommand))], commands.length);
  }

  mixed(): Buffer {
    const chunks: Buffer[] = [];
    let count = 0;
    for (let left = 1 + this.random.below(3); left > 0; left--) {
      const records = 1 + this.random.below(600);
      chunks.push(this.chunk(records));
      count += records;
    }
    return this.batch(chunks, count);
  }

  derivable(count: number): Buffer {
    return this.batch([this.packed(count, 0)], count);
  }

  private batch(chunks: readonly Buffer[], count: number): Buffer {
    return this.chain.next({ count, payload: Buffer.concat(chunks) });
  }

  private chunk(records: number): Buffer {
    const kind = this.random.below(10);
    if (kind > 1) return this.packed(records, this.random.chance(0.3) ? 0.01 : 0);
    const values = Array.from({ length: records }, () => {
      const command = transfer({ id: uuid(this.next++), from: 1, to: 2, amount: '0.01' });
      return kind === 0 ? Buffer.from('a value') : encodeCommand(command);
    });
    return encodeValues(kind === 0 ? RecordType.Value : RecordType.Ledger, values);
  }

  /** @param invalidRows number of transfers that are not derivable */
  private packed(records: number, invalidRows: number): Buffer {
    const inEuro = this.random.chance(0.2);
    const rows = Array.from({ length: records }, () => {
      const [from, to] = inEuro ? [7, 8] : [1 + this.random.below(3), 4 + this.random.below(2)];
      const amount = this.random.chance(0.1) ? 2n ** 70n : BigInt(1 + this.random.below(1000));
      const row = packed(this.next++, from, to, amount, { userData: BigInt(this.random.below(9)), code: 3 });
      return this.random.chance(invalidRows) ? this.unlike(row) : row;
    });
    return encodeRows(encodePackedRows(rows));
  }

  private unlike(row: PackedTransfer): PackedTransfer {
    const earlier = packed(1 + this.random.below(this.next), row.debitHandle, row.creditHandle, row.amount);
    const others: PackedTransfer[] = [
      earlier,
      { ...row, flags: 1 },
      { ...row, flags: 8 },
      { ...row, creditHandle: 6, flags: 8 },
      { ...row, creditHandle: 6, amount: 150n },
      { ...row, creditHandle: 99 },
      { ...row, debitHandle: 7, creditHandle: 8 },
      { ...row, debitHandle: 1, creditHandle: 7 },
    ];
    return others[this.random.below(others.length)]!;
  }
}

/** Reads random ranges and the whole range, and compares them with the applied outcomes. */
async function expectSame(node: Node, applied: readonly Applied[], random: SeededRandom): Promise<void> {
  const rows = Buffer.concat(applied.map((one) => one.rows));
  const total = rows.length / OUTCOME_ROW_BYTES;
  const ranges = Array.from({ length: 20 }, () => {
    const from = random.below(total);
    return [from, from + 1 + random.below(total - from)] as const;
  });
  for (const [from, to] of [[0, total] as const, ...ranges]) {
    const batches = applied.map(({ batch }) => batch).filter((batch) => overlaps(batch, from, to));
    const found = await node.manager.read(from, to - from, batches);
    const isSame = found.equals(rows.subarray(from * OUTCOME_ROW_BYTES, to * OUTCOME_ROW_BYTES));
    expect([SEED, from, to, isSame]).toEqual([SEED, from, to, true]);
  }
}

function overlaps(batch: Buffer, from: number, to: number): boolean {
  const { baseOffset, count } = readHeader(batch);
  return baseOffset < to && baseOffset + count > from;
}

function rowsIn(rows: Buffer): number {
  let found = 0;
  for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) if (isOutcomeRowSet(rows, at)) found++;
  return found;
}

async function damageIn(node: Node, batch: Buffer, offset: number, count: number): Promise<OutcomeDamageError> {
  const error: unknown = await node.manager.read(offset, count, [batch]).catch((thrown: unknown) => thrown);
  if (error instanceof OutcomeDamageError) return error;
  throw new Error('The damage was not found.');
}

test('stored outcomes survive segment changes, restarts and torn writes', async () => {
  const random = new SeededRandom(SEED);
  const life = new BatchGenerator(random);
  let node = await Node.start();
  const applied = [node.take(life.begin())];
  for (let round = 0; round < 4; round++) {
    for (let i = 0; i < 8; i++) {
      applied.push(node.take(life.mixed()));
      if (random.chance(0.2)) await node.outcomes.sync();
    }
    await expectSame(node, applied, random);
    await node.log.sync();
    node = await node.afterPowerLoss(random, applied);
    await expectSame(node, applied, random);
  }
  expect(node.log.segmentViews().length).toBeGreaterThan(3);
  const stored = await node.outcomes.read(0, node.log.nextOffset);
  expect(rowsIn(stored)).toBeLessThan(0.8 * rowsIn(Buffer.concat(applied.map(({ rows }) => rows))));
}, 60_000);

describe('a chunk of derivable transfers', () => {
  const COUNT = 1_000;

  async function withDerivable(rules?: number) {
    const life = new BatchGenerator(new SeededRandom(1));
    const node = await Node.start(undefined, rules);
    node.take(life.begin());
    const { batch, rows } = node.take(life.derivable(COUNT));
    await node.outcomes.sync();
    const { baseOffset } = readHeader(batch);
    return { node, batch, rows, baseOffset };
  }

  test('is stored as one row', async () => {
    const { node, baseOffset } = await withDerivable();
    expect(rowsIn(await node.outcomes.read(baseOffset, COUNT))).toBe(1);
  });

  test('has all its rows as long as an older program may have to read them', async () => {
    const { node, rows, baseOffset } = await withDerivable(2);
    expect(await node.outcomes.read(baseOffset, COUNT)).toEqual(rows);
  });

  test('is damaged or missing if that row is, and can be fetched from a peer', async () => {
    const { node, batch, rows, baseOffset } = await withDerivable();
    const file = node.files.inode(node.outcomes.placeOf(baseOffset)!.file);
    const { position } = node.outcomes.placeOf(baseOffset)!;
    for (let byte = 0; byte < OUTCOME_ROW_BYTES; byte++) {
      file.rot(position + byte, 1 << (byte % 8));
      expect((await damageIn(node, batch, baseOffset, COUNT)).offset).toBe(baseOffset);
      const later = await node.manager.read(baseOffset + 5, 5, [batch]);
      expect(later.equals(Buffer.alloc(5 * OUTCOME_ROW_BYTES))).toBe(true);
      file.rot(position + byte, 1 << (byte % 8));
    }
    expect(await node.manager.read(baseOffset, COUNT, [batch])).toEqual(rows);
    file.write(Buffer.alloc(OUTCOME_ROW_BYTES), position);
    expect(firstMissingOutcome(batch, await node.manager.read(baseOffset, COUNT, [batch]))).toBe(0);
    node.fromPeers = [{ batch, outcomes: rows }];
    expect(await node.manager.repair(node.manager.damageAt(baseOffset))).toBe(true);
    expect(await node.manager.read(baseOffset, COUNT, [batch])).toEqual(rows);
  });
});
