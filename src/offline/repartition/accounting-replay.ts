import { type AccountingCommand, type ClosePeriodCommand } from '../../ledger/accounting/accounting-commands';
import { BatchKind } from '../../log/batch';
import { add, type NewLedger } from './new-ledger';

/** Replays the charts, closed periods, seals and time zones of the old partition 0 into the new partitions. */
export class AccountingReplay {
  private revision = 0;
  private pendingPeriodCloses: { readonly command: ClosePeriodCommand; readonly subject: string }[] = [];

  /**
   * @param wasPartitioned whether the old ledger had several partitions. If so, each of the other partitions kept
   *   accepting transfers for a closed period until it received the close command. The close command is therefore
   *   replayed only when the period is sealed.
   */
  constructor(
    private readonly ledger: NewLedger,
    private readonly wasPartitioned: boolean,
  ) {}

  replay(command: AccountingCommand, subject: string): void {
    const { ledger } = this;
    if (command.kind === 'set_chart') {
      // The copies of a chart must have the same revision in all partitions.
      this.revision = Math.max(command.revision || ledger.time, this.revision + 1);
      for (const partition of ledger.partitions) add(partition, { ...command, revision: this.revision }, subject);
    } else if (command.kind === 'close_period') {
      this.pendingPeriodCloses.push({ command, subject });
      if (!this.wasPartitioned) this.closePeriods(() => true);
    } else if (command.kind === 'set_time_zone') {
      add(ledger.at(0), command, subject);
    } else {
      this.closePeriods((close) => close.ledger === command.ledger && close.before <= command.before);
      add(ledger.at(0), command, subject);
    }
  }

  /** Closes the periods that have no seal yet. Call this after the last record. */
  finish(): void {
    this.ledger.beginBatch(BatchKind.Records, this.ledger.time);
    this.closePeriods(() => true);
    this.ledger.flush();
  }

  private closePeriods(isDue: (command: ClosePeriodCommand) => boolean): void {
    for (const { command, subject } of this.pendingPeriodCloses) {
      if (isDue(command)) for (const partition of this.ledger.partitions) add(partition, command, subject);
    }
    this.pendingPeriodCloses = this.pendingPeriodCloses.filter(({ command }) => !isDue(command));
  }
}
