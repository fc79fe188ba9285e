/** Applies the quotas of callers and of the node. The gRPC and the HTTP server of a node share one limiter. */
import { type Socket } from 'node:net';
import { type EventLog } from '../../platform/environment';
import { LogRateLimiter } from '../../platform/log-rate-limiter';
import { type Access } from '../../security/access';
import { type Caller } from '../../security/caller';
import { permissionOfMethod } from '../../security/permissions/call-permissions';
import { type ApiError } from '../errors';
import { BufferQueue, type BufferTimeouts, DEFAULT_BUFFER_TIMEOUTS } from './buffer-queue';
import { type Connection, Connections } from './connections';
import { type CallKind, Lease, type LeaseHolder, type LeaseHost, SMALL_MESSAGE_BYTES } from './lease';
import { type QuotaOverrides, type Quotas, quotasOf } from './quotas';
import { Usage } from './usage';

/**
 * Determines which quotas a call counts against:
 * - `health`: none, so that probes succeed on a busy node
 * - `public`: the quotas for calls that need no credentials
 * - `operations`: like `ordinary`, but counted separately from other anonymous calls from the same address
 * - `ordinary`: the quotas of the caller and of the node
 */
export type CallClass = 'health' | 'public' | 'operations' | 'ordinary';

const HEALTH_CHECKS = new Set(['grpc.health.v1.Health/Check', 'GET /healthz', 'GET /readyz']);
const OPERATIONS_CALL_PATTERN = /^(cluster\.v1\.Cluster\/|GET \/metrics$|\w+ \/api\/v1\/cluster(\/|$))/;
/** These calls need credentials, but only send what every node has, like the console's files. */
const API_DESCRIPTION_PATTERN = /^(grpc\.reflection\.|GET \/openapi\.json$)/;
/**
 * Maximum number of health checks in flight. At the limit, the oldest check is aborted. A check normally finishes at
 * once, so an old check must belong to a stalled caller.
 */
const MAX_HEALTH_CHECKS = 1024;
/**
 * Idle callers are pruned when the number of tracked callers reaches a threshold. The threshold is twice the number
 * that remained after the last pruning, but at least this value.
 */
const MIN_CALLERS_TO_PRUNE = 1024;

/**
 * Returns the class of a call, which determines the quotas that it counts against.
 * @param call the name of the gRPC method or the HTTP route
 */
export function classOfCall(call: string, permission = permissionOfMethod(call)): CallClass {
  if (HEALTH_CHECKS.has(call)) return 'health';
  if (permission?.needs === 'nothing' || API_DESCRIPTION_PATTERN.test(call)) return 'public';
  return OPERATIONS_CALL_PATTERN.test(call) ? 'operations' : 'ordinary';
}

/**
 * Whether the call may use the capacity reserved for operators. On a node that requires no credentials every caller is
 * an admin, so only cluster operations may use the reserve there.
 */
export function mayUseReserve(access: Access, callClass: CallClass): boolean {
  const isEligible = callClass === 'operations' || (callClass === 'ordinary' && access.caller.subject !== '');
  return isEligible && access.isAdmin();
}

export interface LimiterOptions {
  readonly quotas?: QuotaOverrides;
  readonly times?: Partial<BufferTimeouts>;
  readonly log?: Pick<EventLog, 'warn'>;
  /** Returns monotonic time in milliseconds. */
  readonly now?: () => number;
}

export interface NewCall {
  readonly callClass: CallClass;
  readonly kind: CallKind;
  readonly caller: Caller;
  readonly connection: Connection;
  /** Size of the call's headers, which stay in memory until the call ends. */
  readonly headerBytes: number;
  readonly holder: LeaseHolder;
}

