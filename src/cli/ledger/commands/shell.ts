/** The `shell` command: an interactive prompt with completion, history and multi-line transactions. */
import { createInterface, type Interface } from 'node:readline';
import { Readable } from 'node:stream';
import { type Command } from 'commander';
import { mergedToken } from '../../../placement/consistency-token';
import { failureOf, redactUsage } from '../../failure';
import { wordsOf } from '../command-line';
import { completionsOf } from '../completion';
import { printable } from '../../../text/printable';
import { HistoryFile, MAX_HISTORY_LINES } from '../shell/history-file';
import { Interpreter, type StepResult } from '../shell/interpreter';
import { StatementReader } from '../shell/statement-reader';
import { CommandRefusedError, type Terminal } from '../terminal';

const NOT_COMMITTED_MESSAGE = 'the transaction was not committed: nothing happened';

/** Runs one `ledger` command line and resolves to its exit status. */
type CommandRunner = (args: readonly string[], terminal: Terminal) => Promise<number>;

export function addShellCommand(program: Command, terminal: Terminal, run: CommandRunner): void {
  program
    .command('shell')
    .description('start an interactive shell, or run a script from stdin; type "help" in it for details')
    .action(() => new Shell(program, terminal, run).run());
}

class Shell {
  private readonly isInteractive: boolean;
  private readonly lines: Interface;
  private readonly reader: StatementReader;
  private readonly interpreter: Interpreter;
  private command: AbortController | undefined;
  /**
   * A consistency token that covers all writes and reads of earlier commands, so that an SQL query sees everything
   * those commands wrote or read.
   */
  private token = '';
  private isClosed = false;

  constructor(
    private readonly program: Command,
    private readonly terminal: Terminal,
    private readonly runCommand: CommandRunner,
  ) {
    this.isInteractive = 'isTTY' in terminal.stdin && terminal.stdin.isTTY === true;
    this.lines = this.open();
    this.reader = new StatementReader(this.lines[Symbol.asyncIterator](), (isContinued) => this.prompt(isContinued));
    this.interpreter = new Interpreter(new Set(program.commands.map((command) => command.name())), {
      run: (words, input) => this.execute(words, input),
      environment: terminal.environment,
      print: (text) => terminal.stdout.write(text),
    });
  }

  /** Runs the shell until its input ends. A script stops at its first failure. */
  async run(): Promise<void> {
    let result: StepResult = 'done';
    while (result === 'done' || (result === 'failed' && this.isInteractive)) result = await this.step();
    this.lines.close();
    const { isInTransaction } = this.interpreter;
    if (this.isInteractive) {
      if (isInTransaction) this.printError(NOT_COMMITTED_MESSAGE);
    } else if (result === 'failed') {
      const stopMessage = `the script stopped at line ${this.reader.line}`;
      throw new CommandRefusedError(
        'script_failed',
        isInTransaction ? `${stopMessage}; ${NOT_COMMITTED_MESSAGE}` : stopMessage,
      );
    } else if (isInTransaction) throw new CommandRefusedError('script_failed', NOT_COMMITTED_MESSAGE);
  }

  private async step(): Promise<StepResult> {
    try {
      const statement = await this.reader.read();
      if (this.terminal.signal.aborted && !this.isInteractive) return 'failed';
      return statement ? await this.interpreter.execute(statement) : 'exit';
    } catch (error) {
      this.interpreter.abort();
      const isAborted = this.isInteractive && this.interpreter.isInTransaction;
      const line = redactUsage(failureOf(error).line);
      this.printError(isAborted ? `${line}; the transaction is aborted, end it with rollback` : line);
      return 'failed';
    }
  }

  private open(): Interface {
    const { environment, signal, stdin: input, stdout: output } = this.terminal;
    const history = this.isInteractive ? new HistoryFile(environment) : undefined;
    const lines = createInterface({
      input,
      output,
      terminal: this.isInteractive,
      crlfDelay: Infinity,
      history: history?.read() ?? [],
      historySize: MAX_HISTORY_LINES,
      completer: (line: string): [string[], string] => {
        const words = [...(wordsOf(line.replace(/\S*$/, '')) ?? []), /\S*$/.exec(line)?.[0] ?? ''];
        return [completionsOf(this.program, words).map((word) => `${word} `), words.at(-1) ?? ''];
      },
    });
    lines.on('line', (line) => history?.append(line));
    lines.once('close', () => (this.isClosed = true));
    // Ctrl-C aborts the running command, or discards the current input if no command is running. If the shell is
    // running a script, Ctrl-C stops the whole script.
    lines.on('SIGINT', () => {
      if (this.command) return this.command.abort();
      if (this.reader.discard()) this.interpreter.abort();
      lines.write(null, { ctrl: true, name: 'e' });
      lines.write(null, { ctrl: true, name: 'u' });
      output.write('\n');
      this.prompt(false);
    });
    signal.addEventListener('abort', () => {
      this.command?.abort();
      if (!this.isInteractive) lines.close();
    });
    return lines;
  }

  private prompt(isContinued: boolean): void {
    if (!this.isInteractive || this.isClosed) return;
    this.lines.setPrompt(isContinued || this.interpreter.isInTransaction ? '   … ' : 'ledger> ');
    this.lines.prompt();
  }

  private async execute(words: readonly string[], input = ''): Promise<boolean> {
    this.command = new AbortController();
    const isOtherCluster = words.some((word) => /^--(?:addr|context)(?:=|$)/.test(word));
    const tokenTracker = {
      token: this.token,
      observe: (token: string) => (this.token = mergedToken(this.token, token) ?? token),
    };
    const status = await this.runCommand([...explicitOptions(this.program), ...words], {
      ...this.terminal,
      stdin: Readable.from([Buffer.from(input)]),
      signal: this.command.signal,
      ...(this.isInteractive && !this.isClosed && { lines: this.lines }),
      ...(!isOtherCluster && { seen: tokenTracker }),
    });
    this.command = undefined;
    return status === 0;
  }

  private printError(line: string): void {
    this.terminal.stderr.write(`ledger: ${printable(line)}\n`);
  }
}

/** Returns the global options that the shell was started with, whether they came before or after the word `shell`. */
function explicitOptions(program: Command): string[] {
  return program.options.flatMap((option) => {
    if (option.long === undefined || program.getOptionValueSource(option.attributeName()) !== 'cli') return [];
    return option.isBoolean()
      ? option.long
      : `${option.long}=${String(program.getOptionValue(option.attributeName()))}`;
  });
}
