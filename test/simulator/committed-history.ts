import { LogDamageError } from '../../src/log/log-errors';
import type { LogStore } from '../../src/log/log-store';
import { BatchKind, payloadOf, readHeader } from '../../src/log/batch';
import type { LedgerReader } from '../../src/ledger/reader';
import { isOutcomeRowSet, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import type { LedgerMachine } from '../../src/group/ledger-machine';
import { OutcomeDamageError } from '../../src/group/storage/outcome-manager';
import { ModelOfLog } from '../ledger/model/model-of-log';
import type { DamageTracker } from './damage-tracker';
import type { GroupMember } from './group-member';
import { expectBalanced } from './money-checks';
import { PositionHistory } from './position-history';
import { ProducedHistory } from './produced-history';
import { RecordHistory } from './record-history';
import type { SimNode } from './sim-node';
import { decidedAt } from './sim-rules';
import { violated } from './violation';

/**
 * Checking all invariants of a state takes time in proportion to its transfers, so it is not done after every batch.
 */
const INVARIANT_INTERVAL = 16;
/**
 * Hashing a state is also expensive. A state that has diverged stays diverged, so it is still detected a few batches
 * later.
 */
const STATE_INTERVAL = 4;

export interface CommittedEntry {
  readonly term: number;
  /** The term of the first node that knew the entry was committed. It was committed in that term or an earlier one. */
  readonly knownIn: number;
  readonly hash: string;
  /** Hash of the ledger's state after the entry was applied. */
  readonly state: string;
  readonly batch: Buffer;
  readonly outcomes: Buffer;
  /** Offset of the first record, or undefined if the batch has no records. */
  readonly offset: number | undefined;
}

/**
 * The committed entries of the cluster, each as the first node applied it. Every other node, every replay and every
 * snapshot must always agree with this history (state machine safety).
 */
export class CommittedHistory {
  readonly records = new RecordHistory();
  readonly produced = new ProducedHistory();
  readonly positions = new PositionHistory();
  private readonly entries: (CommittedEntry | undefined)[] = [];
  private readonly model = new ModelOfLog();
  private newest: LedgerMachine | undefined;
  applied = 0;

  /**
   * @param isPartition true for one partition of a partitioned ledger, whose cross-partition steps the reference model
   * does not cover
   */
  constructor(private readonly isPartition: boolean) {}

  get lastIndex(): number {
    return this.entries.length - 1;
  }

  at(index: number): CommittedEntry | undefined {
    return this.entries[index];
  }

  all(): readonly CommittedEntry[] {
    return this.entries.filter((entry) => entry !== undefined);
  }

  /**
   * Returns the state of the node that first applied the last entry. It remains readable after that process has ended.
   */
  newestState(): LedgerReader {
    return this.newest!.reader;
  }

  /**
   * Records that a node has applied a batch. `machine` is its state immediately afterward.
   * @returns true if the node is the first to apply it
   */
  take({ name, running }: GroupMember, batch: Buffer, outcomes: Buffer, machine: LedgerMachine): boolean {
    const header = readHeader(batch);
    const { index, term } = header;
    const knownIn = running!.replica.status().term;
    this.applied += 1;
    const hash = header.hash.toString('latin1');
    const known = this.entries[index];
    if (!known) {
      if (index > 1 && !this.entries[index - 1])
        violated('dense history', `${name} applied ${index}, not ${index - 1}`);
      const offset = header.kind === BatchKind.Records ? header.baseOffset : undefined;
      this.entries[index] = {
        term,
        knownIn,
        hash,
        state: machine.hash(),
        batch: Buffer.from(batch),
        outcomes: Buffer.from(outcomes),
        offset,
      };
      expectBalanced(name, index, machine.reader);
      this.newest = machine;
      if (!this.isPartition) this.judge(batch, outcomes, machine);
      else if (index % INVARIANT_INTERVAL === 0) machine.assertInvariants();
      return true;
    }
    if (known.term !== term || known.hash !== hash) {
      violated('state machine safety', `${name} applied another entry ${index} (term ${term}) than term ${known.term}`);
    }
    if (!known.outcomes.equals(outcomes)) violated('determinism', `${name} decided otherwise about entry ${index}`);
    if (index % STATE_INTERVAL === 0) this.expectState(name, index, machine.hash());
    return false;
  }

  /**
   * Checks every outcome against a reference model that was written from the documented rules, independently of the
   * server.
   */
  private judge(batch: Buffer, outcomes: Buffer, { reader, rulesVersion }: LedgerMachine): void {
    const { kind, time, baseOffset } = readHeader(batch);
    const commands = byTheRules(() => this.model.take(batch, outcomes, decidedAt(time, rulesVersion), rulesVersion));
    if (kind === BatchKind.Records) this.records.committed(baseOffset, commands, outcomes, reader);
    if (kind === BatchKind.Records) this.produced.committed(baseOffset, payloadOf(batch));
    if (kind === BatchKind.System) this.positions.committed(commands, reader);
  }

  /** Checks that the balances and holds in the cluster's final state match the reference model. */
  expectModel(reader: LedgerReader): void {
    byTheRules(() => this.model.expectState(reader));
  }

  /** Checks the state of a node at `index`, however the node reached that index. */
  expectState(name: string, index: number, state: string): void {
    const known = this.entries[index];
    if (known && known.state !== state) violated('determinism', `${name} has another state at index ${index}`);
  }

  /**
   * Checks the outcomes that a node stores next to its log for consumers. If its disk is corrupt, the node must report
   * that and fetch the outcomes from a peer. Peers that were restored from a snapshot lack older outcomes, because
   * snapshots don't include them. If no peer has them, the node must keep reporting the corruption.
   */
  async expectOutcomes(
    node: SimNode,
    group: number,
    peers: readonly GroupMember[],
    damage: DamageTracker,
  ): Promise<true> {
    const { storage } = node.members[group]!.running!;
    const kept = node.runtimeOf(group)!.outcomes;
    for (let index = storage.log.firstIndex; index <= this.lastIndex; index += 1) {
      const { offset, batch, outcomes } = this.entries[index]!;
      if (offset === undefined) continue;
      const read = async (): Promise<Buffer> => {
        const rows = await kept.read(offset, outcomes.length / OUTCOME_ROW_BYTES, [batch]);
        // Zeros in place of an outcome mean that it is missing. A reader of records detects that and requests a repair.
        for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) {
          const isMissing = isOutcomeRowSet(outcomes, at) && !isOutcomeRowSet(rows, at);
          if (isMissing) throw kept.damageAt(offset + at / OUTCOME_ROW_BYTES);
        }
        return rows;
      };
      const rows = await read().catch(async (error: unknown) => {
        if (!(error instanceof OutcomeDamageError) || !damage.wasHurt(node)) throw error;
        // The first call may join a repair whose request to a peer was lost before the faults ended.
        if ((await kept.repair(error)) || (await kept.repair(error))) return read();
        // Until its next start, the node cannot tell which batch is affected.
        if (await isDamagedAt(storage.log, index)) return undefined;
        const isHeld = peers.some(({ running }) => running !== undefined && running.storage.log.firstIndex <= index);
        if (isHeld) violated('outcomes are kept', `${node.name} gets no outcomes of ${index} from its peers`);
        return undefined;
      });
      if (rows && !rows.equals(outcomes))
        violated('outcomes are kept', `${node.name} tells another outcome of the records of ${index}`);
    }
    return true;
  }
}

function byTheRules<T>(judge: () => T): T {
  try {
    return judge();
  } catch (error) {
    violated('the rules of money', (error as Error).message);
  }
}

async function isDamagedAt(log: Pick<LogStore, 'read'>, index: number): Promise<boolean> {
  try {
    await log.read(index, 1);
    return false;
  } catch (error) {
    if (error instanceof LogDamageError) return true;
    throw error;
  }
}
