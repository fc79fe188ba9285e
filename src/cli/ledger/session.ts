import { type Writable } from 'node:stream';
import { type PartitionHints } from '../../ledger/commands/id-placement';
import { type Command } from 'commander';
import { LedgerClient } from '../../client';
import { retryAdvice } from '../failure';
import { durationMs } from './arguments';
import { type ClientSettings } from '../../client/settings';
import { REDACTED } from '../../platform/redact';
import { ProgressBar } from '../offline/progress-bar';
import { addConnectOptions, type ConnectOptions, settingsOf } from './connect';
import { Output, type OutputFormat } from './output';
import { type Terminal, UsageError } from './terminal';

const OUTPUT_FORMATS: readonly OutputFormat[] = ['table', 'json', 'csv'];

const WAITING_MESSAGE_DELAY_MS = 1_000;
/** A `--timeout` value below this requires a unit, because a timeout under 0.1 s is almost certainly a mistake. */
const MIN_MS_WITHOUT_UNIT = 100;

interface GlobalOptions extends ConnectOptions {
  readonly output: OutputFormat;
  readonly timeout: string;
  readonly quiet: boolean;
}

/** One run of the command: its options, its output, and the cluster it talks to. */
export class Session {
  /** Prints results as tables, JSON or CSV. */
  readonly output: Output;
  readonly timeoutMs: number;
  /** Progress display. It is shown only on a terminal, and not with --quiet. */
  readonly progress: ProgressBar;
  private options: GlobalOptions;

  constructor(
    readonly terminal: Terminal,
    program: Command,
  ) {
    const options = program.opts<GlobalOptions>();
    this.options = options;
    this.output = new Output(terminal, options.output);
    this.progress = new ProgressBar(options.quiet ? undefined : terminal.stderr);
    this.timeoutMs = durationMs('--timeout', options.timeout, MIN_MS_WITHOUT_UNIT);
  }

  /** The cluster addresses and the credentials. */
  get settings(): ClientSettings {
    return settingsOf(this.options, this.terminal.environment);
  }

  /** The options that select the cluster, as a printed command must repeat them. An access token is left out of it. */
  get connectionArguments(): string[] {
    const { context, addr, ca, cert, key, accessToken, accessTokenFile } = this.options;
    const tokens = { 'access-token': accessToken && REDACTED, 'access-token-file': accessTokenFile };
    const given = Object.entries({ context, addr, ca, cert, key, ...tokens });
    return given.flatMap(([name, value]) => (value === undefined ? [] : [`--${name}`, value]));
  }

  /**
   * Returns the value of `--key` as the record key for `produce`. If `--cert` is given, `--key` is the TLS private key
   * instead. Both the program and `produce` define `--key`, and in that case Commander assigns the value to the
   * program.
   */
  takeRecordKey(): string | undefined {
    const { key, ...others } = this.options;
    if (key === undefined || others.cert !== undefined) return undefined;
    this.options = others;
    return key;
  }

  /** Whether to suppress all progress output, including the machine-readable lines. */
  get isQuiet(): boolean {
    return this.options.quiet;
  }

  /**
   * Shows how many items a command has printed so far, for commands that stream their output. Shows nothing if the
   * output itself goes to the terminal.
   */
  reportPrinted(count: number, label: string): void {
    if (!this.printsToTerminal) this.progress.showText(`${count} ${label}`);
  }

  /** Clears the progress line. Call this before printing while progress is shown. */
  clearProgressForOutput(): void {
    if (this.printsToTerminal) this.progress.clear();
  }

  private get printsToTerminal(): boolean {
    return (this.terminal.stdout as Writable & { readonly isTTY?: boolean }).isTTY === true;
  }

  /**
   * Connects, runs `work`, and disconnects. Use this for work that streams its output or shows its own progress.
   * @param isBulk whether the calls are large. Large calls get a longer attempt timeout, because a busy node needs more
   * time for them and retries would only add load.
   * @param importTurn the key of the turn to which all writes belong
   */
  async connected<T>(
    work: (client: LedgerClient<'return'>) => Promise<T>,
    { isBulk = false, importTurn }: { readonly isBulk?: boolean; readonly importTurn?: string } = {},
  ): Promise<T> {
    const { timeoutMs } = this;
    // The commands print refusals like other outcomes, and an import can have millions.
    const options = {
      ...this.settings,
      refusals: 'return' as const,
      timeoutMs,
      ...(isBulk && { attemptTimeoutMs: Math.ceil(timeoutMs / 2) }),
    };
    const client = await this.waiting('connecting', () =>
      importTurn === undefined ? LedgerClient.connect(options) : LedgerClient.connectInTurn(options, importTurn),
    );
    try {
      return await work(client);
    } finally {
      this.progress.clear();
      await client.close();
      if (client.newestToken !== '') this.terminal.seen?.observe(client.newestToken);
    }
  }

