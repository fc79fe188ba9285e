/**
 * `ledger.v1.Ledger.BatchCalls`: many unary calls on one stream, without the cost of an HTTP/2 stream for each. Each call
 * has its own permissions, quotas, deadline and result, and a slow one does not delay the others. Only writes keep an order.
 */
import { hash } from 'node:crypto';
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { type Destination } from '../../partitions/ledger';
import { isOverloaded, tooLateError } from '../../errors/node-error';
import { canShareDeadline, Deadline } from '../../platform/deadline';
import { asError } from '../../platform/error-text';
import type * as wire from '../../proto/generated/ledger-v1';
import { type ProduceRequest } from '../../proto/generated/log-v1';
import { serverDefinition } from '../../proto/load';
import { MalformedRequest } from '../../proto/malformed';
import { type Access } from '../../security/access';
import { type CallContext } from '../../service/call-context';
import { failureOfCall } from '../../service/call-failure';
import { type Budget, callBudget, remainingWorkMs } from '../../service/deadline';
import { ApiError } from '../../service/errors';
import { CallMemory } from '../../service/limits/call-memory';
import { type Lease, SMALL_MESSAGE_BYTES } from '../../service/limits/lease';
import { truncateEcho } from '../../service/text/echoed-text';
import { type Lanes } from '../../partitions/admission';
import { ledgerLanes } from './list-handlers';
import { DuplexSession } from './calls/duplex-session';
import { heapBytesOf } from './calls/request-reader';
import { StreamEnded } from './calls/stream-writer';
import { type ServedMethod, servedMethod } from './calls/served-method';
import { encodeFailure, type GrpcApi, type ListHandler, requireDecoded } from './grpc-api';
import { hasNoDeduplication, OWN_KEY_ADVICE } from './record-codec';

/** The methods that can be batched. They are the ones that programs call at a high rate. */
const BATCHED_METHODS = `Produce Consume CreateTransfers Send PostTransaction VoidTransaction ReverseTransaction
  LabelTransfer GetAccount GetBalance GetBalances GetTransfer GetTransaction`.split(/\s+/);
/** The limits of a list of calls. They ensure that it blocks the event loop only briefly. */
const MAX_COMBINED_CALLS = 256;
const MAX_COMBINED_REQUEST_BYTES = 1024;
/** Queued results of this size are sent as one response, and the stream reads no requests while so many are waiting. */
const MAX_RESPONSE_BYTES = 256 * 1024;
/** Estimated heap size of a result, beyond the bytes of its response. */
const RESULT_OVERHEAD_BYTES = 256;
/** A call that has waited for this part of its timeout is refused, because its outcome would probably stay unknown. */
const MAX_WAIT_FRACTION = 0.5;
/** A shorter wait is no sign of overload, however short the timeout is. */
const MIN_WAIT_MS = 10;
const EMPTY_BUFFER = Buffer.alloc(0);
/** The places are given up this long after the last refusal. The clients pause for at most half as long. */
const RETRY_WAIT_MS = 1_000;
/** This bounds the memory. A client has at most 2,048 writes in flight. */
const MAX_PLACES = 8_192;

export interface ArrivedCall {
  readonly call: wire.BatchedCall;
  readonly path: string;
  readonly arrivedAt: number;
  /** Whether the call's message has already counted it against the rate limit. */
  readonly isRateCounted: boolean;
  /** The position among the writes of the stream, which a retry takes over. Undefined for a call without an order. */
  place: number | undefined;
}

type Answers = readonly unknown[];
type Call = ServerDuplexStream<wire.BatchCallsRequest, wire.BatchCallsResponseOut>;

/** `shortName` lacks the service, as in `Produce`. */
type BatchedMethod = ServedMethod & { readonly shortName: string };

/** A call that is within the caller's quotas, and whose request has been decoded. */
interface ActiveCall {
  readonly arrived: ArrivedCall;
  readonly method: BatchedMethod;
  readonly handler: ListHandler<unknown, unknown>;
  /** This is cleared when the handler starts, so that only the handler keeps the request in memory. */
  request: unknown;
  readonly isDecodedByHandler: boolean;
  readonly lease: Lease | undefined;
}

