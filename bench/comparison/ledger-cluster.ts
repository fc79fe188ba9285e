import { createRequire } from 'node:module';
import { join } from 'node:path';
import { type Client } from '@grpc/grpc-js';
import { ClusterProcess } from '../../src/bench/cluster-process';
import { Workload } from '../../src/bench/load/workload';
import { LedgerClient } from '../../src/client';
import { grpcClient } from '../load/grpc-calls';
import { HttpClient } from '../load/http-calls';
import { valueOf } from '../../src/bench/metrics-text';

/** No call of a benchmark should fail just because the machine is overloaded. */
const TIMEOUT_MS = 120_000;

/** The launcher and the client of one version of ledger-node. */
export interface Build {
  readonly ClusterProcess: typeof ClusterProcess;
  readonly LedgerClient: typeof LedgerClient;
}

/** Loads the launcher and the client from the dist/ of another checkout. */
export function buildIn(folder: string): Build {
  const load = createRequire(join(folder, 'package.json'));
  return {
    ClusterProcess: (load('./dist/bench/cluster-process.js') as Build).ClusterProcess,
    LedgerClient: (load('./dist/client/index.js') as Build).LedgerClient,
  };
}

export interface LedgerClusterOptions {
  readonly nodes: number;
  readonly accounts: number;
  readonly database: 'off' | 'embedded';
  /** By default, this checkout. */
  readonly build?: Build;
  readonly signal: AbortSignal;
}

/** Running nodes with accounts, and a client for each API. The gRPC and HTTP clients call the leader. */
export class LedgerCluster {
  private constructor(
    readonly processes: ClusterProcess,
    readonly workload: Workload,
    readonly grpc: Client,
    readonly http: HttpClient,
    readonly signal: AbortSignal,
  ) {}

  static async start(options: LedgerClusterOptions): Promise<LedgerCluster> {
    const { nodes, accounts, database, signal, build = { ClusterProcess, LedgerClient } } = options;
    const processes = await build.ClusterProcess.start({ nodes, database, flags: ['--log-level', 'warn'] });
    try {
      const { rpc, http } = processes.node(await processes.leader()).addresses;
      const { addresses } = processes;
      const clientClass = build.LedgerClient;
      const workload = await Workload.prepare({ addresses, accounts, signal, clientClass, timeoutMs: TIMEOUT_MS });
      return new LedgerCluster(processes, workload, grpcClient(rpc), new HttpClient(http), signal);
    } catch (error) {
      await processes.close();
      throw error;
    }
  }

  /** Resolves when every node has written all records to its database. */
  async untilProjected(): Promise<void> {
    for (const node of this.processes.nodes) {
      await node.until(`the projection of ${node.name} to catch up`, TIMEOUT_MS, async () => {
        return this.signal.aborted || valueOf(await node.metrics(), 'ledger_projection_lag_records') === 0;
      });
    }
  }

  async close(): Promise<void> {
    this.grpc.close();
    this.http.disconnect();
    await this.workload.close();
    await this.processes.close();
  }
}
