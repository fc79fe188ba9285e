/** The commands with which a user undoes what an earlier import has booked. */
import { quoted } from '../../../books/import-files/option-text';
import { type LedgerClient, type TransferView } from '../../../client';
import { timeText } from '../output';
import { ifReadable } from './statement/account-history';

/** Each transfer is reversed at its own time, so that past balances are right too, unless its period is closed. */
export class UndoCommands {
  private constructor(private readonly openTimes: ReadonlyMap<string, number>) {}

  static async read(client: LedgerClient<'return'>): Promise<UndoCommands> {
    const ledgers = (await ifReadable(client.accounting.ledgers())) ?? [];
    return new UndoCommands(new Map(ledgers.map(({ code, closedBefore = 0 }) => [code, closedBefore])));
  }

  ofTransfer(view: TransferView): string {
    return `ledger reverse ${quoted(view.id)} ${this.timeOption(view)}`;
  }

  ofTransaction(id: string, views: readonly TransferView[]): string {
    const times = new Set(views.map((view) => this.timeOption(view)));
    if (times.size === 1 && views[0]!.transaction !== '')
      return `ledger reverse-transaction ${quoted(id)} ${this.timeOption(views[0]!)}`;
    // In the opposite order, a clearing account gets its money back before it pays.
    const commands = views.toReversed().map((view) => this.ofTransfer(view));
    return commands.join(' && ');
  }

  private timeOption({ effectiveTime, timestamp, ledger }: TransferView): string {
    return `--effective-time ${timeText(Math.max(effectiveTime || timestamp, this.openTimes.get(ledger) ?? 0))}`;
  }
}
