import { type HistoryResultOf, type AsOf, type HistoryQuery } from '../../partitions/history';
import { SlotQueue } from '../../platform/slot-queue';
import { type FromChild, type ToChild } from '../protocol';
import { HistoryRefusal } from './history-service';

/** Maximum number of history queries that the projection process has at once. Further queries wait in the node. */
const MAX_IN_FLIGHT = 64;
const MAX_IN_FLIGHT_PER_CALLER = 48;
const MAX_WAITING = 1_024;
/**
 * Fraction of a query's timeout that the history service gets. The remaining time is reserved for delivering the
 * response.
 */
export const SERVICE_TIMEOUT_FRACTION = 0.9;

type QueryMessage = Extract<ToChild, { type: 'ask' }>;
type ResponseMessage = Extract<FromChild, { type: 'answered' | 'notAnswered' }>;

interface PendingQuery {
  readonly queryMessage: QueryMessage;
  readonly onResponse: (message: ResponseMessage) => void;
}

/**
 * Tracks the history queries that the node has sent to the projection process, until each query is answered or times
 * out.
 */
export class PendingHistoryQueries {
  /** A query must hold one of these slots while it is submitted. */
  readonly slots = new SlotQueue({
    maxRunning: MAX_IN_FLIGHT,
    maxRunningPerCaller: MAX_IN_FLIGHT_PER_CALLER,
    maxWaiting: MAX_WAITING,
    queueFull: () =>
      new HistoryRefusal('BUSY', `${MAX_WAITING} history queries are already waiting; send fewer at once.`),
    abandoned: () => new HistoryRefusal('BUSY', 'This history query timed out behind other queries; try again later.'),
  });
  private readonly pending = new Map<number, PendingQuery>();
  private lastRequestId = 0;

  /** @param describeState returns a short description of the projection's state, for error messages */
  constructor(private readonly describeState: () => string) {}

  /** Sends a query and waits for its result. Rejects with {@link HistoryRefusal}. */
  submit<Q extends HistoryQuery>(
    query: Q,
    requiredPosition: AsOf,
    timeoutMs: number,
    send: (message: ToChild) => void,
    group = 0,
  ): Promise<HistoryResultOf<Q>> {
    const request = ++this.lastRequestId;
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.pending.delete(request);
        reject(new HistoryRefusal('BEHIND', `The projection process did not answer in time: ${this.describeState()}.`));
      }, timeoutMs);
      const queryMessage: QueryMessage = {
        type: 'ask',
        request,
        group,
        query,
        needs: requiredPosition,
        deadlineMs: timeoutMs * SERVICE_TIMEOUT_FRACTION,
      };
      const onResponse = (message: ResponseMessage): void => {
        clearTimeout(timer);
        this.pending.delete(request);
        if (message.type === 'notAnswered')
          return reject(new HistoryRefusal(message.reason, message.message, { retiredBefore: message.retiredBefore }));
        const result = JSON.parse(message.answer) as HistoryResultOf<Q>;
        resolve(message.json === undefined ? result : Object.assign(result, { json: message.json }));
      };
      this.pending.set(request, { queryMessage, onResponse });
      send(queryMessage);
    });
  }

  /** Delivers a response. The response is dropped if its query has already timed out. */
  settle(message: ResponseMessage): void {
    this.pending.get(message.request)?.onResponse(message);
  }

  /** Resends all pending queries to the new process after a planned restart. */
  resendAll(send: (message: ToChild) => void): void {
    for (const { queryMessage } of this.pending.values()) send(queryMessage);
  }

  /** Refuses all pending queries because the process has exited. */
  refuseAll(reason: string): void {
    for (const request of [...this.pending.keys()]) {
      const message = `The projection is paused: ${reason}.`;
      this.settle({ type: 'notAnswered', request, reason: 'PAUSED', message });
    }
  }
}
