/** The leases that the leader of group 0 has given to imports in one term; see docs/internals/imports.md. */
import { type TurnAnswer, type TurnRequest, TURN_LEASE_MS } from '../../service/backend';

/** Beyond these limits, an import waits. */
const MAX_TURNS = 1_000;
const MAX_TURNS_PER_CALLER = 50;

interface Turn {
  readonly caller: string;
  readonly names: ReadonlySet<string>;
  readonly until: number;
  /** False if it began with a renewal, before which another import may have had the names. */
  readonly isWhole: boolean;
}

export class ImportTurns {
  private readonly turns = new Map<string, Turn>();
  /** The accounts that reconciliations have locked while leases of earlier terms could be valid. */
  private readonly reconciled = new Set<string>();

  /** @param earlierLeasesEnd when all leases of earlier leaders have expired, on the clock of `now` */
  constructor(
    readonly term: number,
    private readonly earlierLeasesEnd: number,
    private readonly now: () => number,
  ) {}

  decide({ step, run, caller, names }: TurnRequest): TurnAnswer {
    const { turns } = this;
    const isKnown = turns.has(run);
    const isWhole = turns.get(run)?.isWhole ?? step === 'take';
    const isEarly = !isKnown && this.now() < this.earlierLeasesEnd;
    turns.delete(run);
    if (step === 'end') return 'refused';
    if (isEarly && (step === 'take' || names.some((name) => this.reconciled.has(name)))) return 'refused';
    if (!(isKnown || this.makeRoom(caller)) || !this.free(names)) return 'refused';
    turns.set(run, { caller, names: new Set(names), until: this.now() + TURN_LEASE_MS, isWhole });
    return isWhole ? 'kept' : 'given';
  }

  /** Whether a reconciliation may lock the account. It does not wait for earlier leases, but prevents their renewal. */
  yieldTo(account: string): boolean {
    if (!this.free([account])) return false;
    if (this.now() < this.earlierLeasesEnd) this.reconciled.add(account);
    return true;
  }

  /** Ends the turns that have one of the names, if all of them have expired. */
  private free(names: readonly string[]): boolean {
    const rivals = [...this.turns].filter(([, turn]) => names.some((name) => turn.names.has(name)));
    if (rivals.some(([, { until }]) => this.now() < until)) return false;
    for (const [run] of rivals) this.turns.delete(run);
    return true;
  }

  /** An expired turn is kept as long as possible, because its import may only be busy. */
  private makeRoom(caller: string): boolean {
    const own = [...this.turns].filter(([, turn]) => turn.caller === caller);
    if (own.length < MAX_TURNS_PER_CALLER && this.turns.size < MAX_TURNS) return true;
    const candidates = own.length < MAX_TURNS_PER_CALLER ? [...this.turns] : own;
    const expired = candidates.find(([, { until }]) => until <= this.now());
    return expired !== undefined && this.turns.delete(expired[0]);
  }
}