export function batchCalls(api: GrpcApi): (call: Call) => void {
  const methods = new Map<string, BatchedMethod>();
  for (const service of ['log.v1.Log', 'ledger.v1.Ledger'] as const)
    for (const [shortName, method] of Object.entries(serverDefinition(service)))
      if (BATCHED_METHODS.includes(shortName))
        methods.set(method.path, { ...servedMethod(method, api.limits), shortName });
  return (call) => new CallSession(api, call, methods).serve();
}

class CallSession extends DuplexSession<wire.BatchCallsRequest, wire.BatchCallsResponseOut> {
  /** The stream's lease. Results count against this lease until they have been sent. */
  private readonly lease: Lease | undefined;
  private readonly order = new RetryOrder();
  /** Set while the places of refused writes are kept. */
  private retriesDue: Deadline | undefined;
  private refusal: Buffer | undefined;
  /** The calls without a result, including those that wait in `order`. */
  private runningCallCount = 0;
  private hasStartedCalls = false;
  private results: wire.BatchedResult[] = [];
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
  protected override hold(request: wire.BatchCallsRequest): () => void {
    const { lease } = this;
    // A request that could not be decoded has no calls.
    if (!lease || !Array.isArray(request.calls)) return super.hold(request);
    let bytes = heapBytesOf(request);
    for (const call of request.calls) bytes += call.request.length + call.method.length + call.traceparent.length;
    lease.claim(bytes);
    return () => lease.release(bytes);
  }

  protected enqueue({ calls }: wire.BatchCallsRequest, waitedMs: number): void {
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
    let [isBehindRefusal, cheapRefusals] = [false, 0];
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
      const destination = activeCall.handler.destinationOf?.(activeCall.request);
      const combination = combinations.get(destination);
      if (combination && canCombine(combination, activeCall)) combination.push(activeCall);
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
    if (!this.api.intake.isBusy || !this.api.node.ledger.outbox.window?.isCrowded(quotaOwner)) return false;
    const method = this.methods.get(path);
    return method?.isUnaryRead === false && method.shortName !== 'Produce';
  }

