import { type Writable } from 'node:stream';
import { type Command } from 'commander';
import { LedgerClient } from '../../client';
import { repeatAdvice } from '../failure';
import { durationMs } from './arguments';
import { type ClientSettings } from '../../client/settings';
import { ProgressBar } from '../offline/progress-bar';
import { addConnectOptions, type ConnectOptions, settingsOf } from './connect';
import { Output, type OutputFormat } from './output';
import { type Terminal, UsageError } from './terminal';

const OUTPUTS: readonly OutputFormat[] = ['table', 'json', 'csv'];

const SHOW_WAITING_MS = 1_000;
/** Nobody wants a timeout below 0.1 s. */
const LEAST_BARE_MS = 100;

interface GlobalOptions extends ConnectOptions {
  readonly output: OutputFormat;
  readonly timeout: string;
  readonly quiet: boolean;
}

/** One run of the command: its options, its output, and the cluster it talks to. */
export class Session {
  /** Tables, JSON or CSV. */
  readonly output: Output;
  readonly timeoutMs: number;
  /** Seen by people only: on a terminal, and not with --quiet. */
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
    this.timeoutMs = durationMs('--timeout', options.timeout, LEAST_BARE_MS);
  }

  /** The cluster and the credentials. */
  get settings(): ClientSettings {
    return settingsOf(this.options, this.terminal.environment);
  }

  /**
   * The value of `--key` if it belongs to no certificate: then `produce` means a record's key by it. Commander gives an option that
   * the program has, too, to the program.
   */
  takeRecordKey(): string | undefined {
    const { key, ...others } = this.options;
    if (key === undefined || others.cert !== undefined) return undefined;
    this.options = others;
    return key;
  }

  /** No progress, not even lines for programs. */
  get isQuiet(): boolean {
    return this.options.quiet;
  }

  /** For commands that print as they go: shows how far they are, unless that is seen anyway. */
  printed(count: number, what: string): void {
    if (!this.printsToTerminal) this.progress.say(`${count} ${what}`);
  }

  /** Call this before printing while progress is shown. */
  makeWay(): void {
    if (this.printsToTerminal) this.progress.clear();
  }

  private get printsToTerminal(): boolean {
    return (this.terminal.stdout as Writable & { readonly isTTY?: boolean }).isTTY === true;
  }

  /**
   * Connects, runs `work`, and disconnects. For work that prints as it goes, or shows itself how far it is.
   * @param isBulk whether its calls are large. A busy node needs longer for those, and repeating them would only add load.
   */
  async connected<T>(work: (client: LedgerClient) => Promise<T>, { isBulk = false } = {}): Promise<T> {
    const { timeoutMs } = this;
    const client = await this.waiting('connecting', () =>
      LedgerClient.connect({
        ...this.settings,
        timeoutMs,
        ...(isBulk && { attemptTimeoutMs: Math.ceil(timeoutMs / 2) }),
      }),
    );
    try {
      return await work(client);
    } finally {
      this.progress.clear();
      await client.close();
      if (client.newestToken !== '') this.terminal.seen?.see(client.newestToken);
    }
  }

  /** `connected` for calls that print nothing meanwhile: a terminal shows that they are waited for. */
  withClient<T>(work: (client: LedgerClient) => Promise<T>): Promise<T> {
    return this.whileWaiting('waiting for the answer', work);
  }

  /** The same, and says what takes so long. */
  whileWaiting<T>(what: string, work: (client: LedgerClient) => Promise<T>): Promise<T> {
    return this.connected((client) => this.waiting(what, () => work(client)));
  }

  /** Runs `work`, which prints nothing. After a second, a terminal shows `what`, and for how long. */
  async waiting<T>(what: string, work: () => Promise<T>): Promise<T> {
    const from = performance.now();
    const timer = setInterval(() => {
      this.progress.say(`${what}: ${Math.round((performance.now() - from) / 1000)} s`);
    }, SHOW_WAITING_MS);
    try {
      return await work();
    } finally {
      clearInterval(timer);
      this.progress.clear();
    }
  }

  /**
   * `withClient` for a write with an id. A sent write can't be cancelled. So the first Ctrl-C only says how to repeat it, for users
   * who don't want to wait for the answer.
   */
  async write<T>(id: string, work: (client: LedgerClient) => Promise<T>): Promise<T> {
    const { signal } = this.terminal;
    const onInterrupt = (): void => {
      this.progress.clear();
      this.output.complain(`still waiting for the answer; Ctrl-C again stops waiting. ${repeatAdvice(id)}`);
    };
    signal.addEventListener('abort', onInterrupt, { once: true });
    try {
      return await this.withClient(work);
    } finally {
      signal.removeEventListener('abort', onInterrupt);
    }
  }
}

/** Commands that print a table or one record, and change nothing. */
const WITH_CSV = [
  ...[
    'account get',
    'account list',
    'balance',
    'context list',
    'errors',
    'lookup',
    'members',
    'saga list',
    'saga show',
  ],
  ...[
    'sql',
    'statement',
    'status',
    'stream describe',
    'stream list',
    'token list',
    'transfers',
    'webhook list',
    'webhook describe',
  ],
];

/** Refuses --output csv before a command does anything that it could not print. */
export function refuseCsv(program: Command, command: Command): void {
  if (program.opts<GlobalOptions>().output !== 'csv') return;
  const names = [];
  for (let part: Command | null = command; part && part !== program; part = part.parent) names.unshift(part.name());
  const name = names.join(' ');
  if (!WITH_CSV.includes(name)) throw new UsageError(`--output csv: not for "${name}"; use table or json`);
}

/** The options of every command. */
export function addGlobalOptions(program: Command): Command {
  return addConnectOptions(program)
    .option(
      '--output <table|json|csv>',
      'a table for people, json for programs, or csv for what can be read',
      oneOf('--output', OUTPUTS),
      'table',
    )
    .option('--timeout <duration>', 'give up after this long', '10s')
    .option('--quiet', 'no progress on the terminal', false);
}

/** Parses an option with fixed values. */
export function oneOf(name: string, values: readonly string[]): (value: string) => string {
  return (value) => {
    if (values.includes(value)) return value;
    throw new UsageError(`${name}: "${value}" is none of ${values.join(', ')}`);
  };
}
