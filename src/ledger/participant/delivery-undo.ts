import { type Savepoint, type Tables } from '../tables/tables';

/** Remembers what a delivery changes, so that a delivery which does not fit the state leaves no trace in it. */
export class DeliveryUndo {
  private readonly savepoint: Savepoint;
  private readonly undoHolds: () => void;
  private readonly counts: Float64Array;
  private readonly applied: number;
  private readonly usedStarts: number;

  constructor(private readonly tables: Tables) {
    this.savepoint = tables.begin();
    this.undoHolds = tables.crossTransfers.recordHolds();
    this.counts = tables.transfersByResult.slice();
    this.applied = tables.rounds.applied;
    this.usedStarts = tables.rounds.usedStarts;
  }

  /** The delivery has queued the expiries of its holds itself. */
  keep(): void {
    this.tables.journal.end();
    this.tables.crossTransfers.stopRecordingHolds();
  }

  undo(): void {
    const { tables, applied, usedStarts } = this;
    this.undoHolds();
    tables.spendingPolicies.forgetAbove(0);
    tables.rollBack(this.savepoint);
    tables.expiries.rebuild();
    tables.transfersByResult.set(this.counts);
    Object.assign(tables.rounds, { applied, usedStarts });
  }
}
