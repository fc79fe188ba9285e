import { type AnswerTo, type AsOf, type HistoryQuestion } from '../../ledger/history';
import { type FromChild, type ToChild } from '../protocol';
import { HistoryRefusal } from './history-desk';

/** Maximum number of history queries in flight. Further queries are refused immediately. */
const MOST_ASKED = 64;
/** Fraction of a query's timeout that the projection process gets. The rest allows for the response to arrive. */
const SHARE_OF_PROCESS = 0.9;

type Ask = Extract<ToChild, { type: 'ask' }>;
type Told = Extract<FromChild, { type: 'answered' | 'notAnswered' }>;

interface Waiting {
  readonly asked: Ask;
  readonly tell: (message: Told) => void;
}

/** Tracks the history queries that the node has sent to the projection process, until each is answered or times out. */
export class AskedQuestions {
  private readonly waiting = new Map<number, Waiting>();
  private last = 0;

  /** @param describeState returns a short description of the projection's state, for error messages */
  constructor(private readonly standing: () => string) {}

  /** Sends a query and waits for its result. Rejects with {@link HistoryRefusal}. */
  ask<Q extends HistoryQuestion>(
    question: Q,
    needs: AsOf,
    deadlineMs: number,
    send: (message: ToChild) => void,
  ): Promise<AnswerTo<Q>> {
    if (this.waiting.size >= MOST_ASKED) {
      return Promise.reject(new HistoryRefusal('BUSY', `${MOST_ASKED} history queries are already in flight; try again later.`));
    }
    const request = ++this.last;
    return new Promise((resolve, reject) => {
      const late = setTimeout(() => {
        this.waiting.delete(request);
        reject(
          new HistoryRefusal('BEHIND', `The projection process did not answer in time: ${this.standing()}.`),
        );
      }, deadlineMs);
      const asked: Ask = { type: 'ask', request, question, needs, deadlineMs: deadlineMs * SHARE_OF_PROCESS };
      const tell = (message: Told): void => {
        clearTimeout(late);
        this.waiting.delete(request);
        if (message.type === 'answered') resolve(JSON.parse(message.answer) as AnswerTo<Q>);
        else reject(new HistoryRefusal(message.reason, message.message));
      };
      this.waiting.set(request, { asked, tell });
      send(asked);
    });
  }

  /** Delivers a response. The response is dropped if its query has already timed out. */
  settle(message: Told): void {
    this.waiting.get(message.request)?.tell(message);
  }

  /** Resends all pending queries to the new process after a planned restart. */
  askAgain(send: (message: ToChild) => void): void {
    for (const { asked } of this.waiting.values()) send(asked);
  }

  /** Refuses all pending queries because the process has exited. */
  refuseAll(why: string): void {
    for (const request of [...this.waiting.keys()]) {
      const message = `The projection is paused: ${why}.`;
      this.settle({ type: 'notAnswered', request, reason: 'PAUSED', message });
    }
  }
}