  private refuse({ id }: wire.BatchedCall): void {
    const { window } = this.api.node.ledger.outbox;
    this.refusal ??= encodeFailure(this.api.apiError(window?.refusal ?? tooLateError(), 'BatchCalls'));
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
      for (const { call } of waiting)
        if (error instanceof StreamEnded) this.refuse(call);
        else this.addFailure(call, error, 'BatchCalls');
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
    let [bytes, count] = [0, 0];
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

  /** Admits one call and decodes its request. If that fails, it queues the error and returns undefined. */
  private open(arrived: ArrivedCall, access: Access): ActiveCall | undefined {
    const { call, path, isRateCounted } = arrived;
    const method = this.methods.get(path);
    let lease: Lease | undefined;
    try {
      if (!method) {
        const message = `${JSON.stringify(truncateEcho(path))} cannot be called through BatchCalls. Call it directly.`;
        throw new ApiError('METHOD_NOT_BATCHED', message);
      }
      lease = this.lease?.openCall(isRateCounted);
      const handler = this.api.listHandlers.get(method.shortName)!;
      const decoded = mayBeCombined(call) ? handler.decode?.(call.request, access) : undefined;
      const request = decoded ?? method.decode(call.request);
      if (method.shortName === 'LabelTransfer') this.refuseIdempotencyKey('Call LabelTransfer by itself.');
      if (method.shortName === 'Produce' && hasNoDeduplication(request as ProduceRequest))
        this.refuseIdempotencyKey(OWN_KEY_ADVICE);
      lease?.claim(call.request.length + heapBytesOf(request));
      return { arrived, method, handler, request, isDecodedByHandler: decoded !== undefined, lease };
    } catch (error) {
      lease?.close();
      this.addFailure(call, error, method?.shortName ?? 'BatchCalls');
      return undefined;
    }
  }

  /** Runs a list of calls, and queues the results. Never rejects. */
  private async runCalls(calls: ActiveCall[], shared: CallContext): Promise<void> {
    const [{ api }, first] = [this, calls[0]!];
    const { traceparent, timeout_ms: timeoutMs } = first.arrived.call;
    const timeline = api.observer?.begin(first.method.name, traceparent === '' ? undefined : [traceparent]);
    const allowed = api.budgetFor(timeoutMs === 0 ? Infinity : timeoutMs - (api.time.now() - first.arrived.arrivedAt));
    const isAlone = calls.length === 1 && !first.isDecodedByHandler;
    // The responses of combined calls are small, so only a single call is charged for its response.
    const memory = isAlone && first.lease ? new CallMemory(first.lease, first.method.isUnaryRead) : undefined;
    const budget = callBudget(api.time, allowed, timeline, memory);
    const isWrite = !first.method.isUnaryRead && !(first.request instanceof MalformedRequest);
    const turn = isWrite ? this.takeTurn(lanesOf(api, first)) : undefined;
    const { caller, quotaOwner, receivedAt, importTurn } = shared;
    let { access } = shared;
    let responses: Answers;
    this.runningCallCount += calls.length;
    try {
      // This throws if the caller may not call the method.
      access = access.forCall(first.method.name);
      const context = { caller, access, quotaOwner, budget, receivedAt, trace: timeline?.trace, turn, importTurn };
      if (isAlone) timeline?.noteRequest(first.request);
      responses = await first.handler.handle(calls.map(takeRequest), context);
      if (isAlone && responses[0] instanceof Promise) responses = [await responses[0]];
    } catch (error) {
      responses = new Array(calls.length).fill(asError(error));
    }
    // The places are kept before anything is awaited, so that no later write starts in between.
    calls.forEach(({ arrived }, i) => {
      if (arrived.place === undefined || !isOverloaded(responses[i])) return;
      turn?.refuse();
      this.awaitRetryOf(arrived);
    });
    turn?.end();
    const failure = await this.answer(calls, responses, access, budget);
    timeline?.end(failure);
    memory?.close();
  }

  /** Queues each result as soon as it is ready. Resolves to the first failure when all are queued. Never rejects. */
  private async answer(calls: ActiveCall[], answers: Answers, access: Access, budget: Budget): Promise<unknown> {
    const late: Promise<unknown>[] = [];
    for (const [i, answer] of answers.entries())
      if (answer instanceof Promise) late.push(answer.then((one) => this.answer([calls[i]!], [one], access, budget)));
    const isReady = (_: unknown, i: number): boolean => !(answers[i] instanceof Promise);
    const ready = late.length === 0 ? calls : calls.filter(isReady);
    let responses = late.length === 0 ? answers : answers.filter(isReady);
    try {
      if (!responses.every(isFailed)) await access.checkBeforeResponse();
    } catch (error) {
      responses = ready.map(() => asError(error));
    }
    const recheck = async (error: Error): Promise<Error> =>
      asError(failureOfCall(await this.api.admission.recheck(error, remainingWorkMs(budget)), budget));
    if (responses.some(isFailed))
      responses = await Promise.all(responses.map(async (one) => (isFailed(one) ? recheck(one) : one)));
    ready.forEach((call, i) => this.finish(call, responses[i]));
    this.runningCallCount -= ready.length;
    return (late.length === 0 ? responses : [...responses, ...(await Promise.all(late))]).find(isFailed);
  }

  private finish({ arrived: { call }, method, lease }: ActiveCall, result: unknown): void {
    try {
      if (result instanceof Error) throw result;
      const response = Buffer.isBuffer(result) ? result : method.encode(result);
      if (method.isUnaryRead && response.length > SMALL_MESSAGE_BYTES) lease?.requireSpace();
      this.addResult({ id: call.id, response, status: EMPTY_BUFFER });
    } catch (error) {
      this.addFailure(call, error, method.shortName);
    } finally {
      lease?.close();
    }
  }

  private addFailure({ id }: wire.BatchedCall, error: unknown, where: string): void {
    this.addResult({ id, response: EMPTY_BUFFER, status: encodeFailure(this.api.apiError(error, where)) });
  }

  private addResult(result: wire.BatchedResult): void {
    const bytes = sizeOf(result);
    this.results.push(result);
    this.resultBytes += bytes;
    this.lease?.claim(bytes);
    // The next tick runs after all pending promise callbacks, so calls that finish together share one response.
    if (this.onResults) process.nextTick(this.onResults);
    this.onResults = undefined;
  }
}

const isFailed = (response: unknown): response is Error => response instanceof Error;

/** The calls of a list have the same lanes. */
function lanesOf({ node }: GrpcApi, { method, request }: ActiveCall): () => Lanes {
  const isRecord = method.shortName === 'Produce';
  return () => (isRecord ? new Set([(request as ProduceRequest).stream]) : ledgerLanes(node.ledger, request));
}

function takeRequest(activeCall: ActiveCall): unknown {
  const { request } = activeCall;
  activeCall.request = undefined;
  return requireDecoded(request);
}

function mayBeCombined({ traceparent, request }: wire.BatchedCall): boolean {
  return traceparent === '' && request.length <= MAX_COMBINED_REQUEST_BYTES;
}

function canCombine(combination: readonly ActiveCall[], next: ActiveCall): boolean {
  const first = combination[0]!;
  if (next.method !== first.method || combination.length === MAX_COMBINED_CALLS) return false;
  const [a, b] = [first.arrived, next.arrived];
  if (!mayBeCombined(a.call) || !mayBeCombined(b.call)) return false;
  if (first.request instanceof MalformedRequest || next.request instanceof MalformedRequest) return false;
  const hasSameDeadline = canShareDeadline(a.call.timeout_ms + (a.arrivedAt - b.arrivedAt), b.call.timeout_ms);
  return hasSameDeadline && first.handler.canJoin?.(first.request, next.request) === true;
}

function waitingBytesOf({ call }: ArrivedCall): number {
  return RESULT_OVERHEAD_BYTES + call.request.length + call.traceparent.length;
}

function sizeOf({ response, status }: wire.BatchedResult): number {
  return RESULT_OVERHEAD_BYTES + response.length + status.length;
}

/**
 * Keeps the writes of a stream in order although some are refused with OVERLOADED. A refused write keeps its place. Later
 * writes wait until the caller has sent the same request again, so a spending cannot overtake its top-up. This needs
 * nothing from a client except that it retries, and the retries may arrive in any order.
 */
export class RetryOrder {
  private nextPlace = 0;
  /** The places of the refused writes, by their requests. Produced records can be equal. */
  private readonly placesByRequest = new Map<string, number[]>();
  private readonly emptyPlaces = new Set<number>();
  private waiting: ArrivedCall[] = [];