export class Limiter {
  readonly quotas: Quotas;
  /** Combined usage of all callers. */
  readonly node: Usage;
  private readonly publicUsage: Usage;
  /** For each caller, the usage counters that its calls are charged to. The caller's own counter comes first. */
  private readonly usagesBySubject = new Map<string, readonly Usage[]>();
  private readonly usagesByAddress = new Map<string, readonly Usage[]>();
  private pruneThreshold = MIN_CALLERS_TO_PRUNE;
  private readonly leases = new Set<Lease>();
  private readonly healthChecks = new Set<Lease>();
  private readonly connections: Connections;
  private readonly refusalCounts = new Map<string, number>();
  private readonly warnings: LogRateLimiter | undefined;
  private readonly host: LeaseHost;

  constructor({ quotas, times, log, now = () => performance.now() }: LimiterOptions = {}) {
    this.quotas = quotasOf(quotas);
    this.node = new Usage('node', this.quotas.node, now());
    this.publicUsage = new Usage('public', this.quotas.caller, now());
    this.warnings = log && new LogRateLimiter({ monotonicMs: now }, log);
    this.connections = new Connections(this.quotas, ({ address }) =>
      this.recordRefusal('CONNECTION_DROPPED', address, 'closed an unauthenticated connection to admit a newer one'),
    );
    const refuse = (apiError: ApiError, owner: string): ApiError => {
      this.recordRefusal(apiError.reason, owner, `a call was refused: ${apiError.message}`);
      return apiError;
    };
    const abort = (lease: Lease): void => this.abort(lease);
    const { leases } = this;
    const queue = new BufferQueue({ times: { ...DEFAULT_BUFFER_TIMEOUTS, ...times }, now, leases, refuse, abort });
    this.host = {
      now,
      refuse,
      hasQueue: () => !queue.isEmpty,
      enqueue: (lease, request) => queue.add(lease, request),
      onSpaceFreed: () => queue.scheduleWake(),
      onOverLimit: () => queue.scheduleSweep(),
      onClosed: (lease) => leases.delete(lease) || this.healthChecks.delete(lease),
    };
  }

  /** Counts of refused calls, aborted calls and dropped connections, keyed by reason. */
  refused(): ReadonlyMap<string, number> {
    return this.refusalCounts;
  }

  /** Counts a client's connection until it closes. */
  connect(socket: Socket): Connection {
    return this.connections.add(socket);
  }

  /** Admits a call. Throws RESOURCE_EXHAUSTED if its caller or the node is at a limit. */
  open(call: NewCall): Lease {
    const { callClass, kind, connection, holder } = call;
    if (callClass === 'health') return this.openHealthCheck(call);
    const owner = call.caller.subject || connection.address;
    const now = this.host.now();
    const usages = this.usagesOf(call, now);
    const claimsConnection = connection.owners === undefined && callClass !== 'public';
    for (const usage of usages) {
      const apiError = quotaError(usage, call, claimsConnection, now);
      if (apiError) throw this.host.refuse(apiError, owner);
    }
    for (const usage of usages) usage.countRequest();
    if (claimsConnection) this.connections.claim(connection, usages);
    const lease = new Lease(this.host, owner, usages, holder, kind);
    this.leases.add(lease);
    lease.claim(call.headerBytes);
    return lease;
  }

  /**
   * Waits for an asynchronous admission decision, such as a decision that needs the keys of an identity provider.
   * Meanwhile the call counts against the quota of the caller's address. Rejects with RESOURCE_EXHAUSTED if too many
   * calls are waiting.
   */
  async whileAdmitting<T>(
    admission: Promise<T>,
    call: Pick<NewCall, 'connection' | 'headerBytes' | 'holder'>,
  ): Promise<T> {
    const usages = this.usagesOfAddress(`admitting ${call.connection.address}`, this.host.now(), [this.node]);
    const fullUsage = usages.find(
      (usage) =>
        !usage.isBelow('calls', POSSIBLE_OPERATOR) || lacksHeaderSpace(usage, call.headerBytes, POSSIBLE_OPERATOR),
    );
    if (fullUsage) {
      // Ignore the result of the admission, because the caller gets the quota error below. If the admission is refused
      // too, the admission logs and counts that refusal itself.
      admission.catch(() => undefined);
      const resource = fullUsage.isBelow('calls', POSSIBLE_OPERATOR) ? 'bufferBytes' : 'calls';
      throw this.host.refuse(fullUsage.refusal(resource), call.connection.address);
    }
    const lease = new Lease(this.host, call.connection.address, usages, call.holder, 'calls');
    lease.claim(call.headerBytes);
    try {
      return await admission;
    } finally {
      lease.close();
    }
  }

