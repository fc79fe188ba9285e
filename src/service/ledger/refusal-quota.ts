/**
 * Every refusal that uses up an id is stored permanently, so a caller that provokes refusals could fill the memory of
 * every node. Each caller therefore has an hourly quota per node, implemented as a token bucket.
 */
import { wordsOf } from '../../ledger/codecs/words';
import {
  FRESH_OK_WORD,
  OUTCOME_ROW_BYTES,
  OUTCOME_ROW_WORDS,
  OutcomeFlag,
  type OutcomeRow,
} from '../../ledger/records/outcome-row';
import { burnsId, ResultCode } from '../../ledger/commands/result-codes';
import { setRecent } from '../../platform/values';
import { type Caller } from '../../security/caller';
import { ApiError } from '../errors';
import { ItemError } from './item-error';

/** The default hourly quota. A refusal takes about 100 bytes, so one caller can use up to 100 MB an hour. */
export const DEFAULT_REFUSALS_PER_HOUR = 1_000_000;

/** Maximum number of callers tracked. Beyond it, the caller whose last refusal is oldest is evicted. */
const MAX_SUBJECTS = 4096;
const HOUR_MS = 3_600_000;

interface Bucket {
  /** Refusals still allowed. It is negative if an admitted batch had more refusals than remained. */
  remaining: number;
  /** Time at which `remaining` was computed, in milliseconds. */
  updatedAt: number;
}

export class RefusalQuota {
  /** Buckets by caller, in the order in which they were last charged. */
  private readonly buckets = new Map<string, Bucket>();

  /**
   * Creates the quota.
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
    const remaining = this.remainingRefusals(bucket);
    if (remaining >= 1) return;
    const retryAfterMs = Math.ceil(((1 - remaining) * HOUR_MS) / this.perHour);
    const message =
      `This caller has had ${this.perHour} transfers refused within an hour, each using up an id; ` +
      'nothing was done. Check why they are being refused.';
    throw new ApiError('REFUSAL_QUOTA', message, { retryAfterMs });
  }

  /** Charges refusals to the caller's quota. `refusals` is the number of new refusals that used up an id. */
  charge(subject: string, refusals: number): void {
    if (refusals === 0 || this.perHour === Infinity) return;
    const bucket = this.buckets.get(subject);
    const remaining = (bucket === undefined ? this.perHour : this.remainingRefusals(bucket)) - refusals;
    setRecent(this.buckets, subject, { remaining, updatedAt: this.now() }, MAX_SUBJECTS);
  }

  private remainingRefusals({ remaining, updatedAt }: Bucket): number {
    return Math.min(this.perHour, remaining + ((this.now() - updatedAt) * this.perHour) / HOUR_MS);
  }
}

/** Counts the new refusals that used up an id. Replays of earlier refusals are free. */
export function countIdConsumingRefusals(outcomes: readonly (OutcomeRow | ItemError)[]): number {
  return outcomes.filter((outcome) => !(outcome instanceof ItemError) && !outcome.replayed && burnsId(outcome.result))
    .length;
}

/**
 * Like `countIdConsumingRefusals`, for encoded outcomes. Nearly all outcomes are successful, and a successful outcome
 * is skipped after a single comparison.
 */
export function countIdConsumingRows(outcomes: Buffer): number {
  const words = wordsOf(outcomes, outcomes.length);
  let count = 0;
  for (let row = 0; row < words.length / OUTCOME_ROW_WORDS; row++) {
    if (words[row * OUTCOME_ROW_WORDS] === FRESH_OK_WORD) continue;
    const at = row * OUTCOME_ROW_BYTES;
    const result: ResultCode = outcomes.readUInt8(at);
    if (result === ResultCode.OK || (outcomes.readUInt16LE(at + 2) & OutcomeFlag.REPLAYED) !== 0) continue;
    if (burnsId(result)) count++;
  }
  return count;
}

/**
 * Returns the key of the quota that a call counts against: the caller's subject, or its address if it has no subject.
 */
export function quotaOwner({ subject }: Caller, address: string | undefined): string {
  if (subject !== '') return subject;
  if (address === undefined || address === '' || address === 'unknown') return 'nobody';
  return address.replace(/^::ffff:/, '');
}
