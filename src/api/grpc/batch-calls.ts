/**
 * `ledger.v1.Ledger.BatchCalls`: many unary calls on one stream, without the cost of an HTTP/2 stream for each. Each
 * call runs its method's handler and has its own permissions, quotas, deadline and result. Results are sent as soon as
 * they are ready, so a slow call does not delay the others. Only writes wait for earlier ones, to reach the log in
 * order. Consecutive similar calls may be handled together; see combined-calls/call-combiner.ts.
 */
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { type Destination } from '../../partitions/ledger';
import { isOverloaded, tooLateError } from '../../errors/node-error';
import { Deadline } from '../../platform/deadline';
import {
  type BatchCallsRequest,
  type BatchCallsResponseOut,
  type BatchedCall,
  type BatchedResult,
} from '../../proto/generated/ledger-v1';
import { type ProduceRequest } from '../../proto/generated/log-v1';
import { serverDefinition } from '../../proto/load';
import { MalformedRequest } from '../../proto/malformed';
import { type Access } from '../../security/access';
import { type CallContext } from '../../service/call-context';
import { failureOfCall } from '../../service/call-failure';
import { type Budget, callBudget, canShareDeadline, remainingWorkMs } from '../../service/deadline';
import { ApiError } from '../../service/errors';
import { CallMemory } from '../../service/limits/call-memory';
import { type Lease, SMALL_MESSAGE_BYTES } from '../../service/limits/lease';
import { truncateEcho } from '../../service/text/echoed-text';
import { type Turn } from '../../service/write-queue';
import { ledgerLanes } from './write-lanes';
import {
  FailedCall,
  type CallCombiner,
  MAX_COMBINED_CALLS,
  MAX_COMBINED_REQUEST_BYTES,
} from './combined-calls/call-combiner';
import { DuplexSession } from './calls/duplex-session';
import { heapBytesOf } from './calls/request-reader';
import { type ArrivedCall, RETRY_WAIT_MS, RetryOrder } from './calls/retry-order';
import { StreamEnded } from './calls/stream-writer';
import { type ServedMethod, servedMethod } from './calls/served-method';
import { encodeFailure, type GrpcApi, requireDecoded } from './grpc-api';
import { hasNoDeduplication, OWN_KEY_ADVICE } from './record-codec';

/** The methods that can be batched. They are the ones that programs call at a high rate. */
const BATCHED_METHODS = {
  'log.v1.Log': ['Produce', 'Consume'],
  'ledger.v1.Ledger': [
    'CreateTransfers',
    'Send',
    'PostTransaction',
    'VoidTransaction',
    'ReverseTransaction',
    'LabelTransfer',
    'GetAccount',
    'GetBalance',
    'GetBalances',
    'GetTransfer',
    'GetTransaction',
  ],
} as const;

/**
 * Once the queued results reach this size, they are sent as one response. The stream also stops reading requests while
 * this many bytes are waiting to be sent.
 */
const MAX_RESPONSE_BYTES = 256 * 1024;
/** Estimated heap size of a result, beyond the bytes of its response. */
const RESULT_OVERHEAD_BYTES = 256;
/** A call that has waited for this part of its timeout is refused, because its outcome would probably stay unknown. */
const MAX_WAIT_FRACTION = 0.5;
/** A shorter wait is no sign of overload, however short the timeout is. */
const MIN_WAIT_MS = 10;
const EMPTY_BUFFER = Buffer.alloc(0);

type Call = ServerDuplexStream<BatchCallsRequest, BatchCallsResponseOut>;

interface BatchedMethod extends ServedMethod {
  /** The name without the service, such as `Produce`. */
  readonly shortName: string;
}

