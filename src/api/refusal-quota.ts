/**
 * Every refusal that uses up an id is stored permanently, so a caller that provokes refusals could fill the memory of
 * every node. Each caller therefore has an hourly quota per node, implemented as a token bucket.
 */
import { type OutcomeRow } from '../ledger/commands/outcome-row';
import { burnsId } from '../ledger/commands/result-codes';
import { type Caller } from '../security/caller';
import { Fault } from './errors';
import { ItemFault } from './item-fault';

/** A refusal costs about 100 bytes, so this allows one caller 100 MB an hour. */
export const DEFAULT_REFUSALS_PER_HOUR = 1_000_000;

/** Maximum number of callers tracked. Beyond it, the caller whose last refusal is oldest is evicted. */
const MAX_SUBJECTS = 4096;
const HOUR_MS = 3_600_000;

interface Bucket {
  /** Refusals still allowed. It is negative if an admitted batch had more refusals than remained. */
  left: number;
  /** Time at which `remaining` was computed, in milliseconds. */
  at: number;
}

export class RefusalQuota {
  /** Buckets by caller, in the order in which they were last charged. */
  private readonly buckets = new Map<string, Bucket>();

  /**
   * @param perHour refusals allowed per hour; Infinity disables the quota
   * @param now returns monotonic time in milliseconds
   */
  constructor(
    private readonly perHour = DEFAULT_REFUSALS_PER_HOUR,
    private readonly now: () => number = () => performance.now(),
  ) {}

  /** Throws RESOURCE_EXHAUSTED, with a retry delay, if the caller has used up its quota. */
  admit(subject: string): void {
    const bucket = this.buckets.get(subject);
    if (bucket === undefined) return;
    const left = this.leftIn(bucket);
    if (left >= 1) return;
    const retryAfterMs = Math.ceil(((1 - left) * HOUR_MS) / this.perHour);
    const message =
      `This caller has had ${this.perHour} transfers refused within an hour, each using up an id; ` +
      'nothing was done. Check why they are being refused.';
    throw new Fault('RESOURCE_EXHAUSTED', 'REFUSAL_QUOTA', message, { retryAfterMs });
  }

  /** Charges new refusals that used up an id to the caller's quota. */
  charge(subject: string, refusals: number): void {
    if (refusals === 0 || this.perHour === Infinity) return;
    const bucket = this.buckets.get(subject);
    const left = (bucket === undefined ? this.perHour : this.leftIn(bucket)) - refusals;
    this.buckets.delete(subject);
    this.buckets.set(subject, { left, at: this.now() });
    if (this.buckets.size <= MAX_SUBJECTS) return;
    for (const oldest of this.buckets.keys()) {
      this.buckets.delete(oldest);
      break;
    }
  }

  private leftIn({ left, at }: Bucket): number {
    return Math.min(this.perHour, left + ((this.now() - at) * this.perHour) / HOUR_MS);
  }
}

/** Counts the new refusals that used up an id. Replays of earlier refusals are free. */
export function burnedIn(outcomes: readonly (OutcomeRow | ItemFault)[]): number {
  return outcomes.filter((one) => !(one instanceof ItemFault) && !one.replayed && burnsId(one.result)).length;
}

/**
 * Returns the key of the quota that a call counts against: the caller's subject, or its address if it has no subject.
 */
export function quotaOwner({ subject }: Caller, address: string | undefined): string {
  if (subject !== '') return subject;
  if (address === undefined || address === '' || address === 'unknown') return 'nobody';
  return address.replace(/^::ffff:/, '');
}
