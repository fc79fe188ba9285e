import { NodeError } from '../../src/errors/node-error';
import { type Committed, type GroupPort, type SubmitRequest } from '../../src/group/node-port';
import { FaultInjector } from './fault-injector';
import type { ProcessLife } from './process-life';
import { MILLISECOND, SECOND } from './virtual-time';
import { Deadline } from '../../src/platform/deadline';

const MAX_DELAY_MICROS = SECOND;
const MAX_DURATION_MICROS = 2 * SECOND;
const TIMEOUT_MICROS = 200 * MILLISECOND;
const COPY_DEADLINE_MS = 1_000;
const USUAL_CHANCES = [0, 0.05, 0.3] as const;

export type StepPort = Pick<GroupPort, 'submit' | 'reader'>;

/**
 * Makes the steps of cross-partition transfers arrive late, twice and out of order. A slow link or a paused former
 * leader does the same, but too rarely to test the rule that such steps change nothing.
 */
export class LateSteps extends FaultInjector {
  private active = false;
  private chance = 0;
  /** For each partition, the time until which its steps are dropped or delayed. */
  private readonly silentUntil = new Map<number, number>();

  start(): void {
    this.active = true;
    this.chance = this.any(USUAL_CHANCES)!;
  }

  heal(): void {
    this.active = false;
  }

  /** Drops or delays all steps for one of the partitions for a while. */
  silenceOne(): void {
    const { group: partition } = this.anyGroup();
    this.silentUntil.set(partition, this.targets.time.now + this.random.below(MAX_DURATION_MICROS));
    this.report(`partition ${partition}`, 'steps of transfers held back');
  }

  /** Wraps the port through which a process sends steps to a partition. */
  around(port: StepPort, partition: number, life: ProcessLife): StepPort {
    const submit = async (request: SubmitRequest, deadline: Deadline): Promise<Committed> => {
      const { time } = this.targets;
      const silence = (this.silentUntil.get(partition) ?? 0) - time.now;
      const isSilent = silence > 0;
      if (!this.active || !(isSilent || this.random.chance(this.chance))) return port.submit(request, deadline);
      const delay = Math.max(0, silence) + this.random.below(MAX_DELAY_MICROS);
      if (!isSilent || this.random.chance(0.5)) time.after(delay, () => this.deliver(partition, request));
      if (!isSilent && this.random.chance(0.5)) return port.submit(request, deadline);
      await life.sleep(TIMEOUT_MICROS);
      throw new NodeError('OUTCOME_UNKNOWN', 'No answer came in time.');
    };
    return { reader: port.reader, submit };
  }

  private deliver(partition: number, request: SubmitRequest): void {
    const node = this.any(this.up);
    if (!this.active || !node) return;
    this.targets.counts.add('steps of transfers late');
    void this.targets.requests.attempt(node, COPY_DEADLINE_MS, async ({ service }) =>
      service.ledger.partition(partition).submit(request, new Deadline(service.ledger.time, COPY_DEADLINE_MS)),
    );
  }
}
