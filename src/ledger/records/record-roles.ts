/** What a record means to a program outside the cluster. Events, webhooks and relays share this interpretation. */
import { type Command } from '../commands/commands';
import { type SystemKind } from '../commands/definitions';
import { ResultCode } from '../commands/result-codes';

/** A `step` belongs to one cross-partition transfer. A `round` record has the rows of many callers, and moves nothing. */
type Role = 'request' | 'step' | 'round';

const ROLES: Readonly<Partial<Record<string, Role>>> = {
  create_ledger: 'request',
  open_account: 'request',
  update_account: 'request',
  transfer: 'request',
  refer: 'request',
  split: 'request',
  label_transfer: 'request',
  expire_hold: 'request',
  set_chart: 'request',
  close_period: 'request',
  seal_period: 'request',
  set_time_zone: 'request',
  start_crossing: 'step',
  reserve_crossing: 'step',
  decide_crossing: 'step',
  settle_crossing: 'step',
  resolve_crossing: 'step',
  check_crossing: 'step',
  finish_crossings: 'step',
  lock_rows: 'round',
  commit_round: 'round',
  apply_round: 'round',
} satisfies Record<Exclude<Command['kind'], SystemKind>, Role>;

/** Returns undefined for a system command. */
export function roleOf(kind: string): Role | undefined {
  return ROLES[kind];
}

/** `result` is what to report for the record. A record without one concerns only the cluster. */
export type RecordMeaning =
  /** The first answer to a request, or to this partition's part of one. */
  | { readonly tag: 'applied' | 'refused'; readonly result: ResultCode }
  /** A request that was answered before, or a record that a split reserved and did not need. Neither changes anything. */
  | { readonly tag: 'retry' | 'unused'; readonly result: ResultCode }
  /** An attempt that changed nothing. The coordinator decides the request next. */
  | { readonly tag: 'postponed'; readonly result?: undefined }
  /** Work on a request that another record decides. */
  | { readonly tag: 'step'; readonly result?: ResultCode.TRANSFER_UNDER_WAY };

/**
 * Interprets a stored outcome, whose fields can mislead: a postponed attempt is logged as a replayed refusal.
 * @param batchTime the time of the record's batch, in microseconds
 */
export function meaningOf(
  kind: string,
  outcome: { readonly result: ResultCode; readonly replayed: boolean; readonly timestamp: number },
  batchTime: number,
): RecordMeaning {
  const { result, replayed, timestamp } = outcome;
  if (roleOf(kind) === 'round') return { tag: 'step' };
  if (result === ResultCode.RECORD_UNUSED) return replayed ? { tag: 'postponed' } : { tag: 'unused', result };
  if (result === ResultCode.PARTITION_UNAVAILABLE) {
    if (replayed || kind === 'reserve_crossing') return { tag: 'postponed' };
    // The decision releases what the start has put on hold, so a receiver that adds up holds needs it. Under older
    // rules, where a decision has the time of its batch, the caller got the refusal too.
    if (kind === 'decide_crossing' && timestamp !== batchTime)
      return { tag: 'step', result: ResultCode.TRANSFER_UNDER_WAY };
  }
  if (replayed) return { tag: 'retry', result };
  if (result === ResultCode.TRANSFER_UNDER_WAY) return { tag: 'step', result };
  return { tag: result === ResultCode.OK ? 'applied' : 'refused', result };
}
