/**
 * Checks that the operations on one account are linearizable: that they could have happened sequentially, each at some
 * moment between its call and its response (Herlihy and Wing 1990). The search is that of Wing and Gong (1993) with the
 * memoization of Lowe (2017), as in Porcupine. Each account is checked separately.
 */
export interface AccountOperation {
  /** Logical timestamps of the call and of the response (Infinity if there was no response). */
  readonly called: number;
  readonly answered: number;
  /** Returns the balance after the operation, or undefined if the operation is impossible at this balance. */
  readonly step: (balance: bigint) => bigint | undefined;
  /** True if the operation never changes the balance. */
  readonly readOnly: boolean;
  /** The operation's likely position in the order. It only determines what the search tries first. */
  readonly hint: number;
  readonly text: string;
}

export type Verdict =
  | { readonly kind: 'linearizable' }
  /** `stuck` lists the operations, none of which could come next, at the furthest point that the search reached. */
  | { readonly kind: 'impossible'; readonly stuck: readonly string[]; readonly balance: bigint }
  | { readonly kind: 'undecided' };

const MAX_STEPS = 200_000;

export function checkAccount(operations: readonly AccountOperation[], maxSteps = MAX_STEPS): Verdict {
  return new Search(operations, maxSteps).run();
}

interface Choice {
  readonly operation: number;
  readonly balanceBefore: bigint;
  /** The alternatives at this point that have not been tried yet. */
  readonly others: number[];
}

class Search {
  private readonly operations: readonly AccountOperation[];
  private readonly done: boolean[];
  private readonly path: Choice[] = [];
  private readonly visited = new Set<string>();
  private balance = 0n;
  /** All operations before this index have been linearized. */
  private low = 0;
  private furthest: { readonly done: number; readonly stuck: readonly string[]; readonly balance: bigint } | undefined;

  constructor(
    operations: readonly AccountOperation[],
    private readonly maxSteps: number,
  ) {
    this.operations = [...operations].sort((a, b) => a.called - b.called);
    this.done = this.operations.map(() => false);
  }

  run(): Verdict {
    for (let steps = 0; steps < this.maxSteps; steps += 1) {
      if (this.low === this.operations.length) return { kind: 'linearizable' };
      const candidates = this.possible();
      const next = candidates.shift();
      if (next !== undefined) {
        this.take({ operation: next, balanceBefore: this.balance, others: candidates });
      } else if (!this.back()) {
        const { stuck = [], balance = 0n } = this.furthest ?? {};
        return { kind: 'impossible', stuck, balance };
      }
    }
    return { kind: 'undecided' };
  }

  /**
   * Returns the operations that can come next, most likely first. Returns none if this state has already been explored.
   */
  private possible(): number[] {
    const candidates = this.candidates();
    const possible = candidates.filter((at) => this.operations[at]!.step(this.balance) !== undefined);
    if (possible.length === 0) this.remember(candidates);
    if (this.wasHere()) return [];
    // A read-only operation that is possible now can be taken without branching, because it cannot block any other
    // operation.
    const free = possible.find((at) => this.operations[at]!.readOnly);
    if (free !== undefined) return [free];
    return possible.sort((a, b) => this.operations[a]!.hint - this.operations[b]!.hint);
  }

  /** Returns the remaining operations that were called before any remaining operation got its response. */
  private candidates(): number[] {
    let firstAnswer = Infinity;
    const found: number[] = [];
    for (let at = this.low; at < this.operations.length; at += 1) {
      const operation = this.operations[at]!;
      if (operation.called > firstAnswer) break;
      if (this.done[at]) continue;
      firstAnswer = Math.min(firstAnswer, operation.answered);
      found.push(at);
    }
    return found.filter((at) => this.operations[at]!.called <= firstAnswer);
  }

  private take(choice: Choice): void {
    this.path.push(choice);
    this.done[choice.operation] = true;
    this.balance = this.operations[choice.operation]!.step(choice.balanceBefore)!;
    while (this.done[this.low]) this.low += 1;
  }

  /**
   * Backtracks to the most recent choice that has an alternative, and takes it.
   * @returns false if there is none
   */
  private back(): boolean {
    for (let choice = this.path.pop(); choice; choice = this.path.pop()) {
      this.done[choice.operation] = false;
      this.low = Math.min(this.low, choice.operation);
      this.balance = choice.balanceBefore;
      const operation = choice.others.shift();
      if (operation === undefined) continue;
      this.take({ operation, balanceBefore: choice.balanceBefore, others: choice.others });
      return true;
    }
    return false;
  }

  private wasHere(): boolean {
    let ahead = '';
    for (let at = this.low; at < this.done.length; at += 1) if (this.done[at]) ahead += ` ${at}`;
    const key = `${this.low}|${ahead}|${this.balance}`;
    if (this.visited.has(key)) return true;
    this.visited.add(key);
    return false;
  }

  private remember(candidates: readonly number[]): void {
    const done = this.path.length;
    if (this.furthest && this.furthest.done >= done) return;
    this.furthest = { done, stuck: candidates.map((at) => this.operations[at]!.text), balance: this.balance };
  }
}
