/**
 * Makes ids unique across the partitions of a ledger. At any time, exactly one partition has the right to use an id. At
 * first this is the id's home partition (see id-placement.ts), so a transfer whose payer is in the home partition needs
 * no extra step.
 *
 * Any other partition claims the id before the transfer is written. A claim is a system record in the partition that
 * has the id. If the id is unused there, that partition records which partition receives the id, and from then on
 * postpones transfers with this id. A refusal can leave an id unused, so the id may move again. The stored claims form
 * a chain from the home to the current owner. Each move has a generation number, so that a partition can tell whether
 * an id is really coming back or a message was merely delayed. Claims are idempotent and need no cleanup, so a node can
 * fail at any step.
 */
import { type ClaimIdCommand } from '../ledger/commands/commands';
import { type TransferId } from '../ledger/commands/identifiers';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/records/outcome-row';
import { ResultCode } from '../ledger/commands/result-codes';
import { homeOfId } from '../ledger/commands/id-placement';
import { type PartitionSet } from './partition-set';
import { NodeError } from '../errors/node-error';
import { type CrossTransferPartition } from './cross/cross-transfer';
import { CrossTransferBatcher } from './cross/cross-transfer-batcher';
import { waitAtMostOn } from '../platform/timers';
import { partitionOf } from './cross/cross-transfer-ports';

export interface WantedId {
  readonly id: TransferId;
  readonly isTransaction: boolean;
  /** The partition that wants to use the id. */
  readonly partition: number;
}

interface Step {
  readonly wanted: WantedId;
  readonly command: ClaimIdCommand;
}

/**
 * Maximum length of the chain of owners that a claim follows. A chain gets this long only if an id was refused in many
 * partitions, or while callers compete for it.
 */
const MAX_STEPS = 256;
const MAX_CLAIMS_PER_WRITE = 4_096;
/**
 * How long new claims wait for the response to the previous chunk before they are sent anyway. The wait is long, so
 * that a slow leader is not sent even more chunks.
 */
const LINGER_MS = 1_000;

export class IdClaims {
  private isPrepared = false;
  private readonly batchers = new Map<number, CrossTransferBatcher>();

  constructor(private readonly partitions: PartitionSet) {}

  /** Whether `prepare` has succeeded. */
  get areCurrent(): boolean {
    return this.isPrepared;
  }

  /**
   * Brings this node's replicas up to date, once all partitions serve. Only the replicas show the ids that have no claim,
   * after an upgrade, a restore or `repartition`. Every later id has one, so this is needed only once.
   */
  async prepare(remainingMs: () => number): Promise<void> {
    if (this.isPrepared) return;
    const { partitions } = this;
    await partitions.servedRules.until(partitions.all, remainingMs());
    await partitions.catchUp(remainingMs());
    this.isPrepared = true;
  }

  /** Claims each id for the partition that wants to use it. Resolves to the ids that were denied. */
  async claim(ids: readonly WantedId[], remainingMs: () => number): Promise<ReadonlySet<WantedId>> {
    const denials = new Set<WantedId>();
    const claimStepsFor = (wanted: WantedId, from: number, generation: number): Step[] => {
      const { id, isTransaction, partition: to } = wanted;
      return from === to ? [] : [{ wanted, command: { kind: 'claim_id', id, isTransaction, from, to, generation } }];
    };
    let steps = ids.flatMap((wanted) =>
      claimStepsFor(wanted, homeOfId(wanted.id, this.partitions.combinedReader.placement), 0),
    );
    for (let round = 0; steps.length > 0 && round < MAX_STEPS; round++) {
      steps = (await this.submit(steps, remainingMs())).flatMap(([{ wanted, command }, outcome]) => {
        if (outcome.result !== ResultCode.OK) {
          denials.add(wanted);
          return [];
        }
        const { debitHandle: owner, creditHandle: generation } = outcome;
        return owner === command.from ? [] : claimStepsFor(wanted, owner, generation);
      });
    }
    for (const { wanted } of steps) denials.add(wanted);
    return denials;
  }

  private async submit(steps: readonly Step[], timeoutMs: number): Promise<readonly (readonly [Step, OutcomeRow])[]> {
    const writes = this.partitions.all.flatMap((partition) => {
      const partitionSteps = steps.filter(({ command }) => command.from === partition);
      return Array.from({ length: Math.ceil(partitionSteps.length / MAX_CLAIMS_PER_WRITE) }, async (_, i) => {
        const claimBatch = partitionSteps.slice(i * MAX_CLAIMS_PER_WRITE, (i + 1) * MAX_CLAIMS_PER_WRITE);
        const submitted = this.batcherFor(partition).submit(claimBatch.map(({ command }) => command));
        const applied = await waitAtMostOn(this.partitions.time, timeoutMs, submitted);
        if (!applied) throw notClaimedError(partition);
        return claimBatch.map(
          (step, at) => [step, decodeOutcomeRow(applied.outcomes, at * OUTCOME_ROW_BYTES)] as const,
        );
      });
    });
    return (await Promise.all(writes)).flat();
  }

  /**
   * Returns the batcher that combines the claims of concurrent calls into one chunk. Claims are system records, which
   * cannot share a log entry with transfers, so each unbatched claim would cost its own entry and sync.
   */
  private batcherFor(partition: number): CrossTransferBatcher {
    const { partitions } = this;
    const existingBatcher = this.batchers.get(partition);
    if (existingBatcher) return existingBatcher;
    const target = (): CrossTransferPartition => partitionOf(partitions.port(partition), 'system');
    const batcher = new CrossTransferBatcher(partition, target, undefined, partitions.time, LINGER_MS);
    this.batchers.set(partition, batcher);
    return batcher;
  }
}

function notClaimedError(partition: number): NodeError {
  const message = `Partition ${partition}, which has an id of this write, did not respond in time. The write was not done; try again.`;
  return new NodeError('NO_LEADER', message, { retryAfterMs: 500 });
}
