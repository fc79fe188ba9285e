import { createInterface, type Interface } from 'node:readline';
import { type Readable, type Writable } from 'node:stream';
import { CommandRefusedError } from '../../errors/command-errors';

export { CommandRefusedError, UsageError } from '../../errors/command-errors';

/** The input and output of a command: the process's own streams, or those of a test. */
export interface Terminal {
  readonly stdin: Readable;
  readonly stdout: Writable;
  readonly stderr: Writable;
  /** Environment variables. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Whether stdout supports colours. */
  readonly colors: boolean;
  /** Aborted by Ctrl-C. Streams and benchmarks then stop and print their results so far. */
  readonly signal: AbortSignal;
  /**
   * Keeps the command running if stdout is closed. Commands that write to the cluster call this, so that
   * `ledger produce - | head -1` still produces every line.
   */
  continueIfStdoutCloses(): void;
  /**
   * Set only in the shell. `token` is the consistency token that covers all earlier commands. A command calls `observe`
   * to merge its own token into `token`.
   */
  readonly seen?: { readonly token: string; observe(token: string): void };
  /** Set only in an interactive shell, which reads all of the terminal's input. */
  readonly lines?: Interface;
}

/** Stops a long listing after Ctrl-C, with an exit status that shows that the output is incomplete. */
export function throwIfInterrupted({ signal }: Terminal): void {
  if (signal.aborted) throw new CommandRefusedError('interrupted', 'the list is incomplete');
}

/**
 * Asks the person at the terminal to type "yes", and throws on any other answer, Ctrl-C or the end of the input.
 * Without a terminal it asks nothing, so that scripts do not wait.
 */
export async function confirmOnTerminal(terminal: Terminal, question: string): Promise<void> {
  const { stdin, stderr, signal } = terminal;
  if (!terminal.lines && ![stdin, stderr].every((stream) => 'isTTY' in stream && stream.isTTY === true)) return;
  const lines = terminal.lines ?? createInterface({ input: stdin, output: stderr, terminal: false });
  const answer = await new Promise<string>((resolve) => {
    const finish = (text = ''): void => {
      lines.off('close', finish);
      resolve(text);
    };
    if (signal.aborted) return finish();
    lines.once('close', finish);
    signal.addEventListener('abort', () => finish(), { once: true });
    lines.question(`${question} Type "yes": `, { signal }, finish);
  });
  if (!terminal.lines) lines.close();
  if (answer.trim() !== 'yes') throw new CommandRefusedError('interrupted', 'not confirmed, so nothing was changed');
}