/** A call that is within the caller's quotas, and whose request has been decoded. */
interface ActiveCall {
  readonly arrived: ArrivedCall;
  readonly call: BatchedCall;
  readonly method: BatchedMethod;
  /**
   * The decoded request. This field is cleared when the handler starts, so that only the handler keeps the request in
   * memory.
   */
  request: unknown;
  /** Whether the method's combiner has decoded the request. */
  readonly isDecodedByCombiner: boolean;
  readonly lease: Lease | undefined;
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
  /** The stream's lease. Results count against this lease until they have been sent. */
  private readonly lease: Lease | undefined;
  private readonly order = new RetryOrder();
  /** Set while the places of refused writes are kept. */
  private retriesDue: Deadline | undefined;
  private refusal: Buffer | undefined;
  /** The calls without a result, including those that wait in `order`. */
  private runningCallCount = 0;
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

  /** The stream reads on within the caller's quota, because the wait of an unread call would not count against its time. */
  protected override hold(request: BatchCallsRequest): () => void {
    const { lease } = this;
    // A request that could not be decoded has no calls.
    if (!lease || !Array.isArray(request.calls)) return super.hold(request);
    const bytes = request.calls.reduce(
      (sum, call) => sum + call.request.length + call.method.length + call.traceparent.length,
      heapBytesOf(request),
    );
    lease.claim(bytes);
    return () => lease.release(bytes);
  }

  protected enqueue({ calls }: BatchCallsRequest, waitedMs: number): void {
    const arrivedAt = this.api.time.now() - waitedMs;
    // With several partitions, the refusals of one must not hold up the writes to the others.
    const hasOrder = this.api.node.ledger.partitionCount === 1;
    const ready: ArrivedCall[] = [];
    let path = '';
    this.hasStartedCalls = true;
    calls.forEach((call, i) => {
      if (call.method !== '') path = call.method;
      const arrived = { call, path, arrivedAt, isRateCounted: i === 0, place: undefined };
      const isOrdered = hasOrder && this.methods.get(path)?.isUnaryRead === false;
      if (!isOrdered || this.order.admit(arrived)) return void ready.push(arrived);
      this.runningCallCount++;
      this.lease?.claim(waitingBytesOf(arrived));
    });
    this.startCalls(ready.concat(this.endWait(this.order.takeReady())));
  }

  /** @param keepsPlaces whether a write that has waited too long takes the later ones with it */
  private startCalls(calls: readonly ArrivedCall[], keepsPlaces = true): void {
    const sharedContext = this.api.contextOf(this.call, this.api.stepBudget(this.call));
    const now = this.api.time.now();
    // Calls with different destinations keep no order, so their combinations are open at the same time.
    const combinations = new Map<Destination | undefined, ActiveCall[]>();
    const runCombinations = (): void => {
      for (const combination of combinations.values()) void this.runCalls(combination, sharedContext);
      combinations.clear();
    };
    let isBehindRefusal = false;
    let cheapRefusals = 0;
    for (const arrived of calls) {
      const { arrivedAt, call, place } = arrived;
      const isOrdered = keepsPlaces && place !== undefined;
      const isLate = now - arrivedAt > Math.max(MIN_WAIT_MS, (call.timeout_ms || Infinity) * MAX_WAIT_FRACTION);
      if (isLate || (isOrdered && isBehindRefusal) || this.isCrowdedOut(arrived, sharedContext)) {
        this.refuse(call);
        if (isOrdered) this.awaitRetryOf(arrived);
        else cheapRefusals++;
        isBehindRefusal ||= isOrdered;
        continue;
      }
      const activeCall = this.open(arrived, sharedContext.access);
      if (activeCall === undefined) continue;
      const destination = this.combinerOf(activeCall.method)?.destinationOf?.(activeCall.request);
      const combination = combinations.get(destination);
      if (combination && this.canCombine(combination, activeCall)) combination.push(activeCall);
      else {
        if (combination || destination === undefined || combinations.has(undefined)) runCombinations();
        combinations.set(destination, [activeCall]);
      }
    }
    runCombinations();
    if (cheapRefusals > 0 && cheapRefusals === calls.length) this.api.intake.noteRefusal();
  }

