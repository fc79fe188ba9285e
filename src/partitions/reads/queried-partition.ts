import { type GroupPort } from '../../group/node-port';
import { type AnswerSource, QueryReader } from '../../group/queries/query-reader';
import { type CallReplica } from '../../group/queries/call-replica';
import {
  type AnswerOf,
  type ArgumentsOf,
  type QueryName,
  queryOf,
  type Script,
  type ScriptAnswers,
} from '../../group/queries/state-queries';
import { OUTCOME_ROW_BYTES } from '../../ledger/records/outcome-row';
import { type AccountView, type LedgerReader } from '../../ledger/reader';
import { countRecords } from '../../log/chunk';
import { type RecentAccounts } from './recent-accounts';

interface QueriedPartitionOptions {
  readonly partition: number;
  readonly port: () => GroupPort;
  readonly first: () => LedgerReader;
  /**
   * A cache of recently read accounts. The cache is set only for lookups, which tolerate slightly outdated data. Other
   * reads use no cache, so that all their answers come from the same state.
   */
  readonly recent?: RecentAccounts | undefined;
}

interface Step {
  readonly chunk: Buffer;
  readonly queries: Set<string>;
  /**
   * The replica's most recent answers for this step. Undefined if the chunk of this step or of an earlier step has
   * changed since those answers were fetched.
   */
  readonly known: ScriptAnswers['steps'][number] | undefined;
}

/**
 * Thrown to abort a read that needs a query result that has not been fetched yet. The read is retried after the fetch.
 */
export class MissingAnswer extends Error {}

/**
 * A view of one partition, for a synchronous read function that runs repeatedly until all of its data is available. A
 * query that has no answer yet returns a placeholder, and the result of that attempt is discarded. The missing answers
 * are fetched before the next attempt.
 */
export class QueriedPartition implements AnswerSource {
  readonly partition: number;
  readonly reader: LedgerReader;
  /** Whether the current attempt has made a query that has no answer yet. */
  isIncomplete = false;
  /** The answers fetched so far. Undefined until a replica has answered. */
  known: ScriptAnswers | undefined;
  private knownChunks: readonly Buffer[] = [];
  /**
   * The queries of all attempts so far. Every fetch repeats all of these queries, so that the answers come from one
   * state.
   */
  private readonly queries = new Set<string>();
  /** Cache of full pages of accounts. Such a page cannot gain or lose an account, unless one of them is provisional. */
  private readonly pages = new Map<string, unknown>();
  /** The dry-run steps of the current attempt. */
  private steps: Step[] = [];
  private isInDryRun = false;

  constructor(private readonly options: QueriedPartitionOptions) {
    this.partition = options.partition;
    this.reader = new QueryReader(options.partition, this, options.first);
  }

  get hasDryRun(): boolean {
    return this.steps.length > 0;
  }

  get script(): Script {
    return {
      queries: [...this.queries],
      steps: this.steps.map(({ chunk, queries }) => ({ chunk, queries: [...queries] })),
      withBalances: this.options.recent === undefined,
    };
  }

  beginAttempt(): void {
    this.isIncomplete = false;
    this.steps = [];
  }

  rulesVersion(): number {
    return this.options.port().reader.rulesVersion();
  }

  answer<Name extends QueryName>(
    name: Name,
    args: ArgumentsOf<Name>,
    placeholder?: { readonly value: AnswerOf<Name> },
  ): AnswerOf<Name> {
    const { recent, partition } = this.options;
    const isAccount = name === 'account' || name === 'accountByHandle';
    const account = isAccount ? recent?.find(partition, args[0] as string | number) : undefined;
    if (account) return account as AnswerOf<Name>;
    const query = queryOf(name, ...args);
    if (this.pages.has(query)) return this.pages.get(query) as AnswerOf<Name>;
    const step = this.isInDryRun ? this.steps.at(-1) : undefined;
    (step?.queries ?? this.queries).add(query);
    const answers = step ? step.known?.answers : this.known?.answers;
    if (answers?.has(query) !== true) {
      this.isIncomplete = true;
      if (!placeholder) throw new MissingAnswer();
      return placeholder.value;
    }
    const answer = answers.get(query);
    if (isAccount && answer !== undefined) recent?.add(partition, answer as AccountView, this.known?.nextOffset ?? 0);
    if (name === 'accountsFrom' && !step && isFinalPage(answer as readonly AccountView[], args[1] as number)) {
      this.pages.set(query, answer);
      this.queries.delete(query);
    }
    return answer as AnswerOf<Name>;
  }

  /** See GroupPort.runDryRun. A chunk that the replica has not applied yet gets empty outcomes. */
  runDryRun<T>(work: (apply: (chunk: Buffer) => Buffer) => T): T {
    const apply = (chunk: Buffer): Buffer => {
      const at = this.steps.length;
      const isKnown = (at === 0 || this.steps[at - 1]?.known) && this.knownChunks[at]?.equals(chunk);
      const known = isKnown ? this.known?.steps[at] : undefined;
      this.steps.push({ chunk, known, queries: new Set() });
      if (known) return Buffer.from(known.outcomes);
      this.isIncomplete = true;
      return Buffer.alloc(countRecords(chunk) * OUTCOME_ROW_BYTES);
    };
    this.isInDryRun = true;
    try {
      return work(apply);
    } finally {
      this.isInDryRun = false;
    }
  }

  /** Fetches the answers to all queries so far. Rejects with a NodeError. */
  async fetch(timeoutMs: number): Promise<void> {
    const { script } = this;
    this.known = await this.withReplica(timeoutMs, (call, attemptMs) => call('ask', [script], attemptMs));
    this.knownChunks = script.steps.map(({ chunk }) => chunk);
  }

  withReplica<T>(timeoutMs: number, work: (call: CallReplica, timeoutMs: number) => Promise<T>): Promise<T> {
    const port = this.options.port();
    if (!port.withReplica) throw new Error(`Group ${this.partition} is not a partition of the ledger.`);
    return port.withReplica(timeoutMs, work);
  }
}

function isFinalPage(accounts: readonly AccountView[], limit: number): boolean {
  return accounts.length === limit && !accounts.some(({ isProvisional }) => isProvisional);
}
