import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { decodeOutcomeRow } from '../../src/ledger/records/outcome-row';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { REPLICAS } from '../../src/ledger/metadata/replication';
import { encodeValues, RecordType } from '../../src/log/chunk';
import type { Simulation } from './simulation';
import { MILLISECOND } from './virtual-time';
import { type ClusterShape, settingsOf } from '../support/new-cluster';
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { type SubmitRequest } from '../../src/group/node-port';
import { Deadline } from '../../src/platform/deadline';

const ATTEMPTS = 200;
const DEADLINE_MS = 1_000;
const PAUSE_MS = 100;

/** Writes the settings of a new cluster. Call this before the first ledger is created. */
export async function writeFirstSettings(sim: Simulation, shape: Omit<ClusterShape, 'partitions'>): Promise<boolean> {
  const settings = settingsOf({ ...shape, partitions: sim.partitions }, sim.clusterId, NEWEST_RULES_VERSION);
  if (!settings) return true;
  sim.trace.add(
    'setup',
    `a ${shape.isRestored ? 'restored' : 'new'} cluster${shape.hasKeys ? ' with placement keys' : ''}`,
  );
  return submitSetting(sim, settings);
}

export function setReplication(sim: Simulation, replicas: number): Promise<boolean> {
  const { clusterId } = sim;
  const chunk = encodeValues(RecordType.Ledger, [encodeCommand({ kind: 'set_replication', replicas, clusterId })]);
  return submitSetting(sim, { type: 1, kind: 'system', chunk, count: 1, subject: '' });
}

/** Repeats the request until it is accepted, which needs the newest rules. Resolves to false if it never is. */
async function submitSetting({ nodes, requests }: Simulation, request: SubmitRequest): Promise<boolean> {
  for (let i = 0; i < ATTEMPTS; i++) {
    const attempt = await requests.attempt(nodes[i % nodes.length]!, DEADLINE_MS, ({ service, writes }) =>
      writes.submit(request, new Deadline(service.ledger.time, DEADLINE_MS)),
    );
    if (attempt.kind === 'answer' && decodeOutcomeRow(attempt.value.outcomes).result === ResultCode.OK) return true;
    await requests.time.sleep(PAUSE_MS * MILLISECOND);
  }
  return false;
}

/**
 * Whether every partition other than 0 has three voters among the serving machines, is open on no others, and no
 * machine has two partitions more than another.
 */
export function isSpreadEvenly({ nodes, partitions }: Simulation): boolean {
  const serving = nodes.filter(({ duty }) => duty === 'serving');
  const groups = Array.from({ length: partitions - 1 }, (_, i) => i + 1);
  const hasThreeVoters = (group: number): boolean => {
    const holders = serving.filter((node) => node.runtimeOf(group));
    const leader = holders.map((node) => node.runtimeOf(group)!.replica).find((replica) => replica.isLeader);
    const { voters = [], servers = [] } = leader?.status().configuration ?? {};
    return holders.length === REPLICAS && servers.length === REPLICAS && holders.every(({ id }) => voters.includes(id));
  };
  const loads = serving.map((node) => groups.filter((group) => node.runtimeOf(group)).length);
  return Math.max(...loads) - Math.min(...loads) <= 1 && groups.every(hasThreeVoters);
}
