/** Executes the statements of the shell and tracks its open transaction. */
import { type TransferInput } from '../../../client';
import { MAX_BATCH_ITEMS } from '../../../platform/batch-limit';
import { type Terminal, UsageError } from '../terminal';
import { transferJson } from '../transaction-text';
import { type Statement } from './statement-reader';
import { transferOfLine } from './transaction-lines';

const HELP = `Type any \`ledger\` command without the program name, such as: balance Alice
Or type a read-only SQL statement, such as: SELECT * FROM account_balances;
To apply several transfers atomically, type begin, the transfers, and commit. rollback discards them.
  A transfer is FROM TO AMOUNT [LEDGER], or transfer, hold, post, void or reverse with its options.
  commit takes --id and --dry-run. After an error the transaction is aborted.
exit or Ctrl-D ends the shell.
`;

type ControlCommand = 'begin' | 'commit' | 'rollback' | 'exit';
const CONTROL_COMMANDS: ReadonlyMap<string, ControlCommand> = new Map([
  ['begin', 'begin'],
  ['start', 'begin'],
  ['commit', 'commit'],
  ['end', 'commit'],
  ['rollback', 'rollback'],
  ['abort', 'rollback'],
  ['exit', 'exit'],
  ['quit', 'exit'],
  ['q', 'exit'],
]);

export type StepResult = 'done' | 'failed' | 'exit';

export interface ShellActions {
  /**
   * Runs a `ledger` command, which reports its own errors.
   * @returns whether the command succeeded
   */
  run(words: readonly string[], input?: string): Promise<boolean>;
  print(text: string): void;
  readonly environment?: Terminal['environment'];
}

export class Interpreter {
  /** The transfers collected since `begin`. An aborted transaction accepts only `commit` or `rollback`. */
  private transaction: TransferInput[] | 'aborted' | undefined;

  /** @param commands the names of all `ledger` commands */
  constructor(
    private readonly commands: ReadonlySet<string>,
    private readonly actions: ShellActions,
  ) {}

  get isInTransaction(): boolean {
    return this.transaction !== undefined;
  }

  /** Aborts the open transaction, if there is one. */
  abort(): void {
    if (this.transaction) this.transaction = 'aborted';
  }

  /**
   * Executes one statement.
   * @throws UsageError, after which the caller must call {@link abort}
   */
  async execute(statement: Statement): Promise<StepResult> {
    if ('sql' in statement) {
      if (this.transaction) throw new UsageError('SQL cannot be used inside a transaction');
      return this.run(['sql', statement.sql]);
    }
    const { words } = statement;
    const [first, ...others] = words;
    if (first === undefined) return 'done';
    const name = first.toLowerCase();
    // `BEGIN;transfer …` has no space after the semicolon, but must still open a transaction. Otherwise the following
    // lines would run outside a transaction.
    const control = CONTROL_COMMANDS.get(name) ?? (name.startsWith('begin;') ? 'begin' : undefined);
    // Inside a transaction, `start bob 5` is a transfer from the account `start`.
    const isTransfer =
      this.transaction !== undefined && /^\d[\d.]*$/.test(others[1] ?? '') && !others[0]?.startsWith('-');
    if (control && !isTransfer) return this.control(control, words);
    if (name === 'help' && others.length === 0) this.actions.print(HELP);
    else if (this.transaction) await this.add(words, this.transaction);
    else if (name === 'shell') throw new UsageError('this is a shell already');
    else return this.run([this.commands.has(name) ? name : first, ...others]);
    return 'done';
  }

  private async control(control: ControlCommand, words: readonly string[]): Promise<StepResult> {
    const [first = '', second = ''] = words;
    const others = words.slice(control !== 'exit' && /^(?:transaction|work)$/i.test(second) ? 2 : 1);
    if (control === 'commit') return this.commit(others);
    const isNested = this.isInTransaction;
    if (control === 'begin') this.transaction ??= [];
    const unexpectedWord = first.split(';')[1] ?? others[0];
    if (unexpectedWord !== undefined)
      throw new UsageError(`${control} does not take ${JSON.stringify(unexpectedWord)}`);
    if (control === 'begin' && isNested) throw new UsageError('a transaction is already open');
    if (control === 'rollback') {
      if (!isNested) throw new UsageError('no transaction is open, so nothing was rolled back');
      this.transaction = undefined;
    }
    return control === 'exit' ? 'exit' : 'done';
  }

  private async commit(options: readonly string[]): Promise<StepResult> {
    const { transaction } = this;
    this.transaction = undefined;
    if (!transaction) throw new UsageError('no transaction is open, so there is nothing to commit');
    if (transaction === 'aborted')
      throw new UsageError('the transaction was aborted and is rolled back: nothing happened');
    if (transaction.length === 0 && options.length === 0) return 'done';
    return this.run(['transaction', '-', ...options], JSON.stringify(transaction.map(transferJson)));
  }

  private async add(words: readonly string[], transaction: TransferInput[] | 'aborted'): Promise<void> {
    if (transaction === 'aborted') throw new UsageError('this line is ignored');
    if (transaction.length >= MAX_BATCH_ITEMS)
      throw new UsageError(`a transaction has at most ${MAX_BATCH_ITEMS} transfers`);
    transaction.push(await transferOfLine(words, this.actions.environment));
  }

  private async run(words: readonly string[], input?: string): Promise<StepResult> {
    return (await this.actions.run(words, input)) ? 'done' : 'failed';
  }
}
