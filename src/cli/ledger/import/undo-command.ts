/** The commands with which a user undoes what an earlier import has booked. */
import { quoted } from '../../../books/import-files/needs';
import { type LedgerClient, type TransferView } from '../../../client';
import { printable } from '../../../text/printable';
import { timeText } from '../output';
import { type Session } from '../session';
import { ifReadable } from './account-lookup';

/** Each transfer is reversed at its own time, so that past balances are right too, unless its period is closed. */
export class UndoCommands {
  private constructor(
    private readonly openTimes: ReadonlyMap<string, number>,
    private readonly session: Session,
  ) {}

  static async read(client: LedgerClient<'return'>, session: Session): Promise<UndoCommands> {
    const ledgers = (await ifReadable(client.accounting.ledgers())) ?? [];
    return new UndoCommands(new Map(ledgers.map(({ code, closedBefore = 0 }) => [code, closedBefore])), session);
  }

  ofTransfer(view: TransferView): string {
    return this.command('reverse', view.id, view);
  }

  ofTransaction(id: string, views: readonly TransferView[]): string {
    const times = new Set(views.map((view) => this.timeOf(view)));
    if (times.size === 1 && views[0]!.transaction !== '') return this.command('reverse-transaction', id, views[0]!);
    // In the opposite order, a clearing account gets its money back before it pays.
    const commands = views.toReversed().map((view) => this.ofTransfer(view));
    return commands.join(' && ');
  }

  /** Without the options of the connection, the command of a rehearsal would go to the default cluster. */
  private command(name: string, id: string, view: TransferView): string {
    const options = ['--effective-time', this.timeOf(view), ...this.session.connectionArguments];
    const words = id.startsWith('-') ? [...options, '--', id] : [id, ...options];
    return `ledger ${name} ${printable(words.map(quoted).join(' '))}`;
  }

  private timeOf({ effectiveTime, timestamp, ledger }: TransferView): string {
    return timeText(Math.max(effectiveTime || timestamp, this.openTimes.get(ledger) ?? 0));
  }
}
