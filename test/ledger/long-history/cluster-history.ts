import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LedgerClient } from '../../../src/client';
import { BatchKind, payloadOf, readHeader } from '../../../src/log/batch';
import { encodeValues } from '../../../src/log/chunk';
import { type Command, encodeCommand } from '../../../src/ledger/codecs/command-codec';
import { compareRows } from '../../projection/compare-rows';
import { PostgresDatabase } from '../../../src/projection/postgres/postgres-database';
import { Backoff } from '../../../src/platform/backoff';
import { systemRandom } from '../../../src/platform/environment';
import { Projector } from '../../../src/projection/projector';
import { decodeRulesVersion, Rules } from '../../../src/ledger/rules-versions';
import { LedgerState } from '../../../src/ledger/state';
import { Tables } from '../../../src/ledger/tables/tables';
import type { GroupRuntime } from '../../../src/group/group-runtime';
import { NodeError } from '../../../src/errors/node-error';
import { DamagedCluster, NODES, until } from '../../damage/damaged-cluster';
import { start as startPostgres, type TestPostgres } from '../../support/postgres';
import { ModelOfLog } from '../model/model-of-log';
import { expectEqual } from './agreement';
import { Operations } from './operations';
import { Deadline } from '../../../src/platform/deadline';

/** The timeout is long because a projection may have to catch up with the whole history on a busy machine. */
const TIMEOUT_MS = 900_000;
const SUBMIT_TIMEOUT_MS = 60_000;
const ATTEMPTS = 10;
const IN_FLIGHT = 8;
const READ_BYTES = 4 << 20;
const FLAGS = { 'segment-bytes': '8MiB', 'snapshot-bytes': '8MiB' };

export interface ClusterTally {
  readonly operations: number;
  readonly entries: number;
  readonly transfersInPostgres: number;
}

/**
 * Runs the random operations on three real nodes. One node is down for a third of the run and ends up as the leader.
 * Each node projects into its own database on a real Postgres server.
 *
 * The resulting log is then replayed on the model and on an empty state. Every outcome, every node's hash and every
 * database's rows must match the replay. Throws an Error that describes the first difference.
 */
export class ClusterHistory {
  private readonly folder = mkdtempSync(join(tmpdir(), 'ledger-history-'));
  private readonly operations: Operations;
  private cluster!: DamagedCluster;
  private client!: LedgerClient<'return'>;
  private sent = 0;

  private constructor(
    seed: number,
    private readonly postgres: TestPostgres,
  ) {
    this.operations = new Operations(seed);
  }

  static async run(seed: number, operations: number, progress: (text: string) => void): Promise<ClusterTally> {
    const postgres = await startPostgres();
    const history = new ClusterHistory(seed, postgres);
    try {
      await history.startAll();
      await history.submitAll(operations, progress);
      progress(`${history.sent} operations were submitted; the nodes come to agree`);
      const hash = await history.waitForConvergence();
      return await history.verifyAgainstModel(hash, progress);
    } finally {
      await history.client?.close();
      await postgres.stop().finally(() => history.cluster?.stopAll());
      rmSync(history.folder, { recursive: true, force: true, maxRetries: 3 });
    }
  }

  private url(n: number): string {
    return this.postgres.url.replace(/[^/]+$/, `node_${n + 1}`);
  }

  private async startAll(): Promise<void> {
    const server = await PostgresDatabase.connect(this.postgres.url);
    for (let n = 0; n < NODES; n++) await server.script(`CREATE DATABASE node_${n + 1}`);
    await server.close();
    this.cluster = await DamagedCluster.at(this.folder, FLAGS);
    for (let n = 0; n < NODES; n++) await this.start(n, n === 0);
    this.client = await this.cluster.client([0, 1]);
    await until('three voters', TIMEOUT_MS, async () => {
      const members = await this.client.members();
      return members.filter(({ suffrage }) => suffrage === 'voter').length === NODES;
    });
  }

  private async start(n: number, bootstrap = false): Promise<void> {
    const failed = await this.cluster.start(n, bootstrap);
    if (failed !== undefined) throw new Error(`Node ${n + 1} does not start.`, { cause: failed });
  }

  private group(n: number): GroupRuntime {
    const group = this.cluster.members[n]?.node['group'];
    if (!group) throw new Error(`Node ${n + 1} does not run.`);
    return group;
  }

  private async submitAll(operations: number, progress: (text: string) => void): Promise<void> {
    await this.submit(this.operations.start());
    const away = NODES - 1;
    await this.submitUntil(operations / 3);
    await this.cluster.stop(away);
    progress(`${this.sent} operations; node ${away + 1} is away`);
    await this.submitUntil((operations * 2) / 3);
    await this.start(away);
    progress(`${this.sent} operations; it is back`);
    await this.submitUntil((operations * 5) / 6);
    await until('its leadership', TIMEOUT_MS, async () => {
      await this.client.transferLeadership(`node-${away + 1}`);
      return true;
    });
    await this.submitUntil(operations);
  }

