/** Calls the handlers of the gRPC API directly, without a socket or a real timer. */
import { GrpcApi, requireDecoded } from '../../src/api/grpc/grpc-api';
import { unaryLedgerMethods } from '../../src/api/grpc/ledger-service';
import { sendHandler } from '../../src/api/grpc/list-handlers';
import { endingOfReason } from '../../src/errors/endings';
import { NodeError } from '../../src/errors/node-error';
import { DEFAULT_LIMITS } from '../../src/group/limits';
import { type Ledger } from '../../src/partitions/ledger';
import { clientDefinition, serverDefinition } from '../../src/proto/load';
import { type Access, fullAccess } from '../../src/security/access';
import { ANONYMOUS } from '../../src/security/caller';
import { writeAccounting } from '../../src/service/accounting/accounting-writes';
import { setChart } from '../../src/service/accounting/charts';
import { type Backend } from '../../src/service/backend';
import { failureOfCall } from '../../src/service/call-failure';
import { ApiError } from '../../src/service/errors';
import { RefusalQuota } from '../../src/service/ledger/refusal-quota';
import { setTimeZone } from '../../src/service/accounting/ledger-zones';

/** A unary method of `ledger.v1.Ledger`, `ClosePeriod`, `SetChart` or `SetTimeZone`, with a request in which fields may be omitted. */
export interface Call {
  readonly method: string;
  readonly request: any;
  readonly idempotencyKey?: string;
  /** Set if the request combines fields that the API may refuse together. */
  readonly mayBeInvalid?: boolean;
}

/** A response message, or `{ error, code }` with the reason and the status of a failed call. */
export type Answer = any;

export type Service = (call: Call, workMs: number, access?: Access) => Promise<Answer>;

const [CLIENT, SERVER] = [clientDefinition('ledger.v1.Ledger'), serverDefinition('ledger.v1.Ledger')];

export function apiOf(ledger: Ledger, defer: (task: () => void) => void): GrpcApi {
  const cluster = { status: () => ({ projection: 'off' }) } as Backend['cluster'];
  const node = { ledger, cluster, streams: { group: (number: number) => ledger.partition(number) } } as Backend;
  const rethrow = (error: unknown): never => {
    throw error;
  };
  const api = new GrpcApi(node, DEFAULT_LIMITS, rethrow, {} as GrpcApi['admission'], new RefusalQuota());
  api['defer'] = defer;
  unaryLedgerMethods(api);
  return api;
}

/** Handles sends as one group of a BatchCalls message. A send that takes longer than the others gets a promise. */
export function sendTogether(ledger: Ledger, requests: readonly object[]): Promise<readonly Answer[]> {
  const [group, access] = [sendHandler(apiOf(ledger, setImmediate)), fullAccess()];
  const sends = requests.map((request) => group.decode!(CLIENT.Send.requestSerialize(request), access)!);
  const budget = { stepMs: 60_000, graceMs: Infinity };
  return group.handle(sends, { caller: ANONYMOUS, access, quotaOwner: '', budget, receivedAt: performance.now() });
}

/** The call has no time left on the real clock, so the service never waits on that clock. The caller retries instead. */
export function contextOf(workMs: number, access: Access, idempotencyKey?: string) {
  const [budget, receivedAt] = [
    { stepMs: workMs, graceMs: Infinity, progress: { hasWritten: false } },
    performance.now() - workMs,
  ];
  return { caller: ANONYMOUS, access, quotaOwner: '', budget, receivedAt, idempotencyKey };
}

/** @param defer runs a task in the next turn of the simulated event loop */
export function serviceOf(ledger: Ledger, defer: (task: () => void) => void): Service {
  const api = apiOf(ledger, defer);
  const { node } = api;
  return async ({ method, request, idempotencyKey }, workMs, access = fullAccess()) => {
    const context = contextOf(workMs, access, idempotencyKey);
    try {
      if (method === 'SetChart') return (await setChart(node, request.ledger, request, context)).value;
      if (method === 'SetTimeZone')
        return { time_zone: (await setTimeZone(node, request.ledger, request.time_zone, context)).value };
      if (method === 'ClosePeriod') {
        const close = { kind: 'close_period', salt: Buffer.alloc(32), ...request };
        return { replayed: (await writeAccounting(node, close, context)).replayed };
      }
      const message = SERVER[method]!.requestDeserialize(CLIENT[method]!.requestSerialize(request));
      return await api.handlerOf(method)(requireDecoded(message), context);
    } catch (cause) {
      const error = failureOfCall(cause, context.budget);
      if (error instanceof NodeError || error instanceof ApiError) return { error: error.reason, code: error.code };
      throw error;
    }
  };
}

/** Returns the `ItemResult` messages in the response to a write. */
export function resultsOf(answer: Answer): { result: string; timestamp: number; replayed: boolean }[] {
  if (answer.results) return answer.results.map((item) => (typeof item.result === 'string' ? item : item.result));
  if (typeof answer.result !== 'object') return [];
  // A settlement has its transfers in `transactions`.
  const transfers = (answer.transactions ?? [answer]).flatMap((one) => one.transfers);
  return [answer.result, ...transfers.map((leg) => leg.result.result)];
}

export function hasSucceeded(answer: Answer): boolean {
  return !answer.error && resultsOf(answer).every(({ result }) => result === 'ok');
}

/** Tells whether a client would retry the call, and if so, whether this attempt may have an effect. */
export function finalityOf(answer: Answer): 'final' | 'not done' | 'unknown' {
  const names = answer.error ? [answer.error.toLowerCase()] : resultsOf(answer).map(({ result }) => result);
  if (names.includes('transfer_under_way')) return 'unknown';
  if (names.includes('partition_unavailable')) return names.includes('ok') ? 'unknown' : 'not done';
  if (answer.code !== 'UNAVAILABLE' && answer.error !== 'OVERLOADED') return 'final';
  return endingOfReason(answer.error, answer.code) === 'not done' ? 'not done' : 'unknown';
}
