import { NodeError } from '../../src/errors/node-error';
import { type Committed } from '../../src/group/node-port';
import { type Command, decodeCommand, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { SnapshotReader } from '../../src/ledger/snapshot/snapshot-reader';
import { LedgerState } from '../../src/ledger/state';
import { Tables } from '../../src/ledger/tables/tables';
import { encodeValues, iterateChunks } from '../../src/log/chunk';
import { type CrossTransferPartition } from '../../src/partitions/cross/cross-transfer';
import { type Timeouts } from '../../src/platform/timers';
import { MILLISECOND, SECOND, type VirtualTime } from '../simulator/virtual-time';
import { type SeededRandom } from '../support/seeded-random';

/** A planted bug, which alters the records of a partition. */
export interface PlantedBug {
  /** Returns the command to apply instead, or undefined to respond OK without applying anything. */
  readonly rewrite?: (command: Command, tables: Tables) => Command | undefined;
}

export interface AppliedBatch {
  readonly time: number;
  readonly baseOffset: number;
  readonly payload: Buffer;
}

/** Maximum delay of a message that is not dropped. */
export const SLOWEST_SECONDS = 8;
const OK_ROW = Buffer.alloc(64);
OK_ROW.writeUInt16LE(0x8000, 2);

/** The committed state of a ledger partition. Its nodes are not simulated, only whether the partition responds. */
export class SimPartition {
  state: LedgerState;
  readonly batches: AppliedBatch[] = [];
  private tables: Tables;
  private index = 0;
  private time = SECOND;
  private offset = 0;

  constructor(
    readonly number: number,
    private readonly clock: VirtualTime,
    private readonly bug: PlantedBug,
  ) {
    this.tables = new Tables(number);
    this.state = new LedgerState(this.tables);
    this.state.switchRules(3);
  }

  /** Commits records, and checks the invariants after each one. */
  commit(commands: readonly Command[]): Committed {
    const { bug } = this;
    const baseOffset = this.offset;
    const rows = commands.map((command) => {
      const changed = bug.rewrite ? bug.rewrite(command, this.tables) : command;
      return changed === undefined ? OK_ROW : this.apply(changed);
    });
    this.index += 1;
    const outcomes = Buffer.concat(rows);
    return { index: this.index, term: 1, baseOffset, time: this.time, outcomes, leader: `p${this.number}` };
  }

  private apply(command: Command): Buffer {
    this.time = Math.max(this.time + 1, SECOND + this.clock.now);
    const payload = encodeValues(1, [encodeCommand(command)]);
    const batch = { time: this.time, baseOffset: this.offset, payload };
    const row = this.state.apply({ ...batch, kind: 'records' }, batch.payload);
    this.state.assertInvariants();
    this.batches.push(batch);
    this.offset += 1;
    return row;
  }

  /** Simulates a new leader that was restored from a snapshot, so any state that snapshots omit is lost. */
  restart(): void {
    const reader = new SnapshotReader(this.number + this.index);
    for (const chunk of this.state.snapshot()) reader.push(chunk);
    this.tables = reader.finish();
    this.state = new LedgerState(this.tables);
  }
}

/** Delivers records to partitions, and may delay, drop or duplicate them. Responses may be delayed or dropped. */
export class SimNetwork {
  /** Number of messages sent. */
  sent = 0;
  /** Called before each message is sent. */
  beforeSend: (count: number) => void = () => undefined;
  /** Partitions that are currently unreachable. */
  readonly silent = new Set<number>();
  faults = true;

  constructor(
    private readonly partitions: readonly SimPartition[],
    private readonly time: VirtualTime,
    private readonly random: SeededRandom,
  ) {}

  to(number: number): CrossTransferPartition {
    const partition = this.partitions[number];
    if (partition === undefined) throw new NodeError('GROUP_NOT_FOUND', `There is no partition ${number}.`);
    return { submit: (chunk) => this.send(partition, commandsOf(chunk)) };
  }

  private send(partition: SimPartition, commands: readonly Command[]): Promise<Committed> {
    this.beforeSend(this.sent++);
    return new Promise((resolve, reject) => {
      const { random, time } = this;
      const late = (): void => reject(new NodeError('OUTCOME_UNKNOWN', 'No answer came in time.'));
      const times = this.faults && random.chance(0.1) ? random.below(3) : 1;
      for (let i = 0; i < times; i++) {
        const isSlow = this.faults && random.chance(0.1);
        time.after((1 + random.below(isSlow ? SLOWEST_SECONDS * 1_000 : 5)) * MILLISECOND, () => {
          if (this.silent.has(partition.number)) return;
          const committed = partition.commit(commands);
          const isHeard = !this.faults || !random.chance(0.1);
          if (isHeard) time.after((1 + random.below(5)) * MILLISECOND, () => resolve(committed));
        });
      }
      time.after(300 * MILLISECOND, late);
    });
  }
}

function commandsOf(chunk: Buffer): Command[] {
  return [...iterateChunks(chunk)].flatMap((part) =>
    Array.from({ length: part.count }, (_, i) => commandOf(part.record(i))),
  );
}

function commandOf(record: Buffer): Command {
  const command = decodeCommand(record);
  if (command === undefined) throw new Error('The driver sent a record that cannot be decoded.');
  return command;
}

export function crossTransferClock(time: VirtualTime): Timeouts {
  return {
    now: () => time.now / MILLISECOND,
    after: (ms, task) => time.after(ms * MILLISECOND, task),
  };
}
