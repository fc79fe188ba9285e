/** The one check that no request starts under older rules than this release serves. */
import { NodeError } from '../errors/node-error';
import { type Consistency } from '../group/node-port';
import { OLDEST_SERVED_VERSION } from '../ledger/rules-versions';
import { type Timeouts, pause } from '../platform/timers';
import { type PartitionStates } from './ledger-reader';

export interface RulesSource extends PartitionStates {
  /** The oldest rules version under which requests start. Default: OLDEST_SERVED_VERSION. */
  readonly oldestServedRules?: number | undefined;
  /** The members for which newer rules are waiting, if this node knows them. */
  membersBehind?(): readonly string[];
}

interface Partitions {
  readonly source: RulesSource;
  readonly time: Timeouts;
  barrier(partitions: readonly number[], consistency: Consistency, timeoutMs: number): Promise<void>;
}

const POLL_INTERVAL_MS = 20;

/** Returns why this node's state of a partition cannot serve requests, or undefined if it can. */
export function rulesObstacle(source: RulesSource, partition: number): string | undefined {
  const [active, oldest] = [source.reader(partition).rulesVersion(), source.oldestServedRules ?? OLDEST_SERVED_VERSION];
  if (active >= oldest) return undefined;
  if (partition !== 0) return `partition ${partition} of the ledger is switching to newer rules`;
  const members = source.membersBehind?.() ?? [];
  return (
    `the cluster applies rules version ${active}, and this release serves only from version ${oldest} on; ` +
    'it switches once every member runs this release or has been removed' +
    (members.length > 0 ? `, and is waiting for ${members.join(', ')}` : '')
  );
}

export class ServedRules {
  /** The partitions that are known to have switched. A replica that replays its log may show an older version again. */
  private readonly switched = new Set<number>();

  constructor(private readonly partitions: Partitions) {}

  /** Returns `rulesObstacle` for the first of these partitions that has not switched. */
  obstacle(numbers: readonly number[]): string | undefined {
    const behind = numbers.find((partition) => !this.hasSwitched(partition));
    return behind === undefined ? undefined : rulesObstacle(this.partitions.source, behind);
  }

  /** Waits until the partitions have switched, and otherwise rejects with a NodeError. Returns undefined if they have. */
  until(numbers: readonly number[], timeoutMs: number): Promise<void> | undefined {
    return numbers.every((partition) => this.hasSwitched(partition)) ? undefined : this.wait(numbers, timeoutMs);
  }

  private hasSwitched(partition: number): boolean {
    if (this.switched.has(partition)) return true;
    if (rulesObstacle(this.partitions.source, partition) !== undefined) return false;
    this.switched.add(partition);
    return true;
  }

  private async wait(numbers: readonly number[], timeoutMs: number): Promise<void> {
    const { partitions } = this;
    const deadline = partitions.time.now() + timeoutMs;
    const remainingMs = (): number => deadline - partitions.time.now();
    for (;;) {
      await partitions.barrier(numbers, { level: 'LINEARIZABLE' }, remainingMs());
      const obstacle = this.obstacle(numbers);
      if (obstacle === undefined) return;
      // The last barrier needs time too, or its timeout would hide the cause.
      if (remainingMs() < Math.max(timeoutMs / 4, 2 * POLL_INTERVAL_MS))
        throw new NodeError('NOT_READY', `Nothing was done, because ${obstacle}.`, { retryAfterMs: 200 });
      await pause(partitions.time, POLL_INTERVAL_MS);
    }
  }
}
