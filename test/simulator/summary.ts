import { LEDGER_STATES, NODE_STATES, RareStates } from '../support/rare-states';
import { FaultCounts } from './fault-counts';
import type { SeedReport } from './seed-run';

const LONG_RUN = 500;
const STATES = [...LEDGER_STATES, ...NODE_STATES];

/** Totals over all seeds that passed. */
export class Summary {
  private readonly faults = new FaultCounts();
  private readonly totals = new FaultCounts();
  private readonly states = new RareStates();
  private seconds = 0;
  private failed = 0;

  add({ faults, states, seconds, events, elections, membershipChanges, committed, history }: SeedReport): void {
    for (const [kind, times] of faults) this.faults.add(kind, times);
    this.states.addAll(states);
    this.seconds += seconds;
    this.totals.add('seeds');
    this.totals.add('events', events);
    this.totals.add('elections', elections);
    this.totals.add('configurations', membershipChanges);
    this.totals.add('committed batches', committed);
    this.totals.add('transfers', history.transfers);
    this.totals.add('acknowledged transfers', history.acknowledged);
    this.totals.add('transfers in doubt at some time', history.doubtful);
    this.totals.add('transfers done by the client of all kinds', history.kinds);
    this.totals.add('transfers done by the clients of partitions', history.crossings);
    this.totals.add('linearizable reads', history.reads);
    this.totals.add('accounts whose history was too long to decide', history.undecidedAccounts);
  }

  addFailure(): void {
    this.failed += 1;
  }

  /** Whether so many seeds have passed that every rare state should have occurred, but one has not. */
  get missesState(): boolean {
    return this.totals.get('seeds') >= LONG_RUN && !this.states.hasReached(STATES);
  }

  text(): string {
    const verdict = this.failed === 0 ? 'clean' : `${this.failed} seeds found something; of the others`;
    const lines = [`${verdict}; ${(this.seconds / 3600).toFixed(2)} simulated hours`];
    for (const [what, times] of this.totals.entries()) lines.push(`  ${times} ${what}`);
    lines.push(`${this.states.text(STATES)}faults:`);
    for (const [kind, times] of this.faults.entries()) lines.push(`  ${times} ${kind}`);
    return `${lines.join('\n')}\n`;
  }
}
