import { type Readable, type Writable } from 'node:stream';

/** What the command reads from and writes to: the process's own streams, or those of a test. */
export interface Terminal {
  readonly stdin: Readable;
  readonly stdout: Writable;
  readonly stderr: Writable;
  /** Environment variables. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Whether stdout takes colours. */
  readonly colors: boolean;
  /** Aborted by Ctrl-C. Streams and measurements then end with what they have. */
  readonly signal: AbortSignal;
  /** For commands that write: `ledger produce - | head -1` still produces every line. */
  finishWithoutReader(): void;
  /** In the shell: the consistency token of what its commands have seen so far, and how a command adds its own. */
  readonly seen?: { readonly token: string; see(token: string): void };
}

/** Wrong usage: exit status 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/** The ledger refused: exit status 1. Thrown after the result has been printed. */
export class Refused extends Error {
  override readonly name = 'Refused';

  /** @param reason name of the result, in lower snake case */
  constructor(
    readonly reason: string,
    message: string,
  ) {
    super(message);
  }
}

/** Ends a long list at Ctrl-C, with an exit status that says that it is incomplete. */
export function refuseIfInterrupted({ signal }: Terminal): void {
  if (signal.aborted) throw new Refused('interrupted', 'the list is incomplete');
}
