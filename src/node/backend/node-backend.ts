import { DRY_RUN_PROGRAM_PATH } from '../../api/grpc/dry-run-stream';
import { NodeError } from '../../errors/node-error';
import { decodePositions, invalidTokenError } from '../../placement/consistency-token';
import { DryRunManager, type DryRunOptions } from '../../group/dry-run/dry-run-manager';
import type { AnyDryRunSource } from '../../group/dry-run/dry-run-source';
import { remoteDryRunSource } from '../../group/dry-run/remote-source';
import type { Timeouts } from '../../platform/timers';
import type { Ledger } from '../../partitions/ledger';
import { PartitionedLedger } from '../../partitions/ledger-partitions';
import type { TargetRules } from '../../security/allowed-targets';
import type { Backend, Streams } from '../../service/backend';
import { type NodeProjection, readProjection } from '../projection';
import { ConsumerWatch } from '../consumer-watch';
import { NodeCluster, type NodeClusterOptions } from './node-cluster';
import { ServingState, type ServingStateOptions, stoppingError } from './serving-state';

interface NodeBackendOptions extends ServingStateOptions, NodeClusterOptions {
  readonly dryRuns?: Partial<DryRunOptions> | undefined;
  readonly memoryShortage?: Ledger['memoryShortage'];
  readonly webhookTargets?: TargetRules;
  /** Defaults to the system's clock and timers. */
  readonly time?: Timeouts;
}

/**
 * Combines the three interfaces that the APIs call. Until the node is serving, these interfaces refuse calls with an
 * error that says why.
 */
export class NodeBackend implements Backend {
  readonly state: ServingState;
  readonly ledger: PartitionedLedger;
  readonly streams: Streams;
  readonly cluster: NodeCluster;
  private readonly dryRuns: DryRunManager;

  constructor(options: NodeBackendOptions) {
    const state = new ServingState(options);
    this.state = state;
    this.dryRuns = new DryRunManager({ program: DRY_RUN_PROGRAM_PATH, ...options.dryRuns });
    this.cluster = new NodeCluster(state, options, new ConsumerWatch(this));
    this.streams = {
      webhookTargets: options.webhookTargets,
      group: (number) => state.port(number),
      joinConsumer: async (...member) => state.running().consumers.join(...member),
      consumerMembers: async () => state.running().consumers.allMembers(),
      changeConsumer: async (...change) => state.running().consumers.change(...change),
    };
    this.ledger = new PartitionedLedger({
      source: state,
      time: options.time,
      memoryShortage: options.memoryShortage,
      ...projectionReads(state, () => options.projection?.()),
      beginDryRun: (request) =>
        this.dryRuns.begin(request, {
          barrier: () => this.ledger.barrier(request.consistency, request.timeoutMs),
          sources: () => dryRunSources(state, request.timeoutMs),
          position: () => this.ledger.position(),
        }),
    });
  }

  /** Starts rejecting new calls. Each part of the node completes its pending calls when it stops. */
  beginStop(): void {
    this.state.beginStop();
    this.dryRuns.stop(stoppingError());
  }
}

/** Captures the state of every partition for a dry run. If one capture fails, the other captures are released. */
async function dryRunSources(state: ServingState, timeoutMs: number): Promise<readonly AnyDryRunSource[]> {
  const capture = async (partition: number): Promise<AnyDryRunSource> =>
    state.remotePartition(partition)?.withReplica(timeoutMs, remoteDryRunSource) ??
    state.openPartition(partition).machine.dryRunSource();
  const captures = Array.from({ length: state.partitionCount }, (_, partition) => capture(partition));
  const results = await Promise.allSettled(captures);
  if (results.some(({ status }) => status === 'rejected'))
    for (const result of results) if (result.status === 'fulfilled') result.value.close();
  return Promise.all(captures);
}

function projectionReads(
  state: ServingState,
  projection: () => NodeProjection | undefined,
): Pick<Ledger, 'history' | 'retiredBefore' | 'historyBuild' | 'readRows'> {
  return {
    async history(partition, query, needs, timeoutMs) {
      state.running();
      const nodeProjection = projection();
      if (nodeProjection) return nodeProjection.queryHistory(query, needs, timeoutMs, partition);
      const message =
        'This node keeps no history (--database-url off), has just started, or waits for "ledger-node confirm"; ask another one.';
      throw new NodeError('NO_PROJECTION', message);
    },
    retiredBefore: (partition) => projection()?.retiredBefore(partition) ?? 0,
    historyBuild: (partition) => projection()?.buildOf(partition),
    async readRows(request, tokens, timeoutMs) {
      const { partitionCount } = state.running();
      const positions = [tokens].flat().flatMap((token) => {
        const decoded = token === '' ? [] : decodePositions(state.clusterId, token);
        if (typeof decoded === 'string') throw invalidTokenError('token', decoded);
        return decoded;
      });
      const nonLedgerPosition = positions.find(({ group }) => group >= partitionCount);
      if (nonLedgerPosition) {
        const message = `The token belongs to group ${nonLedgerPosition.group}, which is no partition of the ledger: it has no rows.`;
        throw invalidTokenError('token', message);
      }
      return readProjection(projection(), request, positions, timeoutMs);
    },
  };
}
