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

const systemRequirement = (since: number): Requirement => ({ since, isSystemRecord: true });
const regularRequirement = (since: number): Requirement => ({ since, isSystemRecord: false });

const REQUIREMENTS: { readonly [Kind in Command['kind']]?: Requirement } = {
  set_dedup_age: systemRequirement(1),
  create_access_key: systemRequirement(ACCESS_CONTROL_VERSION),
  revoke_access_key: systemRequirement(ACCESS_CONTROL_VERSION),
  set_access_policy: systemRequirement(ACCESS_CONTROL_VERSION),
  create_stream: systemRequirement(STREAMS_VERSION),
  delete_stream: systemRequirement(STREAMS_VERSION),
  place_group: systemRequirement(STREAMS_VERSION),
  commit_positions: systemRequirement(STREAMS_VERSION),
  delete_consumer: systemRequirement(CONSUMER_ADMIN_VERSION),
  create_webhook: systemRequirement(WEBHOOKS_VERSION),
  delete_webhook: systemRequirement(WEBHOOKS_VERSION),
  report_webhook: systemRequirement(WEBHOOKS_VERSION),
  rotate_webhook_secret: systemRequirement(SECRET_ROTATION_VERSION),
  claim_id: systemRequirement(PARTITION_GUARANTEES_VERSION),
  set_replication: systemRequirement(PARTITION_GUARANTEES_VERSION),
  use_placement_keys: systemRequirement(PARTITION_GUARANTEES_VERSION),
  // A cross-partition transfer is identified by the offset of its start, and consumers need its steps to compute balances.
  start_crossing: regularRequirement(CROSS_TRANSFERS_VERSION),
  reserve_crossing: regularRequirement(CROSS_TRANSFERS_VERSION),
  decide_crossing: regularRequirement(CROSS_TRANSFERS_VERSION),
  settle_crossing: regularRequirement(CROSS_TRANSFERS_VERSION),
  resolve_crossing: regularRequirement(CROSS_TRANSFERS_VERSION),
  finish_crossings: regularRequirement(CROSS_TRANSFERS_VERSION),
  check_crossing: regularRequirement(PARTITION_GUARANTEES_VERSION),
  // The accounting commands are regular records, because the projection needs their outcomes.
  set_chart: regularRequirement(ACCOUNTING_VERSION),
  close_period: regularRequirement(ACCOUNTING_VERSION),
  seal_period: regularRequirement(ACCOUNTING_VERSION),
};

/**
 * Whether a command of this kind is allowed under the rules version and in this kind of record.
 * @param offset the record's offset, which is negative for a system record
 */
export function meetsRequirements(kind: Command['kind'], rulesVersion: number, offset: number): boolean {
  const requirement = REQUIREMENTS[kind];
  return requirement === undefined || (rulesVersion >= requirement.since && requirement.isSystemRecord === offset < 0);
}

/** Whether commands of this kind are only valid in system batches, which have no offsets. */
export function isSystemCommand(kind: Command['kind']): boolean {
  return REQUIREMENTS[kind]?.isSystemRecord === true;
}
