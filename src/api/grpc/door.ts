/**
 * State and helpers shared by all gRPC methods: the node, limits, deadlines, response metadata, and the count of
 * in-flight calls that a graceful shutdown waits for.
 */
import {
  type handleUnaryCall,
  Metadata,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
} from '@grpc/grpc-js';
import { Malformed } from '../../proto/malformed';
import { encodeRpcStatus, STATUS_DETAILS_KEY } from '../../proto/rpc-status';
import { type Access } from '../../security/access';
import { type Admission } from '../../security/admission';
import { type CallContext } from '../call-context';
import { type CallTrace, type CallTracer, traced } from '../call-trace';
import { type Budget, budgetOf, stepBudget } from '../deadline';
import { Fault, faultOf, type OnUnforeseen, shuttingDown } from '../errors';
import { type FeedTime, systemTime } from '../follow/arrival';
import { type Lease } from '../limits/lease';
import { type Limits } from '../../group/limits';
import { type NodePort } from '../../group/node-port';
import { Partitions } from '../partitions';
import { quotaOwner, RefusalQuota } from '../refusal-quota';
import { TransferWrites } from '../transfer-writes';
import { CallsUnderWay } from './calls-under-way';
import { faultOfUndecoded } from './undecoded-request';

/** `domain` of every google.rpc.ErrorInfo. */
export const ERROR_DOMAIN = 'ledger-node';
/** Metadata key whose value is the name of the leader. */
export const LEADER_KEY = 'ledger-leader';

type AnyCall =
  Pick<ServerUnaryCall<unknown, unknown>, 'getDeadline'> | Pick<ServerWritableStream<unknown, unknown>, 'getDeadline'>;

type UnaryHandler<Request, Response> = (request: Request, context: CallContext) => Promise<Response> | Response;

/** The status of a failed call, in the form that grpc-js expects. */
export interface CallFailure {
  readonly code: number;
  readonly details: string;
  readonly metadata: Metadata;
}

export class Door {
  readonly calls = new CallsUnderWay();
  readonly transfers: TransferWrites;
  readonly partitions: Partitions;
  readonly time: FeedTime = systemTime;
  /**
   * The permissions and the lease of each admitted call. The key is the call's metadata, because both the interceptor
   * and the handler have that object.
   */
  readonly admitted = new WeakMap<Metadata, { readonly access: Access; readonly lease: Lease }>();

  constructor(
    readonly port: NodePort,
    readonly limits: Limits,
    readonly onUnforeseen: OnUnforeseen,
    readonly admission: Admission,
    quota = new RefusalQuota(),
    /** Undefined if the node sends no traces. */
    readonly tracer?: CallTracer,
  ) {
    this.transfers = new TransferWrites(port, limits, quota);
    this.partitions = new Partitions(port);
  }

  /**
   * Wraps a unary handler: checks that the request was decoded, sets the time budget, and sends the handler's result,
   * or its error as a status.
   */
  unary<Request, Response>(name: string, handler: UnaryHandler<Request, Response>): handleUnaryCall<Request, Response> {
    return (call, callback) => {
      const leave = this.calls.enter();
      (this.tracer ? this.answerTraced(this.tracer, call, handler) : this.answer(call, handler))
        .then((response) => {
          call.sendMetadata(this.leaderMetadata());
          callback(null, response, this.leaderMetadata());
        })
        .catch((error: unknown) => callback(this.failure(error, name)))
        // This is reached only if the response cannot be sent, which means that the caller is gone.
        .catch((error: unknown) => this.onUnforeseen(error, name))
        .finally(leave);
    };
  }

  private answerTraced<Request, Response>(
    tracer: CallTracer,
    call: ServerUnaryCall<Request, Response>,
    handler: UnaryHandler<Request, Response>,
  ): Promise<Response> {
    const trace = tracer.begin(call.getPath().slice(1), call.metadata.get('traceparent').map(String));
    return traced(trace, () => this.answer(call, handler, trace));
  }