  /** Gives the write its place. Returns false if it has to wait until `takeReady` or `takeAll` returns it. */
  admit(write: ArrivedCall): boolean {
    const isFree = this.emptyPlaces.size === 0 && this.waiting.length === 0;
    write.place = (isFree ? undefined : this.reclaimPlace(write)) ?? this.nextPlace++;
    if (!isFree) this.waiting.push(write);
    return isFree;
  }

  keepPlace(refused: ArrivedCall): void {
    const { place } = refused;
    if (place === undefined || this.emptyPlaces.size >= MAX_PLACES) return;
    const key = keyOf(refused);
    if (this.placesByRequest.get(key)?.push(place) === undefined) this.placesByRequest.set(key, [place]);
    this.emptyPlaces.add(place);
  }

  /** Removes and returns the waiting writes that have no empty place before them, in order. */
  takeReady(): ArrivedCall[] {
    if (this.waiting.length === 0) return [];
    const firstEmpty = Math.min(...this.emptyPlaces);
    const ready = this.waiting.filter(({ place }) => place! < firstEmpty);
    this.waiting = this.waiting.filter(({ place }) => place! > firstEmpty);
    return ready.sort((a, b) => a.place! - b.place!);
  }

  takeAll(): ArrivedCall[] {
    return this.waiting.splice(0);
  }

  giveUpPlaces(): void {
    this.placesByRequest.clear();
    this.emptyPlaces.clear();
  }

  private reclaimPlace(write: ArrivedCall): number | undefined {
    const key = keyOf(write);
    const place = this.placesByRequest.get(key)?.shift();
    if (this.placesByRequest.get(key)?.length === 0) this.placesByRequest.delete(key);
    if (place !== undefined) this.emptyPlaces.delete(place);
    return place;
  }
}

function keyOf({ call, path }: ArrivedCall): string {
  return path + hash('sha256', call.request, 'base64');
}
