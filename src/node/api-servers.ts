import type { CallObserver } from '../service/call-timeline';
import { createGrpcServer, type GrpcServer } from '../api/grpc/server';
import { createHttpServer, type HttpServer } from '../api/http/server';
import { Limiter } from '../service/limits/limiter';
import { DEFAULT_QUOTAS, OPERATOR_RESERVE, type QuotaOverrides } from '../service/limits/quotas';
import { descriptorBudget } from '../platform/descriptor-budget';
import type { NodeBackend } from './backend/node-backend';
import { RefusalQuota } from '../service/ledger/refusal-quota';
import type { EventLog } from '../platform/environment';
import type { Admission } from '../security/admission';
import { openNodeAdmission } from './admission';
import { readInitialPolicy } from './initial-policy';
import type { NodeCertificates } from './certificates';
import type { NodeConfig } from './config/node-config';

/** Creates the gRPC and HTTP servers of a node. The two servers share each caller's quotas. */
export class ApiServers {
  private readonly quota: RefusalQuota;
  private readonly limiter: Limiter;
  private admission: Admission | undefined;

  constructor(
    private readonly node: NodeBackend,
    private readonly config: NodeConfig,
    private readonly events: EventLog,
    private readonly observer: CallObserver | undefined,
  ) {
    this.quota = new RefusalQuota(config.refusalQuota);
    this.limiter = new Limiter({ quotas: withinOpenFileLimit(config.quotas), log: events });
  }

  /**
   * Sets up authentication and authorization. Call this before `grpc` and `http`. Rejects with a StartupError if a file
   * cannot be used.
   * @returns a function that stops watching the policy files
   */
  async startAdmission(certificates: NodeCertificates, allowsOnlyAdministration: () => boolean): Promise<() => void> {
    const openedAdmission = await openNodeAdmission(
      this.config,
      certificates,
      this.node,
      allowsOnlyAdministration,
      this.events,
    );
    this.admission = openedAdmission.admission;
    return () => openedAdmission.stop();
  }

  /** Resolves to the policy in `--initial-policy-file`, if that is set. Rejects with a StartupError. */
  async initialPolicy(): Promise<string | undefined> {
    const file = this.config.initialPolicyFile;
    return file === undefined ? undefined : readInitialPolicy(file, this.openedAdmission().lockOut);
  }

  hasSeenCertificate(name: string): boolean {
    return this.admission?.lockOut.hasSeenCertificate(name) === true;
  }

  /** The node's connection quota, which the limit on open files may have lowered. */
  get maxConnections(): number {
    return this.limiter.quotas.node.connections;
  }

  /** Returns the number of refused calls for each reason. */
  refused(): ReadonlyMap<string, number> {
    return new Map([...(this.admission?.refused() ?? []), ...this.limiter.refused()]);
  }

  grpc(): GrpcServer {
    return createGrpcServer(this.node, {
      admission: this.openedAdmission(),
      refusalQuota: this.quota,
      limiter: this.limiter,
      observer: this.observer,
      onUnexpectedError: this.logUnexpectedError,
    });
  }

  http(host: string, port: number, { server }: NodeCertificates): HttpServer {
    return createHttpServer(this.node, {
      host,
      port,
      allowedHosts: this.config.httpAllowedHosts,
      keepAliveMs: this.config.httpKeepAlive,
      advertisedHosts: advertisedHosts(this.config),
      admission: this.openedAdmission(),
      refusalQuota: this.quota,
      limiter: this.limiter,
      observer: this.observer,
      ...(server && { tls: server }),
      onUnexpectedError: this.logUnexpectedError,
    });
  }

  private openedAdmission(): Admission {
    if (!this.admission) throw new Error('An API server was created before startAdmission() was called.');
    return this.admission;
  }

  private readonly logUnexpectedError = (error: unknown, location: string): void => {
    this.events.error({ err: error, where: location }, 'unexpected error; the caller got INTERNAL');
  };
}

/** Lowers the connection quotas if they would let callers use the file descriptors that storage needs. */
function withinOpenFileLimit(quotas: QuotaOverrides): QuotaOverrides {
  const { callerSockets } = descriptorBudget();
  const connections = Math.floor(callerSockets / (1 + OPERATOR_RESERVE));
  if ((quotas.node?.connections ?? DEFAULT_QUOTAS.node.connections) <= connections) return quotas;
  const configured = quotas.caller?.connections ?? DEFAULT_QUOTAS.caller.connections;
  const perCaller = configured === Infinity ? configured : Math.min(configured, Math.ceil(connections / 2));
  return { node: { ...quotas.node, connections }, caller: { ...quotas.caller, connections: perCaller } };
}

/** Returns the advertised host names, which are allowed in the Host header of HTTP requests. */
function advertisedHosts(config: NodeConfig): string[] {
  const addresses = [config.advertiseAddr, config.advertiseRpcAddr, config.advertiseHttpAddr];
  return addresses.flatMap((address) => (address ? [address.host] : []));
}