  /**
   * A busy node refuses a write before it is decoded, so that its retries cost little. A node with time to spare looks at
   * each write, because the waiting ones may need other partitions.
   */
  private isCrowdedOut({ path }: ArrivedCall, { quotaOwner }: CallContext): boolean {
    if (!this.api.intake.isBusy || !this.api.node.ledger.writeWindow?.isCrowded(quotaOwner)) return false;
    const method = this.methods.get(path);
    return method?.isUnaryRead === false && method.shortName !== 'Produce';
  }

  private refuse({ id }: BatchedCall): void {
    const { api } = this;
    this.refusal ??= encodeFailure(api.apiError(api.node.ledger.writeWindow?.refusal ?? tooLateError(), 'BatchCalls'));
    this.addResult({ id, response: EMPTY_BUFFER, status: this.refusal });
  }

  /** Keeps the place of a refused write. The waiting writes are refused too, so that none waits for two retries. */
  private awaitRetryOf(refused: ArrivedCall): void {
    this.order.keepPlace(refused);
    for (const waiting of this.endWait(this.order.takeAll())) {
      this.order.keepPlace(waiting);
      this.refuse(waiting.call);
    }
    const isWatching = this.retriesDue !== undefined;
    this.retriesDue = new Deadline(this.api.time, RETRY_WAIT_MS);
    if (!isWatching) this.watchRetries();
  }

  /** Goes on without the refused writes once their retries are overdue. */
  private watchRetries(): void {
    if (this.retriesDue?.hasPassed === false)
      return this.afterRequests(this.retriesDue.remainingMs(), () => this.watchRetries());
    this.retriesDue = undefined;
    this.order.giveUpPlaces();
    const waiting = this.endWait(this.order.takeReady());
    try {
      this.throwIfDisconnected();
      this.api.accessOf(this.call).revalidate();
    } catch (error) {
      for (const { call } of waiting) {
        if (error instanceof StreamEnded) this.refuse(call);
        else this.addFailure(call, error, 'BatchCalls');
      }
      return;
    }
    // These calls keep no places if they are refused, because a caller that never retries would be delayed each time.
    this.startCalls(waiting, false);
  }

  private endWait(calls: readonly ArrivedCall[]): readonly ArrivedCall[] {
    if (calls.length === 0) return calls;
    this.runningCallCount -= calls.length;
    const bytes = calls.reduce((sum, call) => sum + waitingBytesOf(call), 0);
    // Releasing can deliver the next request at once, which must not overtake these calls.
    process.nextTick(() => this.lease?.release(bytes));
    return calls;
  }

  protected isFull(): boolean {
    return this.resultBytes >= MAX_RESPONSE_BYTES;
  }

