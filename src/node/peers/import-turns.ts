/** The leases that the leader of group 0 has given to imports in one term; see docs/internals/imports.md. */
import { randomUUID } from 'node:crypto';
import { ALL_NAMES, type TurnRequest, TURN_LEASE_MS } from '../../service/backend';

/** Beyond these limits, an import waits. */
const CLUSTER_LIMIT = { turns: 1_000, names: 1_000_000 };
const CALLER_LIMIT = { turns: 50, names: 250_000 };

interface Turn {
  readonly caller: string;
  readonly names: Set<string>;
  until: number;
  /** Names the turn in its writes. A delayed `take` makes a turn with another key, which revives none of them. */
  readonly key: string;
}

export class ImportTurns {
  private readonly turns = new Map<string, Turn>();

  constructor(
    readonly term: number,
    private readonly now: () => number,
  ) {}

  /** Returns the key of the run's turn, or an empty text if it has none. */
  decide({ step, run, caller, names }: TurnRequest): string {
    const { turns } = this;
    const turn =
      turns.get(run) ?? (step === 'take' ? { caller, names: new Set(), until: 0, key: randomUUID() } : undefined);
    turns.delete(run);
    if (!turn || step === 'end') return '';
    if (step !== 'keep') {
      if (!this.free(names)) return '';
      for (const name of names) turn.names.add(name);
      if (!this.makeRoom(turn, CALLER_LIMIT, caller) || !this.makeRoom(turn, CLUSTER_LIMIT)) return '';
    }
    turn.until = this.now() + TURN_LEASE_MS;
    turns.set(run, turn);
    return turn.key;
  }

  /** Returns whether the turn with this key still lasts. */
  renew(key: string): boolean {
    const turn = this.turns.values().find((one) => one.key === key);
    if (turn) turn.until = this.now() + TURN_LEASE_MS;
    return turn !== undefined;
  }

  /** Ends the turns that have one of the names, if all of them have expired. */
  free(names: readonly string[]): boolean {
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
