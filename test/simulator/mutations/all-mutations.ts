import { ACCOUNTING_MUTATIONS } from './accounting';
import { CLIENT_MUTATIONS } from './clients';
import { COMMIT_MUTATIONS } from './commitment';
import { CONTROL_MUTATIONS } from './controls';
import { CROSS_TRANSFER_MUTATIONS } from './cross-transfers';
import { COORDINATOR_MUTATIONS } from './coordinator';
import { GRANT_MUTATIONS } from './grants';
import { SERIAL_ORDER_MUTATIONS } from './serial-order';
import { DISK_MUTATIONS } from './disk';
import { MEMBERSHIP_MUTATIONS } from './membership';
import type { Mutation } from './mutation';
import { PLACEMENT_MUTATIONS } from './placement';
import { READ_MUTATIONS } from './reads';
import { REPLICATION_MUTATIONS } from './replication';
import { QUIESCENCE_MUTATIONS } from './quiescence';
import { CORRUPTION_MUTATIONS } from './corruption';
import { ROW_MUTATIONS } from './rows-on-disk';
import { SNAPSHOT_MUTATIONS } from './snapshots';
import { STREAM_MUTATIONS } from './streams';
import { VOTE_MUTATIONS } from './votes';
import { MONEY_FLOW_MUTATIONS } from './money-flows';

/** Every bug that a search must find. `./scripts/simulate --all-planted-bugs` injects them one at a time. */
export const ALL_MUTATIONS: readonly Mutation[] = [
  ...VOTE_MUTATIONS,
  ...COMMIT_MUTATIONS,
  ...REPLICATION_MUTATIONS,
  ...READ_MUTATIONS,
  ...QUIESCENCE_MUTATIONS,
  ...DISK_MUTATIONS,
  ...ROW_MUTATIONS,
  ...CORRUPTION_MUTATIONS,
  ...SNAPSHOT_MUTATIONS,
  ...MEMBERSHIP_MUTATIONS,
  ...CLIENT_MUTATIONS,
  ...STREAM_MUTATIONS,
  ...CROSS_TRANSFER_MUTATIONS,
  ...COORDINATOR_MUTATIONS,
  ...SERIAL_ORDER_MUTATIONS,
  ...PLACEMENT_MUTATIONS,
  ...MONEY_FLOW_MUTATIONS,
  ...ACCOUNTING_MUTATIONS,
  ...CONTROL_MUTATIONS,
  ...GRANT_MUTATIONS,
];

/** @throws RangeError if no mutation has this name */
export function mutationNamed(name: string): Mutation {
  const found = ALL_MUTATIONS.find((mutation) => mutation.name === name);
  if (found) return found;
  const names = ALL_MUTATIONS.map((mutation) => mutation.name).join('\n  ');
  throw new RangeError(`There is no mutation "${name}". There are:\n  ${names}`);
}

/** Lists each mutation with its effect, and the rule that it breaks or the system that once shipped it. */
export function mutationList(): string {
  return ALL_MUTATIONS.map(({ name, breaks, source }) => `${name}\n  ${breaks} (${source})\n`).join('');
}
