/**
 * `ledger.v1.Ledger.BatchCalls`: many unary calls on one stream, without the cost of an HTTP/2 stream for each. A call
 * runs the handler of its method with its own permissions, quotas, deadline and result. Results are sent as soon as they
 * are ready, so a slow call does not delay the others.
 */
import { type ServerDuplexStream } from '@grpc/grpc-js';
import {
  type BatchCallsRequest,
  type BatchCallsResponseOut,
  type BatchedCall,
  type BatchedResult,
} from '../../proto/ledger-v1';
import { serverDefinition } from '../../proto/load';
import { type CallContext } from '../../service/call-context';
import { traced } from '../../service/call-trace';
import { ApiError } from '../../service/errors';
import { type Lease, SMALL_MESSAGE_BYTES } from '../../service/limits/lease';
import { truncateEcho } from '../../service/text/echoed-text';
import { DuplexSession } from './calls/duplex-session';
import { heapBytesOf } from './calls/request-reader';
import { type ServedMethod, servedMethod } from './calls/served-method';
import { encodeFailure, type GrpcApi, requireDecoded } from './grpc-api';

/** The methods that programs call at a high rate. */
const BATCHED_METHODS = {
  'log.v1.Log': ['Produce', 'Consume'],
  'ledger.v1.Ledger': ['CreateTransfers', 'Send', 'GetAccount', 'GetBalance', 'GetBalances', 'GetTransfer'],
} as const;

/** A response is closed at this size. The stream also stops reading while this much is waiting to be sent. */
const MAX_RESPONSE_BYTES = 256 * 1024;
/** Estimated heap size of a result, beyond the bytes of its response. */
const RESULT_BYTES = 256;
const EMPTY = Buffer.alloc(0);

type Call = ServerDuplexStream<BatchCallsRequest, BatchCallsResponseOut>;

interface BatchedMethod extends ServedMethod {
  /** The name without the service, such as `Produce`. */
  readonly shortName: string;
}

export function batchCalls(api: GrpcApi): (call: Call) => void {
  const methods = new Map<string, BatchedMethod>();
  for (const [service, names] of Object.entries(BATCHED_METHODS)) {
    const definitions = serverDefinition(service as keyof typeof BATCHED_METHODS);
    for (const shortName of names) {
      const definition = definitions[shortName]!;
      methods.set(definition.path, { ...servedMethod(definition, api.limits), shortName });
    }
  }
  return (call) => new CallSession(api, call, methods).serve();
}

class CallSession extends DuplexSession<BatchCallsRequest, BatchCallsResponseOut> {
  /** The lease of the stream, which holds the results until they are sent. */
  private readonly lease: Lease | undefined;
  private running = 0;
  private hasStartedCalls = false;
  private results: BatchedResult[] = [];
  private resultBytes = 0;
  private onResults: (() => void) | undefined;

  constructor(
    api: GrpcApi,
    call: Call,
    private readonly methods: ReadonlyMap<string, BatchedMethod>,
  ) {
    super(api, call, 'BatchCalls');
    this.lease = api.leaseOf(call);
  }

  protected enqueue({ calls }: BatchCallsRequest): void {
    const shared = this.api.contextOf(this.call, this.api.stepBudget(this.call));
    this.hasStartedCalls = true;
    // The message has been counted against the request rate, which covers its first call.
    calls.forEach((call, i) => void this.runCall(call, shared, i === 0));
  }

  protected isFull(): boolean {
    return this.resultBytes >= MAX_RESPONSE_BYTES;
  }

  protected async answerNext(): Promise<boolean> {
    if (this.results.length === 0) {
      if (this.running === 0) return false;
      await new Promise<void>((resolve) => (this.onResults = resolve));
    }
    let bytes = 0;
    let count = 0;
    while (count < this.results.length && bytes < MAX_RESPONSE_BYTES) bytes += sizeOf(this.results[count++]!);
    const results = this.results.splice(0, count);
    this.resultBytes -= bytes;
    await this.write({ results, leader: this.api.leaderName() }, () => this.lease?.release(bytes));
    this.resumeUnlessFull();
    return true;
  }

  protected override reportEnd(error: Error): void {
    if (!this.hasStartedCalls) throw error;
    this.call.write({ closing_status: encodeFailure(this.api.apiError(error, 'BatchCalls')) });
  }

  /** Runs one call and queues its result. Never rejects. */
  private async runCall(call: BatchedCall, shared: CallContext, isCounted: boolean): Promise<void> {
    const { api } = this;
    const method = this.methods.get(call.method);
    let lease: Lease | undefined;
    this.running++;
    try {
      if (!method) throw notBatched(call.method);
      const context = this.contextOf(call, method, shared);
      lease = this.lease?.openCall(isCounted);
      const request = method.decode(call.request);
      lease?.claim(call.request.length + heapBytesOf(request));
      const handle = (): unknown => api.handlerOf(method.shortName)(requireDecoded(request), context);
      const trace = call.traceparent === '' ? undefined : api.tracer?.begin(method.name, [call.traceparent]);
      context.trace = trace;
      const result = await (trace ? traced(trace, handle) : handle());
      await context.access.checkBeforeResponse();
      const response = method.encode(result);
      if (method.isUnaryRead && response.length > SMALL_MESSAGE_BYTES) lease?.requireSpace();
      this.addResult({ id: call.id, response, status: EMPTY });
    } catch (error) {
      const status = encodeFailure(api.apiError(error, method?.shortName ?? 'BatchCalls'));
      this.addResult({ id: call.id, response: EMPTY, status });
    } finally {
      lease?.close();
      this.running--;
    }
  }

  /** Throws a RefusedError if the caller may not call the method. */
  private contextOf(
    { timeout_ms: timeoutMs }: BatchedCall,
    method: BatchedMethod,
    { access, caller, quotaOwner, receivedAt }: CallContext,
  ): { -readonly [Field in keyof CallContext]: CallContext[Field] } {
    const budget = this.api.budgetFor(timeoutMs === 0 ? Infinity : timeoutMs);
    return { caller, access: access.forCall(method.name), quotaOwner, budget, receivedAt, trace: undefined };
  }

  private addResult(result: BatchedResult): void {
    const bytes = sizeOf(result);
    this.results.push(result);
    this.resultBytes += bytes;
    this.lease?.claim(bytes);
    const { onResults } = this;
    this.onResults = undefined;
    // The next tick follows all promise callbacks that are due, so calls that finish together share one response.
    if (onResults) process.nextTick(onResults);
  }
}

function sizeOf({ response, status }: BatchedResult): number {
  return RESULT_BYTES + response.length + status.length;
}

function notBatched(method: string): ApiError {
  const message = `${JSON.stringify(truncateEcho(method))} cannot be called through BatchCalls. Call it directly.`;
  return new ApiError('METHOD_NOT_BATCHED', message);
}
