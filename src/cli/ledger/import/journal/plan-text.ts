/** Tells the user what a plan does, and what settles the findings that stop it. */
import { quoted } from '../../../../books/import-files/needs';
import { type LedgerClient, type TransferView } from '../../../../client';
import { type Calendar } from '../../../../text/calendar';
import { printable } from '../../../../text/printable';
import { timeText } from '../../output';
import { type Session } from '../../session';
import { ifReadable } from '../lookups';
import { transfersWithId } from './booked-transactions';
import { type Finding, type RowFinding } from './compare';
import { sourceTimeOf } from './late-entries';
import { type Action, type Step } from './plan';

const MAX_LISTED = 20;
const MAX_ANSWERED = 1000;
const MAX_DESCRIBED_TRANSFERS = 3;

const UNREAD = 'a transaction that lies too far back in the history to be compared';
const UNDO = 'undo it with the command in its line, and import the file again';
const TRIAL_BALANCE = "add --trial-balance FILE with the source's balances at the end of the export";
const APPEND_ONLY = 'If the source never renumbers, changes or deletes what it has exported, add --trial-balance none';
const DELETED = `If the source has deleted, changed or moved such a transaction, ${UNDO}`;
const LACKED = `If the file is only a part of the books, such as one month, undo nothing, and ${TRIAL_BALANCE}`;
const CHANGED =
  `If the source has changed such a transaction, ${UNDO}. If only the time zone differs, use the earlier ` +
  '--time-zone. If the journal was renumbered and these are other transactions, choose a new --derive-ids';

/** In `problem`, `@` stands for the transaction of the ledger. In `advice`, `#` stands for the lines. */
const TEXTS: Readonly<
  Record<Exclude<Finding, 'new' | 'same' | 'late' | RowFinding>, { problem: string; advice: string }>
> = {
  duplicate: {
    problem: 'the ledger has the same day, accounts and amounts as @',
    advice:
      'If these are the same payments, as in a renumbered journal, add --overlap skip#. If they are further ' +
      'payments, add --overlap take#',
  },
  similar: {
    problem: 'the source may have entered this again in place of @',
    advice: `If the source has deleted or changed that one, ${UNDO}. If these are further payments, as with a monthly rent, ${TRIAL_BALANCE}, or --overlap take#`,
  },
  reversed: {
    problem: 'this was imported as @, and then reversed',
    advice: 'To book these again, add --overlap take#. If they should stay reversed, add --overlap skip#',
  },
  changed: { problem: 'the ledger has other accounts or amounts in @', advice: CHANGED },
  moved: { problem: 'the ledger has another day in @', advice: CHANGED },
  missing: { problem: 'the file lacks @', advice: `${LACKED}. ${DELETED}` },
  outside: { problem: 'the file lacks @, which is outside its days', advice: `${LACKED}. ${DELETED}` },
  divided: {
    problem: 'the file lacks @',
    advice: `${LACKED}. ${APPEND_ONLY}. ${DELETED}`,
  },
  partial: {
    problem:
      'the file has only some days, so it cannot show whether the source has deleted or changed transactions of others',
    advice: `Export all days of the books, or ${TRIAL_BALANCE}. ${APPEND_ONLY}`,
  },
  unseen: {
    problem: 'the file has no ids, so it cannot show whether the source has moved or deleted imported transactions',
    advice: `Export all days of the books, or ${TRIAL_BALANCE}`,
  },
  unchecked: {
    problem: 'the ledger may have these transactions under other ids, or have some that the source has deleted',
    advice: `To check the result, ${TRIAL_BALANCE}. ${APPEND_ONLY}`,
  },
};

export interface PlanEntry {
  readonly finding: Finding;
  readonly action: Action;
  count: number;
  /** The first few lines of the file, and the first few ids of the ledger. */
  readonly lines: number[];
  readonly ids: string[];
}

export function summaryOf(steps: Iterable<Step>): PlanEntry[] {
  const entries = new Map<string, PlanEntry>();
  for (const { finding, action, line, booked } of steps) {
    const entry = entries.getOrInsert(finding + action, { finding, action, count: 0, lines: [], ids: [] });
    if (++entry.count > MAX_LISTED) continue;
    if (line !== undefined) entry.lines.push(line);
    if (booked) entry.ids.push(booked.id);
  }
  return [...entries.values()];
}

export function describeEntry({ finding, action, count, lines, ids }: PlanEntry): string {
  const more = count > MAX_LISTED ? ', …' : '';
  const places = [
    ...(lines.length > 0 ? [`line${count === 1 ? '' : 's'} ${lines.join(', ')}${more}`] : []),
    ...(ids.length > 0 ? [`${ids.join(', ')}${more} in the ledger`] : []),
  ];
  return `plan: ${action} ${count} ${finding}${places.length > 0 ? ` (${places.join('; ')})` : ''}`;
}

/**
 * Lists the findings that stop an import, followed by the advice for each kind.
 * @param gap why the history of the file's days is not known
 * @param hasTrialBalance whether a trial balance has been given, which makes the advice to add one useless
 */
export async function describeStops(
  client: LedgerClient<'return'>,
  session: Session,
  stops: readonly Step[],
  calendar: Calendar,
  gap: string | undefined,
  hasTrialBalance = false,
): Promise<string> {
  const commands = await UndoCommands.read(client, session);
  const [lines, advice] = [[] as string[], new Set<string>()];
  for (const [finding, texts] of Object.entries(TEXTS)) {
    const steps = stops.filter((step) => step.finding === finding);
    if (steps.length === 0) continue;
    const isOfRows = finding === 'duplicate' || finding === 'reversed';
    for (const { line, booked } of steps.slice(0, MAX_LISTED)) {
      const views = (booked && (await transfersWithId(client, booked.id))) ?? [];
      const name = booked ? printable(`transaction ${booked.id} (${describeTransfers(views, calendar)})`) : UNREAD;
      const undo = booked && !isOfRows ? `; to undo it: ${commands.ofTransaction(booked.id, views)}` : '';
      const cause = booked || gap === undefined ? '' : `, because ${gap}`;
      lines.push(`${line ? `line ${line}: ` : ''}${finding}: ${texts.problem.replace('@', () => name)}${cause}${undo}`);
    }
    if (steps.length > MAX_LISTED) lines.push(`and ${steps.length - MAX_LISTED} more`);
    const answered =
      steps.length <= (isOfRows ? MAX_LISTED : MAX_ANSWERED)
        ? `=${steps.map(({ line }) => line).join()}`
        : isOfRows && !steps.some(({ isAfterAnswer }) => isAfterAnswer)
          ? ''
          : '=LINES';
    advice.add(
      hasTrialBalance && (finding === 'missing' || finding === 'similar')
        ? DELETED
        : texts.advice.replaceAll('#', answered),
    );
  }
  return `\n  ${lines.join('\n  ')}\nNothing was done and no id was used. ${[...advice].join('.\n')}`;
}

function describeTransfers(views: readonly TransferView[], calendar: Calendar): string {
  const days = new Set(views.map((view) => calendar.dateAt(sourceTimeOf(view) || view.timestamp)));
  const payments = views
    .slice(0, MAX_DESCRIBED_TRANSFERS)
    .map(({ amountMoved, debitAccount, creditAccount }) => `${amountMoved} from ${debitAccount} to ${creditAccount}`);
  return `${[...days].sort().join(' and ')}: ${payments.join(', ')}${views.length > payments.length ? ', …' : ''}`;
}

/**
 * The commands with which a user undoes what an earlier import has booked.
 * Each transfer is reversed at its own time, so that past balances are right too, unless its period is closed.
 */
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