  private async submitUntil(operations: number): Promise<void> {
    const worker = async (): Promise<void> => {
      while (this.sent < operations) await this.submit(this.operations.batch());
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, worker));
  }

  /**
   * Submits through a node that may have to forward the write. A write whose outcome is unknown after an election is
   * retried, because only the log is checked.
   */
  private async submit(commands: readonly Command[]): Promise<void> {
    const count = commands.length;
    this.sent += count;
    const chunk = encodeValues(1, commands.map(encodeCommand));
    const { writes } = this.group(this.sent % 2);
    const request = { type: 1, kind: 'records', chunk, count, subject: '' } as const;
    for (let attempt = 1; ; attempt++) {
      try {
        await writes.submit(request, new Deadline(performance, SUBMIT_TIMEOUT_MS));
        return;
      } catch (error) {
        if (!(error instanceof NodeError) || error.code !== 'UNAVAILABLE' || attempt === ATTEMPTS) throw error;
      }
    }
  }

  /** Waits until all nodes have the same state and no hold is waiting to expire. Returns the state hash. */
  private async waitForConvergence(): Promise<string> {
    let hash = '';
    await until('one state on all nodes', TIMEOUT_MS, async () => {
      const answers = await this.client.status({ stateHash: true });
      const groups = answers.flatMap(({ status }) => status?.groups[0] ?? []);
      const states = new Set(groups.map((one) => `${one.appliedIndex} ${one.stateHash}`));
      hash = groups[0]?.stateHash ?? '';
      const expiring = this.group(0).machine.reader.nextExpiry();
      // The last hold may have expired after the nodes computed their hashes.
      const isCurrent = groups[0]?.appliedIndex === this.group(0).replica.appliedIndex;
      return groups.length === NODES && states.size === 1 && isCurrent && expiring === undefined;
    });
    const [ended] = this.cluster.fatal;
    if (ended) throw new Error(`Node ${ended.n + 1} has ended.`, { cause: ended.error });
    return hash;
  }

  /** Compares the log, the nodes and their databases with the model. */
  private async verifyAgainstModel(hash: string, progress: (text: string) => void): Promise<ClusterTally> {
    const state = new LedgerState(new Tables(0));
    const model = new ModelOfLog();
    const last = this.group(0).replica.appliedIndex;
    for (let index = 1; index <= last;) {
      const batches = await this.group(0).projectionFeed.localBatches(index, READ_BYTES);
      for (const { batch, outcomes } of batches) {
        model.take(batch, outcomes);
        applyEntry(state, batch);
      }
      index += batches.length;
    }
    model.expectState(state.reader);
    expectEqual(hash, state.hash(), 'the hash of the nodes, and that of a replay of their log');
    progress(`${last} entries of the log are as the model says, and every node has the state that follows`);
    let transfersInPostgres = 0;
    for (let n = 0; n < NODES; n++) {
      await this.project(n, last);
      const database = await PostgresDatabase.connect(this.url(n));
      const compared = await compareRows(database, state.reader);
      await database.close();
      if (compared.differences.length > 0) throw new Error(`Node ${n + 1}: ${compared.differences.join('\n')}`);
      transfersInPostgres = compared.transfers;
    }
    return { operations: this.sent, entries: last, transfersInPostgres };
  }

  /** Runs the projection of one node in this process instead of a separate one. */
  private async project(n: number, last: number): Promise<void> {
    const [answer] = await this.client.status({});
    const clusterId = answer?.status?.clusterId ?? '';
    const done = new AbortController();
    let why = '';
    const projector = new Projector({
      identity: { clusterId, group: 0, projector: `node-${n + 1}` },
      openDatabase: () => PostgresDatabase.connect(this.url(n)),
      source: this.group(n).projectionFeed,
      onStatus: (status) => {
        if (status.state === 'paused') why = status.why;
        if (status.state === 'paused' || status.checkpointIndex >= last) done.abort();
      },
      monotonic: () => performance.now(),
      backoff: new Backoff(systemRandom, 1, 1),
    });
    await projector.run(done.signal);
    if (why !== '') throw new Error(`The projection of node ${n + 1} paused: ${why}`);
  }
}

function applyEntry(state: LedgerState, batch: Buffer): void {
  const { kind, time, baseOffset, count } = readHeader(batch);
  const payload = payloadOf(batch);
  if (kind === BatchKind.Version) state.switchRules(decodeRulesVersion(payload));
  if (kind === BatchKind.System) new Rules().apply(state, { time, baseOffset, kind: 'system' }, payload);
  if (kind === BatchKind.Records) new Rules().apply(state, { time, baseOffset, kind: 'records', count }, payload);
}
