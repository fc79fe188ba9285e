import { PassThrough, Readable } from 'node:stream';
import { COMMAND_MODULES } from '../../../src/cli/ledger/command-modules';
import { runLedger } from '../../../src/cli/ledger/program';

/** Compiling a module during a test would stall the nodes that run in this process. */
const modulesLoaded = Promise.all(Object.values(COMMAND_MODULES).map((load) => load()));

export interface CommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
  /** The lines of stdout as JSON documents. */
  readonly json: () => Record<string, unknown>[];
}

export interface CommandOptions {
  readonly stdin?: string | Readable;
  /** Whether stdin and stderr claim to be a terminal. */
  readonly isTerminal?: boolean;
  readonly signal?: AbortSignal;
  readonly environment?: Readonly<Record<string, string>>;
  /** Called with each piece of text as it is written to stdout. */
  readonly onOutput?: (text: string) => void;
  readonly continueIfStdoutCloses?: () => void;
}

/** Runs `ledger` in this process, with in-memory streams instead of a terminal. */
export async function ledger(args: readonly string[], options: CommandOptions = {}): Promise<CommandResult> {
  const { stdin = '', signal = new AbortController().signal, environment = {} } = options;
  await modulesLoaded;
  const out = collector(options.onOutput);
  const err = collector();
  const input = typeof stdin === 'string' ? Readable.from([Buffer.from(stdin)]) : stdin;
  if (options.isTerminal) for (const stream of [input, err.stream]) Object.assign(stream, { isTTY: true });
  const terminal = {
    stdin: input,
    stdout: out.stream,
    stderr: err.stream,
    colors: false,
    environment,
    signal,
    continueIfStdoutCloses: options.continueIfStdoutCloses ?? (() => undefined),
  };
  const exitCode = await runLedger(args, terminal);
  const stdout = out.text();
  return {
    exitCode,
    stdout,
    stderr: err.text(),
    json: () =>
      stdout
        .split('\n')
        .filter((line) => line !== '')
        .map((line) => JSON.parse(line) as Record<string, unknown>),
  };
}

/** Runs `ledger` in this process and returns its stdout. Rejects unless its exit status is 0. */
export async function ledgerOutput(args: readonly string[], options?: CommandOptions): Promise<string> {
  const { exitCode, stdout, stderr } = await ledger(args, options);
  if (exitCode !== 0) throw new Error(`ledger ${args.join(' ')} ended with status ${exitCode}: ${stdout}${stderr}`);
  return stdout;
}

function collector(onText?: (text: string) => void): { stream: PassThrough; text: () => string } {
  const parts: Buffer[] = [];
  const stream = new PassThrough();
  stream.on('data', (part: Buffer) => {
    parts.push(part);
    onText?.(part.toString('utf8'));
  });
  return { stream, text: () => Buffer.concat(parts).toString('utf8') };
}

/** Typed wrappers for jest's asymmetric matchers, which return `any`. */
export const matching = (pattern: string | RegExp): string => expect.stringMatching(pattern) as string;
export const anyNumber = expect.any(Number) as number;
export const anyText = expect.any(String) as string;
