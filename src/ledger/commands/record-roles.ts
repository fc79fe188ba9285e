/** What a record means to a program outside the cluster. Webhooks and relays share this table. */
import { type Command } from './commands';
import { type SystemKind } from './definitions';
import { ResultCode } from './result-codes';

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

/**
 * Returns the result to report for a record, or undefined if the record is not reported. A postponed attempt is logged
 * as PARTITION_UNAVAILABLE, but it is no refusal, because the coordinator decides the request next.
 * @param batchTime the time of the record's batch, in microseconds
 */
export function reportedResult(
  kind: string,
  outcome: { readonly result: ResultCode; readonly replayed: boolean; readonly timestamp: number },
  batchTime: number,
): ResultCode | undefined {
  const { result, replayed, timestamp } = outcome;
  if (roleOf(kind) === 'round' || (replayed && result === ResultCode.RECORD_UNUSED)) return undefined;
  if (result !== ResultCode.PARTITION_UNAVAILABLE) return result;
  if (replayed || kind === 'reserve_crossing') return undefined;
  // The decision releases what the start has put on hold, so a receiver that adds up holds needs it. Under older rules,
  // where a decision has the time of its batch, the caller got this result too.
  return kind === 'decide_crossing' && timestamp !== batchTime ? ResultCode.TRANSFER_UNDER_WAY : result;
}
