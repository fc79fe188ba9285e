/** Real nodes with two tenants: one voter, and members that do not vote, so that pausing one stops no writes. */
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { freePorts } from '../../../src/bench/free-ports';
import { NodeProcess } from '../../../src/bench/node-process';
import { ACTIONS } from '../../../src/security/permissions/objects';
import { auditAndKill } from '../../support/final-audit';
import { NodeInProcess } from '../../support/node-in-process';
import { Caller } from './caller';

export type Tenant = 'a' | 'b';
export const TENANTS: readonly Tenant[] = ['a', 'b'];
export const START_TIMEOUT_MS = 180_000;

/** Root may do everything. A tenant may pay every account, and debit and read those whose names begin with its own. */
export const TENANT_POLICY = [...ACTIONS.map((action) => `p, root, *, ${action}`), ...TENANTS.flatMap(linesOfTenant)];

export function linesOfTenant(tenant: string): string[] {
  return [`p, ${tenant}, credit/*, transfer`, ...linesFor(tenant, `${tenant}:*`)];
}

export function linesFor(tenant: string, accounts: string): string[] {
  return [`p, ${tenant}, debit/USD/${accounts}, transfer`, `p, ${tenant}, account/USD/${accounts}, read`];
}

export interface TenantClusterOptions {
  readonly partitions: number;
  /** If true, the members that do not vote hold only partition 0, which has no accounts. */
  readonly isSpread?: boolean;
  readonly hasKeys?: boolean;
  /** `embedded` selects the embedded Postgres. */
  readonly databaseUrl?: string;
  /** The nodes that get a process of their own, because the test kills, suspends or blocks on them. */
  readonly processes?: 'leader' | 'members';
  /** The name of a fault in planted-faults.cjs, which every node gets. */
  readonly fault?: string;
}

export class TenantCluster {
  readonly folder = mkdtempSync(join(tmpdir(), 'ledger-tenants-'));
  readonly name = basename(this.folder).toLowerCase();
  readonly keys: Record<string, string> = { anonymous: '' };
  private readonly nodes: NodeProcess[] = [];
  private readonly callers = new Map<string, Caller>();

  constructor(private readonly options: TenantClusterOptions) {}

  get leader(): NodeProcess {
    return this.nodes[0]!;
  }

  get root(): Caller {
    return this.as('root');
  }

  /** Starts the voter, and gives the cluster its keys and its policy. */
  async start(): Promise<void> {
    await (await this.launch()).untilReady(START_TIMEOUT_MS);
    this.keys['root'] = (await this.as('anonymous').must('CreateAccessKey', { name: 'root' })).key;
    for (const name of TENANTS) this.keys[name] = (await this.root.must('CreateAccessKey', { name })).key;
    await this.setPolicy();
  }

  /** Starts another node without waiting for it. */
  async launch(ownDatabaseUrl = 'off'): Promise<NodeProcess> {
    const { partitions, databaseUrl = 'off', fault } = this.options;
    const [rpc, gossip, http] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`) as [string, string, string];
    const isFirst = this.nodes.length === 0;
    const first = isFirst ? ['--bootstrap'] : ['--start-join-addrs', this.leader.addresses.gossip];
    const flags = ['--cluster-name', this.name];
    const database = databaseUrl === 'embedded' ? [] : ['--database-url', databaseUrl];
    if (isFirst) flags.push('--partitions', String(partitions), ...database);
    else flags.push('--non-voter', '--database-url', ownDatabaseUrl);
    if (isFirst && this.options.hasKeys) flags.push('--placement-keys');
    if (this.options.isSpread) flags.push('--partition-replicas', '3');
    const joining = { first, again: isFirst ? [] : first };
    const needsProcess = fault !== undefined || this.options.processes === (isFirst ? 'leader' : 'members');
    const NodeClass = needsProcess ? NodeProcess : NodeInProcess;
    const node = new NodeClass(`node-${this.nodes.length + 1}`, { rpc, gossip, http }, this.folder, flags, joining);
    this.nodes.push(node);
    withFault(fault, () => node.start());
    return node;
  }

  as(name: string, node = this.leader): Caller {
    const key = `${this.keys[name]} ${node.name}`;
    if (!this.callers.has(key)) this.callers.set(key, new Caller(node, this.keys[name]!));
    return this.callers.get(key)!;
  }

  async setPolicy(moreLines: readonly string[] = []): Promise<void> {
    await this.root.must('SetPolicy', { policy: [...TENANT_POLICY, ...moreLines].join('\n') });
  }

  async close(): Promise<void> {
    for (const caller of this.callers.values()) caller.close();
    await auditAndKill(this.nodes);
    // An embedded Postgres outlives its killed node for a moment.
    await rm(this.folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

function withFault(fault: string | undefined, start: () => void): void {
  if (fault === undefined) return start();
  const before = process.env['NODE_OPTIONS'] ?? '';
  process.env['NODE_OPTIONS'] = `${before} --require ${JSON.stringify(join(__dirname, 'planted-faults.cjs'))}`;
  process.env['PLANTED_FAULT'] = fault;
  try {
    start();
  } finally {
    process.env['NODE_OPTIONS'] = before;
    delete process.env['PLANTED_FAULT'];
  }
}
