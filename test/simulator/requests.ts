import { NodeError } from '../../src/errors/node-error';
import type { SeededRandom } from '../support/seeded-random';
import type { Running, SimNode } from './sim-node';
import { MILLISECOND, type VirtualTime } from './virtual-time';

/** The result of one attempt: a response, a definite rejection, or an unknown outcome. */
export type Attempt<T> =
  | { readonly kind: 'answer'; readonly value: T }
  | { readonly kind: 'refused'; readonly reason: string }
  | { readonly kind: 'unknown' };

/** The network between clients and nodes, which delays and loses requests and responses. */
export class Requests {
  /** Probability that a request or a response is lost. */
  loss = 0;

  constructor(
    readonly time: VirtualTime,
    private readonly random: SeededRandom,
    private readonly fail: (error: unknown) => void,
  ) {}

  attempt<T>(node: SimNode, timeoutMs: number, work: (running: Running) => Promise<T>): Promise<Attempt<T>> {
    return new Promise((resolve) => {
      this.time.after(timeoutMs * MILLISECOND, () => resolve({ kind: 'unknown' }));
      const back = (attempt: Attempt<T>): void => this.hop(() => resolve(attempt));
      this.hop(() => {
        const { life, running } = node;
        if (!life || !running) {
          back({ kind: 'refused', reason: 'DOWN' });
          return;
        }
        life.run(() => {
          // A process that exited during this step sends no response.
          work(running).then(
            (value) => life.isAlive && back({ kind: 'answer', value }),
            (error: unknown) => {
              const refusal = this.refusal<T>(error);
              if (life.isAlive) back(refusal);
            },
          );
        });
      });
    });
  }

  private refusal<T>(error: unknown): Attempt<T> {
    if (!(error instanceof NodeError)) {
      this.fail(error);
      return { kind: 'unknown' };
    }
    return error.reason === 'OUTCOME_UNKNOWN' ? { kind: 'unknown' } : { kind: 'refused', reason: error.reason };
  }

  private hop(arrive: () => void): void {
    if (this.random.chance(this.loss)) return;
    this.time.after(100 + this.random.below(800), arrive);
  }
}
