/**
 * A node with an empty data directory cannot tell its first start from a start after it has lost its data. If it began
 * a cluster alone, its clients would pay in a second ledger. So beyond loopback, flags never suffice for that, because
 * they outlive the disk. An operator confirms it with `ledger-node init`, or at the node's terminal.
 */
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { EventLog } from '../../platform/environment';
import { errorCode } from '../../platform/error-text';
import { isLoopback } from '../../platform/loopback';
import { sleep } from '../../platform/waiting';
import type { NodeConfig } from '../config/node-config';
import { deleteConfirmation, hasConfirmation, initCommand } from '../data/confirmation-file';
import type { DataDirectory } from '../data/data-directory';

/** The log is written in the background, and the question belongs below the line that explains it. */
const QUESTION_DELAY_MS = 100;

/** Asks a person. Resolves to false unless the answer is yes, and also when `signal` withdraws the question. */
export type AskOperator = (question: string, signal: AbortSignal) => Promise<boolean>;

export interface ConfirmationOptions {
  readonly data: Pick<DataDirectory, 'files' | 'path'>;
  /** Undefined if the node has no terminal. */
  readonly ask: AskOperator | undefined;
  readonly events: EventLog;
}

export function listensBeyondLoopback({ bindAddr, rpcAddr, httpAddr }: NodeConfig): boolean {
  return [bindAddr, rpcAddr, httpAddr].some((address) => address && !isLoopback(address.host));
}

/** The operator's permission to begin one ledger, for `--bootstrap` and for `--bootstrap-expect 1`. */
export class Confirmation {
  private state: 'not_asked' | 'asked' | 'given' | 'ended' = 'not_asked';
  private readonly question = new AbortController();

  constructor(private readonly options: ConfirmationOptions) {}

  /** What the operator has to do, while the node waits for that. */
  get request(): string | undefined {
    if (this.state !== 'asked') return undefined;
    const { path } = this.options.data;
    return (
      `${path} has no ledger. If this node has had one, mount its volume, start the other members of its cluster, ` +
      `or restore a backup. To begin a new ledger, run: ${initCommand(path)}`
    );
  }

  /** Whether the operator has confirmed. If not, the first call asks for it, and no call waits for the answer. */
  async isGiven(): Promise<boolean> {
    const hasFile = await hasConfirmation(this.options.data);
    if (this.state === 'ended') return false;
    if (hasFile) this.settle('given');
    else if (this.state === 'not_asked') this.askOperator();
    return this.state === 'given';
  }

  /**
   * Uses the confirmation up, or discards it if the node has found a cluster. Call this before a ledger begins: after a
   * crash in between, the operator has to confirm again, but one confirmation never begins two ledgers.
   */
  async end(): Promise<void> {
    this.settle('ended');
    await deleteConfirmation(this.options.data);
  }

  /** Takes the question off the terminal, which would keep a stopped node's process alive. */
  withdrawQuestion(): void {
    this.question.abort();
  }

  private settle(state: 'given' | 'ended'): void {
    this.state = state;
    this.withdrawQuestion();
  }

  private askOperator(): void {
    const { data, ask, events } = this.options;
    this.state = 'asked';
    events.warn({}, this.request ?? '');
    const question = `Begin a new, empty ledger in ${data.path}? Answer no if this node has had one before. [y/N] `;
    ask?.(question, this.question.signal).then(
      (isYes) => {
        if (this.state !== 'asked' || this.question.signal.aborted) return;
        if (isYes) this.settle('given');
        else events.info({}, 'no ledger begins here; this node goes on looking for its cluster');
      },
      (error: unknown) => events.warn({ err: error }, 'the answer could not be read from the terminal'),
    );
  }
}

/** Returns the function that asks at this process's terminal, or undefined if nobody can answer there. */
export function terminalOfProcess(): AskOperator | undefined {
  if (!process.stdin.isTTY || !process.stderr.isTTY || isBackgroundJob()) return undefined;
  return async (question, signal) => {
    await sleep(QUESTION_DELAY_MS, signal);
    return !signal.aborted && askAt(process.stdin, process.stderr, question, signal);
  };
}

export function askAt(
  input: NodeJS.ReadableStream,
  output: NodeJS.WritableStream,
  question: string,
  signal: AbortSignal,
): Promise<boolean> {
  return new Promise((resolve, reject) => {
    // The terminal stays in its line mode, in which Ctrl-C stops the node.
    const lines = createInterface({ input, terminal: false, signal });
    lines.once('line', (line) => {
      resolve(/^y(es)?$/i.test(line.trim()));
      lines.close();
    });
    lines.once('close', () => resolve(false)).once('error', reject);
    // The question has a line of its own, because the log goes on below it.
    output.write(`\n${question}\n`);
  });
}

/** A shell suspends a background job that reads from its terminal, and the node would then stop searching. */
function isBackgroundJob(): boolean {
  try {
    const stat = readFileSync('/proc/self/stat', 'latin1');
    const [, , group, , , foregroundGroup] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return foregroundGroup !== '-1' && foregroundGroup !== group;
  } catch (error) {
    // Only Linux has this file.
    if (errorCode(error) !== 'ENOENT') throw error;
    return false;
  }
}
