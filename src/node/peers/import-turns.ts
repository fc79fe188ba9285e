/** The leases that the leader of group 0 has given to imports in one term; see docs/internals/imports.md. */
import { ALL_NAMES, type TurnRequest, TURN_LEASE_MS } from '../../service/backend';

/** Beyond these limits, an import waits. */
const CLUSTER_LIMIT = { turns: 1_000, names: 1_000_000 };
const CALLER_LIMIT = { turns: 50, names: 250_000 };

interface Turn {
  readonly caller: string;
  readonly names: Set<string>;
  until: number;
  /** False after `regain`, until the import has made sure that nobody else has had the names under an earlier leader. */
  mayWrite: boolean;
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

  /** Returns whether the run has the turn, or undefined for a write whose import may still regain it. */
  decide({ step, run, caller, names }: TurnRequest): boolean | undefined {
    const { turns, reconciled } = this;
    const isEarly = this.now() < this.earlierLeasesEnd;
    const isNew = step === (isEarly ? 'regain' : 'take');
    const turn = turns.get(run) ?? (isNew ? { caller, names: new Set(), until: 0, mayWrite: !isEarly } : undefined);
    if (step === 'write' && !turn?.mayWrite) return isEarly ? undefined : false;
    turns.delete(run);
    if (!turn || step === 'end') return false;
    if (step !== 'keep' && step !== 'write') {
      if ((isEarly && overlaps(names, reconciled)) || !this.free(names)) return false;
      for (const name of names) turn.names.add(name);
      if (!this.makeRoom(turn, CALLER_LIMIT, caller) || !this.makeRoom(turn, CLUSTER_LIMIT)) return false;
    }
    turn.mayWrite ||= step === 'keep';
    turn.until = this.now() + TURN_LEASE_MS;
    turns.set(run, turn);
    return true;
  }

  /** Whether a reconciliation may lock the account. It does not wait for earlier leases, but prevents their renewal. */
  yieldTo(account: string): boolean {
    if (!this.free([account])) return false;
    if (this.now() < this.earlierLeasesEnd) this.reconciled.add(account);
    return true;
  }

  /** Ends the turns that have one of the names, if all of them have expired. */
  private free(names: readonly string[]): boolean {
    const rivals = [...this.turns].filter(([, turn]) => overlaps(names, turn.names));
    if (rivals.some(([, { until }]) => this.now() < until)) return false;
    for (const [run] of rivals) this.turns.delete(run);
    return true;
  }

  /** An expired turn is kept as long as possible, because its import may only be busy. */
  private makeRoom(added: Turn, limit: typeof CALLER_LIMIT, caller?: string): boolean {
    const others = [...this.turns].filter(([, turn]) => caller === undefined || turn.caller === caller);
    let turns = others.length + 1;
    let names = others.reduce((sum, [, turn]) => sum + turn.names.size, added.names.size);
    const fits = (): boolean => turns <= limit.turns && names <= limit.names;
    for (const [run, turn] of others) {
      if (fits() || this.now() < turn.until) continue;
      this.turns.delete(run);
      turns--;
      names -= turn.names.size;
    }
    return fits();
  }
}

function overlaps(names: readonly string[], others: ReadonlySet<string>): boolean {
  return others.size > 0 && names.some((name) => name === ALL_NAMES || others.has(name) || others.has(ALL_NAMES));
}
