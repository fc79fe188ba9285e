/** Reads a journal and the ledger once, and makes a plan from their comparison. */
import { type PairedEntries } from '../../../../books/import-files/entries/entry-transfers';
import { type FilePasses } from '../../../../books/import-files/file-passes';
import { SeenTexts } from '../../../../books/import-files/ids/seen-texts';
import { type LedgerClient } from '../../../../client';
import { balancesOf, ifReadable } from '../account-lookup';
import { answerAt } from '../overlap-answers';
import { hasTransfers } from '../statement/account-sides';
import { BookedTransactions } from './booked-transactions';
import { compare } from './compare';
import { type FileTransactions, readFileTransactions } from './file-transactions';
import { Fingerprints } from './fingerprints';
import { type Answers, Plan } from './plan';

export interface PlannerScope {
  readonly passes: FilePasses;
  /** Undefined if the file is read as a statement, which books each entry against a clearing account. */
  readonly paired: PairedEntries | undefined;
  /** The accounts of the file, or undefined if there are too many to list. */
  readonly accounts: readonly string[] | undefined;
  readonly answers: Answers;
  readonly signal: AbortSignal;
}

export class Planner {
  /** The timestamp of the latest transaction that the file was compared with. */
  comparedUpTo = 0;
  /** Why the last comparison did not know the history of the file's days. */
  gap: string | undefined;
  private read: { readonly file: FileTransactions; readonly ledger: BookedTransactions } | undefined;
  private readonly lookedUp = new SeenTexts();

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly scope: PlannerScope,
  ) {}

  /** The accounts that earlier imports of these books have used. */
  get accounts(): Iterable<string> {
    return this.read?.ledger.accounts ?? [];
  }

  /** The time of the file's last entry, if the file has been compared. */
  get lastTime(): number {
    return this.read?.file.lastTime ?? -Infinity;
  }

  hasLookedUp(id: string): boolean {
    return this.lookedUp.get(id) !== undefined;
  }

  /**
   * Returns undefined if the ledger has neither an id of the file nor a transfer of its accounts.
   * @param usedIds ids of the file that the ledger is known to have used
   */
  async plan(usedIds: readonly string[]): Promise<Plan | undefined> {
    const { passes, answers } = this.scope;
    this.read ??= await this.readBoth(usedIds.length > 0);
    if (!this.read) return undefined;
    const { file, ledger } = this.read;
    for (const id of usedIds) this.lookedUp.add(id, 1);
    await ledger.lookUp(usedIds);
    const { booked } = ledger;
    this.gap = booked.gap;
    this.comparedUpTo = booked.transactions.reduce((latest, { timestamp = 0 }) => Math.max(latest, timestamp), 0);
    const isAnother = (line: number): boolean => answerAt(answers.overlap, line) === 'take';
    const hasNamespace = passes.reader.namespace !== undefined;
    const comparison = compare(file, booked, { hasNamespace, isAnother, isResumed: answers.isResumed === true });
    return new Plan(file, comparison, ledger.editions, answers);
  }

  private async readBoth(hasUsedIds: boolean): Promise<Planner['read']> {
    const { client } = this;
    const { passes, paired, accounts, signal } = this.scope;
    const balances = accounts && (await ifReadable(balancesOf(client, accounts)));
    if (!hasUsedIds && balances && ![...balances.values()].some(hasTransfers)) return undefined;
    const file = await readFileTransactions(passes, paired, signal);
    const { namespace } = passes.reader;
    const scope = { file, fingerprints: new Fingerprints(passes.calendar), namespace, balances, signal };
    const ledger = new BookedTransactions(client, {
      ...scope,
      mayReadAll: !accounts || !!balances,
      isMirrored: !paired,
    });
    await ledger.readHistory();
    return { file, ledger };
  }
}
