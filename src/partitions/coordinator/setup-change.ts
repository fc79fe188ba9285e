import { Deadline } from '../../platform/deadline';
import { pause } from '../../platform/timers';
import { stepBackoff } from '../cross/step-backoff';
import { copyLedgers, missingSetup } from '../ledger-setup';
import { EpochEnded, type EpochWriter, STEP_TIMEOUT_MS } from './epoch-writer';

/** The shortest and longest pause between two looks at this node's own replica of partition 0. */
const POLL_MS = [1, 50] as const;

/**
 * Follows the last chart or close from its commit to its copies. Partition 0 decides such a change while all partitions
 * are locked, and each of the others stays locked until it has its copy. The change thus takes effect at one moment.
 */
export class SetupChange {
  /** The number of the delivery that hands the change to partition 0. */
  delivery = 0;

  constructor(private readonly writer: EpochWriter) {}

  /** Whether this node's partition 0 has decided the change. */
  get isDecided(): boolean {
    return this.writer.options.partitions.reader(0).rounds.status().applied >= this.delivery;
  }

  /** Resolves when the partition has every chart and close that was committed. Rejects with EpochEnded. */
  async copyTo(partition: number): Promise<void> {
    const { writer } = this;
    const { partitions, port } = writer.options;
    for (const backoff = stepBackoff(...POLL_MS); !this.isDecided; await pause(partitions.time, backoff.next()))
      if (!writer.isActive) throw new EpochEnded();
    await writer.retry(async () => {
      const missing = await partitions.lookUp(STEP_TIMEOUT_MS, () => {
        const [first, reader] = [partitions.reader(0), partitions.reader(partition)];
        return first.rounds.status().setup === reader.rounds.status().setup ? undefined : missingSetup(first, reader);
      });
      if (missing?.books.length)
        await copyLedgers(missing, port(partition), new Deadline(partitions.time, STEP_TIMEOUT_MS));
    });
  }
}
