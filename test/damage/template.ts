import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { LedgerClient, TransferInput } from '../../src/client';
import { DamagedCluster, NODES, until } from './damaged-cluster';

const KIB = 1024;
const START_TIMEOUT_MS = 120_000;
const ROUNDS = 11;
/** Number of transfers per round, chosen so that a few runs of ids exist at the end. */
const TRANSFERS = 40;
const NONEXISTENT_PID = 0x7fffffff;
/**
 * A value whose outcome is unknown after an election is resent. Duplicates are fine, because the test compares against
 * the resulting log.
 */
const AT_LEAST_ONCE = { atLeastOnce: true } as const;

export interface TemplateKind {
  /** Whether the nodes were stopped cleanly. Otherwise their files were copied while they ran, as if after SIGKILL. */
  readonly stopped: boolean;
  /** Whether the last node was down while the other two acknowledged the final writes. */
  readonly lagging: boolean;
  /** Whether the oldest part of the log has been dropped after snapshots. */
  readonly trimmed: boolean;
}

/** Three data directories, together with the list of writes that were acknowledged. */
export interface Template {
  readonly kind: TemplateKind;
  /** This cluster is not running. Each case works on a copy of its folder. */
  readonly cluster: DamagedCluster;
  readonly records: readonly Buffer[];
  /** Every transfer that was made, with its position in the log. */
  readonly transfers: readonly MadeTransfer[];
}

export interface MadeTransfer {
  readonly input: TransferInput & { readonly id: string };
  readonly offset: number;
}

const FLAGS = {
  'election-timeout': '500ms-1s',
  'heartbeat-interval': '50ms',
  'segment-bytes': '1MiB',
  'snapshot-bytes': '1MiB',
};

/** Runs a cluster, writes to it, and saves the resulting data directories in `folder`. */
export async function makeTemplate(folder: string, kind: TemplateKind): Promise<Template> {
  const flags = { ...FLAGS, ...(kind.trimmed && { 'retention-bytes': '1MiB' }) };
  const running = await DamagedCluster.at(join(folder, 'running'), flags);
  const kept = running.movedTo(join(folder, 'kept'));
  try {
    const { records, transfers } = await life(running, kind);
    if (kind.stopped) await running.stopAll();
    await running.copyTo(kept.folder);
    if (!kind.stopped) for (let n = 0; n < NODES; n++) writeStaleLock(kept.dataDir(n));
    return { kind, cluster: kept, records, transfers };
  } finally {
    await running.stopAll();
    rmSync(running.folder, { recursive: true, force: true, maxRetries: 3 });
  }
}

async function life(
  cluster: DamagedCluster,
  { lagging }: TemplateKind,
): Promise<Pick<Template, 'records' | 'transfers'>> {
  await started(cluster, 0, true);
  for (let n = 1; n < NODES; n++) await started(cluster, n);
  const client = await cluster.client([0], START_TIMEOUT_MS);
  try {
    await until('three voters', START_TIMEOUT_MS, async () => {
      const members = await client.members();
      return members.filter(({ suffrage }) => suffrage === 'voter').length === NODES;
    });
    await client.createLedgers([{ code: 'USD', scale: 2 }]);
    await client.openAccounts([
      { name: 'bank', ledger: 'USD', minBalance: null },
      { name: 'alice', ledger: 'USD' },
    ]);
    const records: Buffer[] = [];
    const transfers: MadeTransfer[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      if (lagging && round === ROUNDS - 3) await cluster.stop(NODES - 1);
      transfers.push(...(await write(client, round)));
      const { nextOffset } = await client.logRange();
      // Read the records now, because the oldest ones may have been dropped by the last round.
      records.push(...(await cluster.recordsOf(0, records.length, nextOffset)).values);
    }
    return { records, transfers };
  } finally {
    await client.close();
  }
}

async function started(cluster: DamagedCluster, n: number, bootstrap = false): Promise<void> {
  const failure = await cluster.start(n, bootstrap);
  if (failure !== undefined) throw new Error(`node-${n + 1} did not start.`, { cause: failure });
}

async function write(client: LedgerClient<'return'>, round: number): Promise<MadeTransfer[]> {
  for (let i = 0; i < 5; i++) await client.produce(Buffer.alloc(60 * KIB, `${round} ${i} `), AT_LEAST_ONCE);
  const transfers = Array.from({ length: TRANSFERS }, (_, i) => ({
    id: `00000000-0000-7000-8000-${String(round * 100 + i).padStart(12, '0')}`,
    debitAccount: 'bank',
    creditAccount: 'alice',
    amount: `${i + 1}.25`,
  }));
  const outcomes = await client.transfers(transfers);
  return outcomes.map(({ offset }, i) => ({ input: transfers[i]!, offset }));
}

/** Writes a stale lock file. The real one names this process, which is still alive. */
function writeStaleLock(dataDir: string): void {
  writeFileSync(join(dataDir, 'lock'), JSON.stringify({ pid: NONEXISTENT_PID, start: '1' }));
}