  protected async answerNext(): Promise<boolean> {
    if (this.results.length === 0) {
      if (this.runningCallCount === 0) return false;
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

  /**
   * Admits one call and decodes its request. Returns undefined if that fails, in which case the error is already
   * queued.
   */
  private open(arrived: ArrivedCall, access: Access): ActiveCall | undefined {
    const { call, path, isRateCounted } = arrived;
    const method = this.methods.get(path);
    let lease: Lease | undefined;
    try {
      if (!method) throw notBatchableError(path);
      lease = this.lease?.openCall(isRateCounted);
      const combinedRequest = mayBeCombined(call) ? this.combinerOf(method)?.decode?.(call.request, access) : undefined;
      const request = combinedRequest ?? method.decode(call.request);
      if (method.shortName === 'LabelTransfer') this.refuseIdempotencyKey('Call LabelTransfer by itself.');
      if (method.shortName === 'Produce' && hasNoDeduplication(request as ProduceRequest))
        this.refuseIdempotencyKey(OWN_KEY_ADVICE);
      lease?.claim(call.request.length + heapBytesOf(request));
      return { arrived, call, method, request, isDecodedByCombiner: combinedRequest !== undefined, lease };
    } catch (error) {
      lease?.close();
      this.addFailure(call, error, method?.shortName ?? 'BatchCalls');
      return undefined;
    }
  }

  private canCombine(combination: readonly ActiveCall[], next: ActiveCall): boolean {
    const first = combination[0]!;
    if (next.method !== first.method || combination.length === MAX_COMBINED_CALLS) return false;
    const handler = this.combinerOf(first.method);
    return (
      handler !== undefined &&
      isCombinable(first) &&
      isCombinable(next) &&
      canShareDeadline(
        first.call.timeout_ms + (first.arrived.arrivedAt - next.arrived.arrivedAt),
        next.call.timeout_ms,
      ) &&
      handler.canJoin(first.request, next.request)
    );
  }

  private combinerOf({ shortName }: BatchedMethod): CallCombiner<unknown, unknown> | undefined {
    return this.api.combiners.get(shortName);
  }

  /** Runs a single call or a combination, and queues the results. Never rejects. */
  private async runCalls(calls: readonly ActiveCall[], sharedContext: CallContext): Promise<void> {
    const first = calls[0]!;
    let responses: readonly unknown[];
    let memory: CallMemory | undefined;
    let { access } = sharedContext;
    const { traceparent, timeout_ms: timeoutMs } = first.call;
    const timeline = this.api.observer?.begin(first.method.name, traceparent === '' ? undefined : [traceparent]);
    const waitedMs = this.api.time.now() - first.arrived.arrivedAt;
    const allowed = this.api.budgetFor(timeoutMs === 0 ? Infinity : timeoutMs - waitedMs);
    let budget: Budget = allowed;
    const turn = this.turnOf(first);
    this.runningCallCount += calls.length;
    try {
      const isAlone = calls.length === 1 && !first.isDecodedByCombiner;
      // The responses of combined calls are small, so only a single call is charged for its response.
      if (isAlone && first.lease) memory = new CallMemory(first.lease, first.method.isUnaryRead);
      budget = callBudget(this.api.time, allowed, timeline, memory);
      const context = this.contextOf(first.method, budget, sharedContext, turn);
      ({ access } = context);
      responses = isAlone ? [await this.handleAlone(first, context)] : await this.handleCombined(calls, context);
    } catch (error) {
      responses = calls.map(() => new FailedCall(error));
    }
    // The places are kept before anything is awaited, so that no later write starts in between.
    calls.forEach(({ arrived }, i) => {
      const response = responses[i];
      if (arrived.place === undefined || !isFailed(response) || !isOverloaded(response.error)) return;
      turn?.refuse();
      this.awaitRetryOf(arrived);
    });
    turn?.end();
    const failure = await this.answer(calls, responses, access, budget);
    timeline?.end(failure?.error);
    memory?.close();
  }

  /** Returns the turn of a write. The calls of a combination have the same lanes. */
  private turnOf({ method, request }: ActiveCall): Turn | undefined {
    if (method.isUnaryRead || request instanceof MalformedRequest) return undefined;
    if (method.shortName === 'Produce') return this.takeTurn(() => new Set([(request as ProduceRequest).stream]));
    return this.takeTurn(() => ledgerLanes(this.api.node.ledger, request));
  }

  /** Queues each result as soon as it is ready. Resolves to the first failure when all are queued. Never rejects. */
  private async answer(
    calls: readonly ActiveCall[],
    answers: readonly unknown[],
    access: Access,
    budget: Budget,
  ): Promise<FailedCall | undefined> {
    const late: Promise<FailedCall | undefined>[] = [];
    const ready: ActiveCall[] = [];
    let responses: unknown[] = [];
    calls.forEach((call, i) => {
      const answer = answers[i];
      if (answer instanceof Promise)
        return void late.push(answer.then((one: unknown) => this.answer([call], [one], access, budget)));
      ready.push(call);
      responses.push(answer);
    });
    try {
      if (!responses.every(isFailed)) await access.checkBeforeResponse();
    } catch (error) {
      responses = ready.map(() => new FailedCall(error));
    }
    if (responses.some(isFailed)) responses = await this.recheck(responses, budget);
    ready.forEach((call, i) => this.finish(call, responses[i]));
    this.runningCallCount -= ready.length;
    return (late.length === 0 ? responses : [...responses, ...(await Promise.all(late))]).find(isFailed);
  }

  private recheck(responses: readonly unknown[], budget: Budget): Promise<unknown[]> {
    const { admission } = this.api;
    return Promise.all(
      responses.map(async (one) =>
        isFailed(one)
          ? new FailedCall(failureOfCall(await admission.recheck(one.error, remainingWorkMs(budget)), budget))
          : one,
      ),
    );
  }

  private handleCombined(calls: readonly ActiveCall[], context: CallContext): Promise<readonly unknown[]> {
    return this.combinerOf(calls[0]!.method)!.handle(calls.map(takeRequest), context);
  }

  private handleAlone(activeCall: ActiveCall, context: CallContext): unknown {
    context.budget.timeline?.noteRequest(activeCall.request);
    return this.api.handlerOf(activeCall.method.shortName)(requireDecoded(takeRequest(activeCall)), context);
  }

  private finish({ call, method, lease }: ActiveCall, result: unknown): void {
    try {
      if (result instanceof FailedCall) throw result.error;
      const response = Buffer.isBuffer(result) ? result : method.encode(result);
      if (method.isUnaryRead && response.length > SMALL_MESSAGE_BYTES) lease?.requireSpace();
      this.addResult({ id: call.id, response, status: EMPTY_BUFFER });
    } catch (error) {
      this.addFailure(call, error, method.shortName);
    } finally {
      lease?.close();
    }
  }

  private addFailure({ id }: BatchedCall, error: unknown, where: string): void {
    this.addResult({ id, response: EMPTY_BUFFER, status: encodeFailure(this.api.apiError(error, where)) });
  }

  /** Builds the context of one call. Throws a RefusedError if the caller may not call the method. */
  private contextOf(
    method: BatchedMethod,
    budget: Budget,
    { access, caller, quotaOwner, receivedAt, importTurn }: CallContext,
    turn: Turn | undefined,
  ): CallContext {
    return {
      caller,
      access: access.forCall(method.name),
      quotaOwner,
      budget,
      receivedAt,
      trace: budget.timeline?.trace,
      turn,
      importTurn,
    };
  }

  private addResult(result: BatchedResult): void {
    const bytes = sizeOf(result);
    this.results.push(result);
    this.resultBytes += bytes;
    this.lease?.claim(bytes);
    const { onResults } = this;
    this.onResults = undefined;
    // The next tick runs after all pending promise callbacks, so calls that finish together share one response.
    if (onResults) process.nextTick(onResults);
  }
}

function isFailed(response: unknown): response is FailedCall {
  return response instanceof FailedCall;
}

function takeRequest(activeCall: ActiveCall): unknown {
  const { request } = activeCall;
  activeCall.request = undefined;
  return request;
}

function mayBeCombined({ traceparent, request }: BatchedCall): boolean {
  return traceparent === '' && request.length <= MAX_COMBINED_REQUEST_BYTES;
}

function isCombinable({ call, request }: ActiveCall): boolean {
  return mayBeCombined(call) && !(request instanceof MalformedRequest);
}

function waitingBytesOf({ call }: ArrivedCall): number {
  return RESULT_OVERHEAD_BYTES + call.request.length + call.traceparent.length;
}

function sizeOf({ response, status }: BatchedResult): number {
  return RESULT_OVERHEAD_BYTES + response.length + status.length;
}

function notBatchableError(method: string): ApiError {
  const message = `${JSON.stringify(truncateEcho(method))} cannot be called through BatchCalls. Call it directly.`;
  return new ApiError('METHOD_NOT_BATCHED', message);
}
