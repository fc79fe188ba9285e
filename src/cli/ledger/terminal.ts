import { type Interface } from 'node:readline';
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
