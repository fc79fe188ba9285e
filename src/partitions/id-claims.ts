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
import { pause, waitAtMostOn } from '../platform/timers';
import { partitionOf } from './cross/cross-transfer-ports';
import { COORDINATOR_VERSION, PARTITION_GUARANTEES_VERSION } from '../ledger/commands/versions';

export interface WantedId {
  readonly id: TransferId;
  readonly isTransaction: boolean;
  /** The partition that wants to use the id. */
  readonly partition: number;
}

/** Why a partition did not get an id. */
export type Denial =
  | { readonly kind: 'used'; readonly partition: number }
  /** The result is PARTITION_UNAVAILABLE if the claim should be retried later. */
  | { readonly kind: 'refused'; readonly result: ResultCode };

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
/**
 * How often to check whether all partitions have activated the new rules. Partition 0 activates them first, and the
 * others follow shortly.
 */
const RULES_POLL_MS = 20;

export class IdClaims {
  /** The rules version that all partitions are known to have, or 0 until they support claims. */
  private version = 0;
  private readonly batchers = new Map<number, CrossTransferBatcher>();

  constructor(private readonly partitions: PartitionSet) {}

  /** Whether `prepare` has found that all partitions have the coordinator's rules. */
  get areCurrent(): boolean {
    return this.version >= COORDINATOR_VERSION;
  }

  /**
   * Resolves to the rules version that all partitions have. This method also brings this node's replicas up to date. Only
   * the replicas show the ids that have no claim (after an upgrade, a restore or `repartition`). The replicas are
   * updated before every write until claims are supported. After that, no update is needed.
   */
  async prepare(remainingMs: () => number): Promise<number> {
    const { partitions } = this;
    while (this.version === 0 || (this.version < COORDINATOR_VERSION && partitions.hasCoordinator)) {
      await partitions.catchUp(remainingMs());
      const version = Math.min(partitions.reader(0).rulesVersion(), COORDINATOR_VERSION);
      if (version < PARTITION_GUARANTEES_VERSION) return version;
      if (
        partitions.all.every(
          (partition) => Math.min(partitions.reader(partition).rulesVersion(), COORDINATOR_VERSION) === version,
        )
      )
        this.version = version;
      else if (remainingMs() > RULES_POLL_MS) await pause(partitions.time, RULES_POLL_MS);
      else {
        const message = 'The partitions of the ledger are switching to newer rules. The write was not done; try again.';
        throw new NodeError('NOT_READY', message, { retryAfterMs: 200 });
      }
    }
    return this.version;
  }

  /**
   * Claims each id for the partition that wants to use it. Resolves to the ids that were denied.
   * @param isRetry whether a partition has postponed these transfers, perhaps because it no longer owned their ids
   * @param used ids that the claiming partition has used before. Such an id is denied only if another partition has
   * claimed it since then
   */
  async claim(
    ids: readonly WantedId[],
    isRetry: boolean,
    remainingMs: () => number,
    used: readonly WantedId[] = [],
  ): Promise<ReadonlyMap<WantedId, Denial>> {
    const denials = new Map<WantedId, Denial>();
    const claimStepsFor = (wanted: WantedId, from: number, generation: number): Step[] => {
      const { id, isTransaction, partition: to } = wanted;
      return from === to && !isRetry
        ? []
        : [{ wanted, command: { kind: 'claim_id', id, isTransaction, from, to, generation } }];
    };
    let steps = ids.flatMap((wanted) =>
      claimStepsFor(wanted, homeOfId(wanted.id, this.partitions.combinedReader.placement), 0),
    );
    steps.push(...used.flatMap((wanted) => claimStepsFor(wanted, wanted.partition, 0)));
    for (let round = 0; steps.length > 0 && round < MAX_STEPS; round++) {
      steps = (await this.submit(steps, remainingMs())).flatMap(([{ wanted, command }, outcome]) => {
        if (outcome.result !== ResultCode.OK) {
          denials.set(wanted, denialOf(outcome.result, command));
          return [];
        }
        const { debitHandle: owner, creditHandle: generation } = outcome;
        return owner === command.from ? [] : claimStepsFor(wanted, owner, generation);
      });
    }
    for (const { wanted } of steps) denials.set(wanted, { kind: 'refused', result: ResultCode.PARTITION_UNAVAILABLE });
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

function denialOf(result: ResultCode, { from, isTransaction }: ClaimIdCommand): Denial {
  // A retry would have the same first payer, and would therefore go to the same partition. So this must be a different
  // transaction.
  if (result === ResultCode.EXISTS && isTransaction)
    return { kind: 'refused', result: ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS };
  if (result === ResultCode.EXISTS) return { kind: 'used', partition: from };
  return {
    kind: 'refused',
    result: result === ResultCode.TRANSFER_UNDER_WAY ? ResultCode.PARTITION_UNAVAILABLE : result,
  };
}
