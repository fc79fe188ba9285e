/**
 * Limits the memory of the responses that are being built. A small request can have a large response, and concurrent
 * reads all run before the first response is encoded and counts as buffered.
 *
 * This memory is counted apart from buffered requests. Otherwise reads could wait for the space that their own requests
 * hold.
 */
import { type Lease } from './lease';
import { type Usage } from './usage';

/** Maximum number of a caller's waiting reads that resume in one turn of the event loop. */
const RESUMED_PER_TURN = 128;

interface Tally {
  bytes: number;
  /** The callbacks of waiting reads, oldest first. The quota of calls in flight limits their number. */
  readonly waiters: Set<() => void>;
  isResumeScheduled: boolean;
}

export class ResponseAllowance {
  private readonly tallies = new WeakMap<Usage, Tally>();

  /**
   * Creates an allowance for each caller and for the node.
   * @param limitOf returns the allowance in bytes, given the quotas of a caller or of the node
   */
  constructor(private readonly limitOf: (usage: Usage) => number) {}

  /** A caller may always build one response, so that it never waits for other callers. */
  hasSpace({ usages }: Lease): boolean {
    const [caller] = usages;
    if (caller === undefined || this.tallyOf(caller).bytes === 0) return true;
    return usages.every((usage) => this.tallyOf(usage).bytes < this.limitOf(usage));
  }

  claim({ usages }: Lease, bytes: number): void {
    for (const usage of usages) this.tallyOf(usage).bytes += bytes;
  }

  release(lease: Lease, bytes: number): void {
    this.claim(lease, -bytes);
    this.scheduleResume(lease);
  }

  /**
   * Calls `resume` once there is space. Use this only after `hasSpace` has returned false.
   * @returns a function that cancels the wait
   */
  wait(lease: Lease, resume: () => void): () => void {
    const { waiters } = this.tallyOf(lease.usages[0]!);
    waiters.add(resume);
    this.scheduleResume(lease);
    return () => void waiters.delete(resume);
  }

  /** Reads resume in a later turn of the event loop, so that other callers are served in between. */
  private scheduleResume(lease: Lease): void {
    const tally = lease.usages[0] && this.tallyOf(lease.usages[0]);
    if (!tally || tally.isResumeScheduled || tally.waiters.size === 0) return;
    tally.isResumeScheduled = true;
    setImmediate(() => {
      tally.isResumeScheduled = false;
      let count = 0;
      for (const resume of tally.waiters) {
        if (!this.hasSpace(lease)) return;
        if (count++ === RESUMED_PER_TURN) break;
        tally.waiters.delete(resume);
        resume();
      }
      this.scheduleResume(lease);
    });
  }

  private tallyOf(usage: Usage): Tally {
    return this.tallies.getOrInsertComputed(usage, () => ({ bytes: 0, waiters: new Set(), isResumeScheduled: false }));
  }
}
