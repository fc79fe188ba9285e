/** Lets the operator's calls through while the cluster has not switched to rules that this release serves. */
import { type ServedRules } from '../partitions/served-rules';
import { FIRST_GROUP } from './data/data-directory';

/** A switch that is under way takes less than this. */
const SWITCH_WAIT_MS = 1_000;

/** These show why the switch is waiting, change the members that it waits for, or save the data. They start no request. */
const OPERATOR_CALLS: ReadonlySet<string> = new Set([
  'log.v1.Log/GetServers',
  ...['Status', 'CheckHealth', 'Members', 'ListPartitions'].map((name) => `cluster.v1.Cluster/${name}`),
  ...['TransferLeadership', 'AddMember', 'RemoveMember'].map((name) => `cluster.v1.Cluster/${name}`),
  ...['TakeSnapshot', 'Backup'].map((name) => `cluster.v1.Cluster/${name}`),
  ...['v1', 'v1alpha'].map((version) => `grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`),
  'GET /openapi.json',
  'GET /metrics',
  'GET /api/v1/access',
  'GET /api/v1/cluster',
  'GET /api/v1/cluster/health',
  'GET /api/v1/cluster/history',
  'POST /api/v1/cluster/leader',
  'POST /api/v1/cluster/snapshots',
]);

/** Every call that needs a permission passes this. A write to another partition also waits for that one to switch. */
export function untilServed(rules: ServedRules, call: string): Promise<void> | undefined {
  return OPERATOR_CALLS.has(call) ? undefined : rules.until([FIRST_GROUP], SWITCH_WAIT_MS);
}