  private openHealthCheck({ connection, holder }: NewCall): Lease {
    const [oldest] = this.healthChecks;
    if (oldest && this.healthChecks.size >= MAX_HEALTH_CHECKS) this.abort(oldest);
    this.connections.touch(connection);
    const lease = new Lease(this.host, connection.address, [], holder, 'calls');
    this.healthChecks.add(lease);
    return lease;
  }

  private usagesOf(
    { callClass, caller: { subject }, connection: { address } }: NewCall,
    now: number,
  ): readonly Usage[] {
    if (callClass === 'public') return this.usagesOfAddress(`public ${address}`, now, [this.publicUsage, this.node]);
    if (subject !== '')
      return this.usagesBySubject.get(subject) ?? this.addCaller(this.usagesBySubject, subject, now, [this.node]);
    return this.usagesOfAddress(callClass === 'operations' ? `operations ${address}` : address, now, [this.node]);
  }

  private usagesOfAddress(key: string, now: number, shared: readonly Usage[]): readonly Usage[] {
    return this.usagesByAddress.get(key) ?? this.addCaller(this.usagesByAddress, key, now, shared);
  }

  private addCaller(
    callers: Map<string, readonly Usage[]>,
    key: string,
    now: number,
    shared: readonly Usage[],
  ): readonly Usage[] {
    if (this.usagesBySubject.size + this.usagesByAddress.size >= this.pruneThreshold) this.prune(now);
    const { caller } = this.quotas;
    // All calls without credentials share one quota. A single address may use at most half of that quota.
    const halfQuota = { ...caller, calls: Math.ceil(caller.calls / 2), streams: Math.ceil(caller.streams / 2) };
    const usages = [new Usage('caller', shared.includes(this.publicUsage) ? halfQuota : caller, now), ...shared];
    callers.set(key, usages);
    return usages;
  }

  private prune(now: number): void {
    for (const callers of [this.usagesBySubject, this.usagesByAddress]) {
      for (const [key, [own]] of callers) if (own?.isIdle(now)) callers.delete(key);
    }
    this.pruneThreshold = Math.max(MIN_CALLERS_TO_PRUNE, 2 * (this.usagesBySubject.size + this.usagesByAddress.size));
  }

  private abort(lease: Lease): void {
    this.recordRefusal('CALL_STALLED', lease.owner, `aborted a stalled call that held ${lease.bytes} bytes`);
    lease.close();
    lease.holder.abort();
  }

  private recordRefusal(reason: string, caller: string, message: string): void {
    this.refusalCounts.set(reason, (this.refusalCounts.get(reason) ?? 0) + 1);
    this.warnings?.warn({ caller, reason }, message);
  }
}

/** Stands for a caller that has not been authenticated yet, and so may turn out to be an operator. */
const POSSIBLE_OPERATOR = { isOperator: (): boolean => true };

function quotaError(usage: Usage, call: NewCall, claimsConnection: boolean, now: number): ApiError | undefined {
  const { kind, holder } = call;
  if (claimsConnection && !usage.isBelow('connections', holder)) return usage.refusal('connections');
  if (!usage.isBelow(kind, holder)) return usage.refusal(kind);
  if (lacksHeaderSpace(usage, call.headerBytes, holder)) return usage.refusal('bufferBytes');
  const delay = usage.rateDelayMs(now, holder);
  return delay > 0 ? usage.refusal('requestRate', delay) : undefined;
}

function lacksHeaderSpace(usage: Usage, headerBytes: number, claimant: Pick<LeaseHolder, 'isOperator'>): boolean {
  return headerBytes > SMALL_MESSAGE_BYTES && !usage.isBelow('bufferBytes', claimant);
}