  private async answer<Request, Response>(
    call: ServerUnaryCall<Request, Response>,
    handler: UnaryHandler<Request, Response>,
    trace?: CallTrace,
  ): Promise<Response> {
    if (this.calls.stopping) throw shuttingDown();
    const context = this.contextOf(call, this.budget(call), trace);
    const response = await handler(decoded(call.request), context);
    await context.access.conclude();
    return response;
  }

  budget(call: AnyCall): Budget {
    return budgetOf(remainingMs(call), this.limits.deadlineMs);
  }

  contextOf(
    call: Pick<ServerUnaryCall<unknown, unknown>, 'getPeer' | 'metadata'>,
    budget: Budget,
    trace?: CallTrace,
  ): CallContext {
    const access = this.accessOf(call);
    const { caller } = access;
    // Strip the port, so that all connections from one address share a quota.
    const owner = quotaOwner(caller, call.getPeer().replace(/:\d+$/, ''));
    return { caller, access, quotaOwner: owner, budget, receivedAt: performance.now(), trace };
  }

  accessOf({ metadata }: { readonly metadata: Metadata }): Access {
    const access = this.admitted.get(metadata)?.access;
    if (!access) throw new Error('A handler was called without authorization.');
    return access;
  }

  /** Returns undefined if the handlers run without a server, as in the simulator. */
  leaseOf({ metadata }: { readonly metadata: Metadata }): Lease | undefined {
    return this.admitted.get(metadata)?.lease;
  }

  /** Returns the time budget for one step of a long-lived stream. */
  stepBudget(call: AnyCall): Budget {
    return stepBudget(remainingMs(call), this.limits.deadlineMs);
  }

  fault(error: unknown, where: string): Fault {
    return faultOf(error, where, this.onUnforeseen);
  }

  failure(error: unknown, where: string): CallFailure {
    const fault = this.fault(error, where);
    const metadata = this.leaderMetadata();
    const errorInfo = { reason: fault.reason, domain: ERROR_DOMAIN, metadata: fault.details };
    metadata.set(
      STATUS_DETAILS_KEY,
      encodeRpcStatus({
        code: fault.grpcStatus,
        message: fault.message,
        errorInfo,
        fieldViolations: fault.fieldViolations,
        ...(fault.retryAfterMs === undefined ? {} : { retryAfterMs: fault.retryAfterMs }),
      }),
    );
    return { code: fault.grpcStatus, details: fault.message, metadata };
  }

  leaderMetadata(): Metadata {
    const metadata = new Metadata();
    const leader = this.port.leaderName();
    if (leader !== undefined) metadata.set(LEADER_KEY, printable(leader));
    return metadata;
  }
}

/** Returns the request, or throws if it could not be decoded. */
export function decoded<T>(request: T): T {
  if (request instanceof Malformed) throw faultOfUndecoded(request);
  return request;
}

export function notBuilt(call: string): Fault {
  return new Fault('UNIMPLEMENTED', 'UNIMPLEMENTED', `${call} is not available in this version.`);
}

/** Ends a stream with an error status once everything written before is sent. */
export function failStream(
  call: ServerWritableStream<unknown, unknown> | ServerDuplexStream<unknown, unknown>,
  failure: CallFailure,
): void {
  if (!call.cancelled && !call.destroyed) call.emit('error', failure);
}

function remainingMs(call: AnyCall): number {
  const deadline = call.getDeadline();
  const at = deadline instanceof Date ? deadline.getTime() : deadline;
  return at === Infinity ? Infinity : at - Date.now();
}

/** Metadata values are printable ASCII (gRPC over HTTP/2, ASCII-Value). */
function printable(text: string): string {
  return text.replace(/[^ -~]+/gu, (part) => encodeURIComponent(part.replace(/\p{Surrogate}/gu, '\ufffd')));
}
