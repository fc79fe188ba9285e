/**
 * The rules version and the kind of record that each command needs. A command that does not meet these requirements is
 * malformed.
 */
import { type Command } from './commands/command-codec';
import {
  ACCESS_CONTROL_VERSION,
  ACCOUNTING_VERSION,
  CONSUMER_ADMIN_VERSION,
  CROSS_TRANSFERS_VERSION,
  PARTITION_GUARANTEES_VERSION,
  SECRET_ROTATION_VERSION,
  STREAMS_VERSION,
  WEBHOOKS_VERSION,
} from './tables/tables';

interface Requirement {
  readonly since: number;
  /** Whether the command is written as a system record, which has no offset and is invisible to log consumers. */
  readonly isSystemRecord: boolean;
}

const systemSince = (since: number): Requirement => ({ since, isSystemRecord: true });
const regularSince = (since: number): Requirement => ({ since, isSystemRecord: false });

const REQUIREMENTS: { readonly [Kind in Command['kind']]?: Requirement } = {
  set_dedup_age: systemSince(1),
  create_access_key: systemSince(ACCESS_CONTROL_VERSION),
  revoke_access_key: systemSince(ACCESS_CONTROL_VERSION),
  set_access_policy: systemSince(ACCESS_CONTROL_VERSION),
  create_stream: systemSince(STREAMS_VERSION),
  delete_stream: systemSince(STREAMS_VERSION),
  place_group: systemSince(STREAMS_VERSION),
  commit_positions: systemSince(STREAMS_VERSION),
  delete_consumer: systemSince(CONSUMER_ADMIN_VERSION),
  create_webhook: systemSince(WEBHOOKS_VERSION),
  delete_webhook: systemSince(WEBHOOKS_VERSION),
  report_webhook: systemSince(WEBHOOKS_VERSION),
  rotate_webhook_secret: systemSince(SECRET_ROTATION_VERSION),
  claim_id: systemSince(PARTITION_GUARANTEES_VERSION),
  set_replication: systemSince(PARTITION_GUARANTEES_VERSION),
  use_placement_keys: systemSince(PARTITION_GUARANTEES_VERSION),
  // A cross-partition transfer is identified by the offset of its start, and consumers need its steps to compute balances.
  start_crossing: regularSince(CROSS_TRANSFERS_VERSION),
  reserve_crossing: regularSince(CROSS_TRANSFERS_VERSION),
  decide_crossing: regularSince(CROSS_TRANSFERS_VERSION),
  settle_crossing: regularSince(CROSS_TRANSFERS_VERSION),
  resolve_crossing: regularSince(CROSS_TRANSFERS_VERSION),
  finish_crossings: regularSince(CROSS_TRANSFERS_VERSION),
  // The accounting commands are regular records, because the projection needs their outcomes.
  set_chart: regularSince(ACCOUNTING_VERSION),
  close_period: regularSince(ACCOUNTING_VERSION),
  seal_period: regularSince(ACCOUNTING_VERSION),
};

/**
 * Whether a command of this kind is allowed under the rules version and in this kind of record.
 * @param offset the record's offset, which is negative for a system record
 */
export function meetsRequirements(kind: Command['kind'], rulesVersion: number, offset: number): boolean {
  const required = REQUIREMENTS[kind];
  return required === undefined || (rulesVersion >= required.since && required.isSystemRecord === offset < 0);
}

/** Whether commands of this kind are only valid in system batches, which have no offsets. */
export function isSystemCommand(kind: Command['kind']): boolean {
  return REQUIREMENTS[kind]?.isSystemRecord === true;
}
