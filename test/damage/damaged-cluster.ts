import { cpSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { credentials, makeClientConstructor, type Client } from '@grpc/grpc-js';
import { freePorts } from '../../src/bench/free-ports';
import { LedgerClient } from '../../src/client';
import { nodeConfig, type NodeConfig } from '../../src/node/config/node-config';
import { mergeSources } from '../../src/node/config/sources';
import { LedgerNode, type ProgramParts } from '../../src/node/ledger-node';
import { clientDefinition } from '../../src/proto/load';
import { recordedEvents, type RecordedEvents } from '../node/recorded-events';
import { disguiseCopy } from '../support/disk-image';
import { auditAndClose } from '../support/final-audit';
import { eventually } from '../support/until';

export const NODES = 3;
const PORTS_PER_NODE = 2;
/** Tiny runs, because with the default size a case would need far too many transfers to produce one. */
const FEW_IDS = { runRows: 64, keptRows: 64 };
const READ_TIMEOUT_MS = 60_000;
const LogClient = makeClientConstructor(clientDefinition('log.v1.Log'), 'log.v1.Log');

interface Member {
  node: LedgerNode;
  readonly events: RecordedEvents;
  /** Resolves to the startup error, or to undefined once the node is serving. */
  readonly started: Promise<unknown>;
}

/** Three real nodes in this process, using real folders and loopback ports. They can be stopped and restarted. */
export class DamagedCluster {
  readonly members: (Member | undefined)[] = Array.from({ length: NODES }, () => undefined);
  /** Fatal errors of nodes that had started successfully. */
  readonly fatal: { readonly n: number; readonly error: unknown }[] = [];
  /** These apply to the nodes that are started from now on. */
  parts: ProgramParts = {};
  moreFlags: Readonly<Record<string, string>> = {};

  private constructor(
    private readonly ports: readonly number[],
    readonly folder: string,
    private readonly flags: Readonly<Record<string, string>>,
    private readonly sizes: Partial<NodeConfig>,
  ) {}

  /** @param sizes settings that are smaller than the flags allow */
  static async at(
    folder: string,
    flags: Readonly<Record<string, string>> = {},
    sizes: Partial<NodeConfig> = {},
  ): Promise<DamagedCluster> {
    mkdirSync(folder, { recursive: true });
    return new DamagedCluster(await freePorts(NODES * PORTS_PER_NODE), folder, flags, sizes);
  }

  /** Returns a cluster with different folders but the same addresses, so that the stored peer addresses stay valid. */
  movedTo(folder: string): DamagedCluster {
    return new DamagedCluster(this.ports, folder, this.flags, this.sizes);
  }

  dataDir(n: number): string {
    return join(this.folder, `node-${n + 1}`);
  }

  rpcAddress(n: number): string {
    return `127.0.0.1:${this.ports[n * PORTS_PER_NODE]}`;
  }

  /** @param bootstrap starts a new cluster. Otherwise the node is given the gossip addresses of the other nodes. */
  start(n: number, bootstrap = false): Promise<unknown> {
    const gossip = (of: number): string => `127.0.0.1:${this.ports[of * PORTS_PER_NODE + 1]}`;
    const others = Array.from({ length: NODES }, (_, of) => of).filter((of) => of !== n);
    const events = recordedEvents();
    const flags = {
      'node-name': `node-${n + 1}`,
      'data-dir': this.dataDir(n),
      'rpc-addr': this.rpcAddress(n),
      'bind-addr': gossip(n),
      'http-addr': 'off',
      'database-url': 'off',
      'log-level': 'fatal',
      ...(bootstrap ? { bootstrap: true } : { 'start-join-addrs': others.map(gossip).join(',') }),
      ...this.flags,
      ...this.moreFlags,
    };
    const config = { ...nodeConfig(mergeSources(flags, {}, undefined), false), ...this.sizes };
    const node = new LedgerNode(config, events, (error) => this.fatal.push({ n, error }), {
      ids: FEW_IDS,
      ...this.parts,
    });
    const started = node.start().then(
      () => undefined,
      (error: unknown) => error,
    );
    this.members[n] = { node, events, started };
    return started;
  }

  async stop(n: number): Promise<void> {
    const member = this.members[n];
    this.members[n] = undefined;
    await member?.node.stop();
  }

  /** Audits the running nodes first. Damaged files are no excuse for wrong books. */
  async stopAll(): Promise<void> {
    const nodes = this.members.flatMap((member, n) => (member ? { name: `node-${n + 1}`, node: member.node } : []));
    await auditAndClose(nodes, () => Promise.all(this.members.map((_, n) => this.stop(n))));
  }

  client(nodes: readonly number[], timeoutMs = 10_000): Promise<LedgerClient<'return'>> {
    return LedgerClient.connect({ addresses: nodes.map((n) => this.rpcAddress(n)), timeoutMs, refusals: 'return' });
  }

  async copyTo(folder: string): Promise<void> {
    cpSync(this.folder, folder, { recursive: true });
    for (let n = 0; n < NODES; n++) await disguiseCopy(this.movedTo(folder).dataDir(n));
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }

  /**
   * Reads the records between two offsets from node `n`. If the first ones have been dropped, starts at the oldest
   * remaining one.
   */
  async recordsOf(n: number, from: number, to: number): Promise<{ readonly from: number; readonly values: Buffer[] }> {
    const client = new LogClient(this.rpcAddress(n), credentials.createInsecure(), {
      'grpc.enable_http_proxy': 0,
      'grpc.use_local_subchannel_pool': 1,
    });
    try {
      for (let begin = from; ;) {
        try {
          return { from: begin, values: await readRecords(client, begin, to) };
        } catch (error) {
          const moved = /the log now begins at offset (\d+)/.exec(String(error))?.[1];
          // More old records may have been dropped in the meantime, so retry from the new start of the log.
          if (moved === undefined || Number(moved) <= begin) throw error;
          begin = Number(moved);
          if (begin >= to) return { from: to, values: [] };
        }
      }
    } finally {
      client.close();
    }
  }
}

async function readRecords(client: Client, from: number, to: number): Promise<Buffer[]> {
  const { path, requestSerialize, responseDeserialize } = clientDefinition('log.v1.Log').ConsumeStream;
  const deadline = Date.now() + READ_TIMEOUT_MS;
  const request = { offset: from };
  const call = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request, { deadline });
  const values: Buffer[] = [];
  try {
    for await (const { record } of call as AsyncIterable<{ record?: { value: Uint8Array } | null }>) {
      values.push(Buffer.from(record?.value ?? []));
      if (values.length === to - from) return values;
    }
    throw new Error(`A node gave ${values.length} records from ${from} on, not ${to - from}.`);
  } finally {
    call.cancel();
  }
}

/** An error of the condition counts as "not yet", because damaged nodes refuse calls. */
export async function until(what: string, timeoutMs: number, condition: () => Promise<boolean>): Promise<void> {
  await eventually(what, async () => Boolean(await condition()), timeoutMs);
}
