/**
 * The gRPC server, with the log, ledger, cluster, health and reflection services. This server does not listen on a port
 * itself. Clients and peers share one port, and the listener on that port passes the client sockets to this server.
 */
import { type Socket } from 'node:net';
import { logVerbosity, type Server, ServerCredentials, type ServerOptions, setLogVerbosity } from '@grpc/grpc-js';
import { waitAtMost } from '../../platform/waiting';
import { accountingService } from './accounting-service';
import { serverDefinition } from '../../proto/load';
import { type Admission } from '../../security/admission';
import { type CallObserver } from '../../service/call-timeline';
import { type OnUnexpectedError } from '../../service/errors';
import { DEFAULT_LIMITS, type Limits } from '../../group/limits';
import { Limiter } from '../../service/limits/limiter';
import { type RefusalQuota } from '../../service/ledger/refusal-quota';
import { AdmittedServices } from './calls/admitted-services';
import { clusterService } from './cluster-service';
import { ConnectionCallers } from './calls/connection-callers';
import { eventsService } from './events-service';
import { GrpcApi } from './grpc-api';
import { withDryRunsAsBytes } from './dry-run-codec';
import { Health } from './health';
import { withTranscodedBatches } from './write-streams';
import { ledgerService } from './ledger-service';
import { logService } from './log-service';
import { addReflection } from './reflection';
import { type Backend } from '../../service/backend';

/** Concurrent calls per connection; the client queues the rest. */
const MAX_CONCURRENT_STREAMS = 1024;
/**
 * An idle connection is pinged after this interval, and is closed if no answer arrives within a third of the interval.
 * This also closes connections that stalled in the middle of a frame. Otherwise node:http2 would keep them open
 * forever.
 */
const KEEPALIVE_MS = 30_000;

export interface GrpcServerOptions {
  readonly limits?: Partial<Limits>;
  /** Overrides the keepalive ping interval, in milliseconds. */
  readonly keepaliveMs?: number;
  /** Authenticates callers and authorizes their calls. */
  readonly admission: Admission;
  /**
   * Limits the number of refused transfers, because each refusal uses memory. The quota is shared with the node's HTTP
   * server.
   */
  readonly refusalQuota?: RefusalQuota;
  /** Applies the quotas of callers. It is shared with the node's HTTP server. */
  readonly limiter?: Limiter;
  readonly observer?: CallObserver | undefined;
  /** Called for every unexpected exception. The caller receives INTERNAL. */
  readonly onUnexpectedError: OnUnexpectedError;
}

export interface GrpcServer {
  readonly server: Server;
  /** Takes over an HTTP/2 connection. None of its bytes may have been consumed. */
  injectConnection(socket: Socket): void;
  /** Sets the status that the health service reports. The initial status is not serving. */
  setServing(serving: boolean): void;
  /** Lets calls finish and ends streams. Connections still open after `graceMs` milliseconds are closed forcibly. */
  close(graceMs: number): Promise<void>;
}

export function createGrpcServer(node: Backend, options: GrpcServerOptions): GrpcServer {
  const limits = { ...DEFAULT_LIMITS, ...options.limits };
  // Silence grpc-js, which logs a line to stderr for every invalid header that a client sends. Setting GRPC_VERBOSITY
  // turns the logging back on.
  if (process.env['GRPC_VERBOSITY'] === undefined) setLogVerbosity(logVerbosity.NONE);
  const { onUnexpectedError, admission, refusalQuota, observer, limiter = new Limiter() } = options;
  const api = new GrpcApi(node, limits, onUnexpectedError, admission, refusalQuota, observer);
  const connections = new ConnectionCallers();
  const environment = { api, limiter, connections };
  const services = new AdmittedServices(serverOptions(options.keepaliveMs ?? KEEPALIVE_MS), environment);
  const { server } = services;
  services.add(serverDefinition('log.v1.Log'), logService(api));
  services.add(withTranscodedBatches(withDryRunsAsBytes(serverDefinition('ledger.v1.Ledger'))), ledgerService(api));
  services.add(serverDefinition('ledger.v1.Accounting'), accountingService(api));
  services.add(serverDefinition('ledger.v1.Events'), eventsService(api));
  services.add(serverDefinition('cluster.v1.Cluster'), clusterService(api));
  const health = new Health(api, services);
  addReflection(services, api);
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  const sockets = new Set<Socket>();
  return {
    server,
    injectConnection: (socket) => {
      if (api.calls.stopping) {
        socket.destroy();
        return;
      }
      sockets.add(socket);
      socket.once('close', () => sockets.delete(socket));
      connections.add(limiter.connect(socket));
      injector.injectConnection(socket);
    },
    setServing: (serving) => health.setServing(serving && !api.calls.stopping),
    close: async (graceMs) => {
      health.setServing(false);
      await waitAtMost(
        api.calls.drain().then(() => gracefulShutdown(server, sockets)),
        graceMs,
      );
      server.forceShutdown();
      // Destroy the sockets here, because `forceShutdown` would miss them. It closes only the connections that grpc-js
      // tracks, and grpc-js tracks connections only if channelz is enabled.
      for (const socket of sockets) socket.destroy();
    },
  };
}

function serverOptions(keepaliveMs: number): ServerOptions {
  return {
    'grpc.max_concurrent_streams': MAX_CONCURRENT_STREAMS,
    'grpc.keepalive_time_ms': keepaliveMs,
    'grpc.keepalive_timeout_ms': Math.ceil(keepaliveMs / 3),
    'grpc.enable_channelz': 0,
  };
}

/** Resolves when the last responses are sent. Never resolves while a stream stays open. */
async function gracefulShutdown(server: Server, sockets: ReadonlySet<Socket>): Promise<void> {
  await new Promise((resolve) => server.tryShutdown(resolve));
  // Closing a server marks its sessions as closed, so grpc-js no longer waits for them.
  await Promise.all(Array.from(sockets, (socket) => new Promise((resolve) => socket.once('close', resolve))));
}