  /** Like `connected`, for calls that print nothing while they run. A terminal shows a waiting indicator. */
  withClient<T>(work: (client: LedgerClient<'return'>) => Promise<T>): Promise<T> {
    return this.whileWaiting('waiting for the answer', work);
  }

  /** Like `withClient`, with a custom label for the waiting indicator. */
  whileWaiting<T>(label: string, work: (client: LedgerClient<'return'>) => Promise<T>): Promise<T> {
    return this.connected((client) => this.waiting(label, () => work(client)));
  }

  /** Runs `work`, which must not print anything. After one second, a terminal shows the label and the elapsed time. */
  async waiting<T>(label: string, work: () => Promise<T>): Promise<T> {
    const startedAt = performance.now();
    const timer = setInterval(() => {
      this.progress.showText(`${label}: ${Math.round((performance.now() - startedAt) / 1000)} s`);
    }, WAITING_MESSAGE_DELAY_MS);
    try {
      return await work();
    } finally {
      clearInterval(timer);
      this.progress.clear();
    }
  }

  /**
   * Like `withClient`, for a write with an id. A write cannot be cancelled once it is sent. The first Ctrl-C therefore
   * only explains how to retry the write safely, in case the user does not want to wait for the response.
   * @param request the id that the user has given, or else what is needed to generate one in the right partition
   */
  write<T>(request: WriteRequest, work: (client: LedgerClient<'return'>, id: string) => Promise<T>): Promise<T> {
    const { signal } = this.terminal;
    return this.withClient(async (client) => {
      const id = request.id ?? client.newId(request);
      const onInterrupt = (): void => {
        this.progress.clear();
        this.output.printError(`still waiting for the answer; Ctrl-C again stops waiting. ${retryAdvice(id)}`);
      };
      if (signal.aborted) onInterrupt();
      signal.addEventListener('abort', onInterrupt, { once: true });
      try {
        return await work(client, id);
      } finally {
        signal.removeEventListener('abort', onInterrupt);
      }
    });
  }
}

export type WriteRequest = PartitionHints & { readonly id?: string | undefined };

/** Commands that support CSV output: read-only commands that print a table or a single record. */
const CSV_COMMANDS = [
  'holds',
  'account get',
  'account list',
  'balance',
  'compare-balances',
  'context list',
  'errors',
  'ledgers',
  'lookup',
  'members',
  'partition list',
  'period list',
  'report balance-sheet',
  'report income',
  'report trial-balance',
  'saga list',
  'saga show',
  'sql',
  'daily-balances',
  'statement',
  'status',
  'health',
  'stream describe',
  'stream list',
  'token list',
  'totals',
  'transfers',
  'used-ids',
  'webhook describe',
  'webhook list',
];

/** Rejects `--output csv` for a command that does not support it, before the command has any effect. */
export function rejectUnsupportedCsv(program: Command, command: Command): void {
  if (program.opts<GlobalOptions>().output !== 'csv') return;
  const names = [];
  for (let part: Command | null = command; part && part !== program; part = part.parent) names.unshift(part.name());
  const name = names.join(' ');
  if (!CSV_COMMANDS.includes(name)) throw new UsageError(`--output csv: not for "${name}"; use table or json`);
}

/** Adds the options that all commands share. */
export function addGlobalOptions(program: Command): Command {
  return addConnectOptions(program)
    .option(
      '--output <table|json|csv>',
      'output format; csv is available only for read-only commands',
      oneOf('--output', OUTPUT_FORMATS),
      'table',
    )
    .option('--timeout <duration>', 'how long to wait for a response', '10s')
    .option('--quiet', 'do not show progress', false);
}

/** Returns a parser for an option with a fixed set of values. */
export function oneOf(name: string, values: readonly string[]): (value: string) => string {
  return (value) => {
    if (values.includes(value)) return value;
    throw new UsageError(`${name}: "${value}" is none of ${values.join(', ')}`);
  };
}
