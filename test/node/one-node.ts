import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerState } from '../../src/ledger/state';
import { ClusterView } from '../../src/node/membership/cluster-view';
import { nodeConfig, type NodeConfig, type RawOptions } from '../../src/node/config/node-config';
import { mergeSources } from '../../src/node/config/sources';
import { DataDirectory, FIRST_GROUP } from '../../src/node/data/data-directory';
import { GroupRuntime } from '../../src/group/group-runtime';
import { openConsumerCoordinator } from '../../src/node/consumers';
import { NodeBackend } from '../../src/node/backend/node-backend';
import { openRpcPort, type RpcPort } from '../../src/node/rpc-port';
import { auditAndClose } from '../support/final-audit';
import { CLUSTER, gossiped, nameOf, planOfOne } from './membership/members';
import { recordedEvents, type RecordedEvents } from './recorded-events';

/**
 * A single-node cluster in a temporary folder, with a real disk, log, ledger and replica, but without gossip or
 * listening sockets.
 */
export class OneNode {
  readonly events: RecordedEvents = recordedEvents();
  readonly failures: unknown[] = [];
  readonly service: NodeBackend;

  private constructor(
    readonly config: NodeConfig,
    readonly data: DataDirectory,
    readonly group: GroupRuntime,
    private readonly rpc: RpcPort,
    failures: unknown[],
    events: RecordedEvents,
  ) {
    this.failures = failures;
    this.events = events;
    const cluster = new ClusterView({
      configuration: () => group.replica.status().configuration,
      gossip: () => [gossiped(1, { tags: { nodeId: data.nodeId } })],
      leaderId: () => group.replica.leaderId,
    });
    const consumers = openConsumerCoordinator(group, rpc.transport, 1);
    this.service = new NodeBackend({
      parts: () => ({ first: group, partitionCount: 1, cluster, consumers }),
      info: () => ({ clusterId: data.clusterId, nodeName: nameOf(1), nodeId: data.nodeId, version: '0.0.0' }),
      emptyReader: new LedgerState().reader,
      signingKey: () => undefined,
      metricsText: async () => 'ledger_up 1\n',
      projectionStatus: () => ({ state: 'off', lagRecords: 0 }),
    });
  }

  static folder(): string {
    return mkdtempSync(join(tmpdir(), 'ledger-one-node-'));
  }

  static remove(folder: string): void {
    rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  }

  /** Opens the data in the folder, or bootstraps a cluster if the folder is empty. */
  static async open(folder: string, flags: RawOptions = {}): Promise<OneNode> {
    const given = { 'node-name': nameOf(1), 'data-dir': join(folder, 'data'), bootstrap: true, 'log-level': 'fatal' };
    const timing = { 'election-timeout': '50ms-100ms', 'heartbeat-interval': '20ms' };
    const config = nodeConfig(mergeSources({ ...given, ...timing, ...flags }, {}, undefined), false);
    const events = recordedEvents();
    const failures: unknown[] = [];
    const data = await DataDirectory.open(config, events);
    if (data.clusterId === '') await data.beginCluster(planOfOne(data));
    const identity = { clusterId: CLUSTER, nodeId: data.nodeId, nodeName: nameOf(1) };
    const rpc = openRpcPort({
      identity: () => identity,
      events,
      onMessage: () => undefined,
      onUnreachable: () => undefined,
      onGone: () => undefined,
      onPeer: () => undefined,
      onClient: (socket) => socket.destroy(),
    });
    const group = await GroupRuntime.open({
      group: FIRST_GROUP,
      config,
      data,
      transport: rpc.transport,
      events,
      fatal: (error) => failures.push(error),
      nameOf: () => nameOf(1),
      onMember: () => undefined,
      livePeers: () => [],
    });
    return new OneNode(config, data, group, rpc, failures, events);
  }

  async close(): Promise<void> {
    await auditAndClose([{ name: nameOf(1), ledger: this.service.ledger }], async () => {
      this.service.beginStop();
      await this.group.stop();
      await this.rpc.close();
      await this.data.close();
    });
    if (this.failures.length > 0) throw this.failures[0];
  }
}
