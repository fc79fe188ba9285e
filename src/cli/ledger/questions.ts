/** Asks the person at a terminal before a command does something that cannot be undone. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { type Readable } from 'node:stream';
import { CommandRefusedError, type Terminal } from './terminal';

const PROCESS_STATUS_PATH = '/proc/self/stat';

/**
 * Asks the person at the terminal to type "yes", and throws on any other answer, Ctrl-C or the end of the input.
 * Without a terminal it asks nothing, so that scripts do not wait.
 */
export async function confirmOnTerminal(terminal: Terminal, question: string): Promise<void> {
  if (!isInteractive(terminal)) return;
  if ((await ask(terminal, `${question} Type "yes": `, terminal.signal)) !== 'yes') throw notConfirmed();
}

/**
 * Gives the person at the terminal some time to stop the command. Scripts run at terminals too, as under `ssh -t`, so
 * the command continues if the input ends or nobody answers. Throws on Ctrl-C and on any answer but "yes".
 */
export async function offerToStop(terminal: Terminal, question: string, seconds: number): Promise<void> {
  if (!isInteractive(terminal) || isBackgroundJob(terminal.stdin)) return;
  const waiting = new AbortController();
  const stopWaiting = (): void => waiting.abort();
  const timer = setTimeout(stopWaiting, seconds * 1000);
  terminal.signal.addEventListener('abort', stopWaiting);
  const prompt = `${question} Without an answer, it continues in ${seconds} seconds, and "no" stops it. Type "yes": `;
  const answer = terminal.signal.aborted ? undefined : await ask(terminal, prompt, waiting.signal);
  clearTimeout(timer);
  terminal.signal.removeEventListener('abort', stopWaiting);
  if (terminal.signal.aborted || (answer ?? 'yes') !== 'yes') throw notConfirmed();
  if (answer === undefined) terminal.stderr.write('\nNobody answered, so the command continues.\n');
}

function notConfirmed(): CommandRefusedError {
  return new CommandRefusedError('interrupted', 'not confirmed, so nothing was changed');
}

function isInteractive({ lines, stdin, stderr }: Terminal): boolean {
  return lines !== undefined || [stdin, stderr].every((stream) => 'isTTY' in stream && stream.isTTY === true);
}

/** The kernel suspends a process that reads its terminal from the background, as after `&` or under `timeout`. */
function isBackgroundJob(stdin: Readable): boolean {
  if (stdin !== process.stdin || process.platform === 'win32') return false;
  // Linux has both process groups in this file, and a container may lack `ps`.
  const fields = existsSync(PROCESS_STATUS_PATH)
    ? /\) \S+ \d+ (\d+) \d+ \d+ (\d+) [^)]*$/.exec(readFileSync(PROCESS_STATUS_PATH, 'utf8'))
    : /(\d+) +(\d+)/.exec(
        spawnSync('ps', ['-o', 'pgid=', '-o', 'tpgid=', '-p', String(process.pid)], { encoding: 'utf8' }).stdout ?? '',
      );
  const [, ownGroup, foregroundGroup] = fields ?? [];
  return ownGroup !== foregroundGroup;
}

/** Returns the trimmed answer, or undefined if the input ends or `signal` is aborted first. */
async function ask(terminal: Terminal, prompt: string, signal: AbortSignal): Promise<string | undefined> {
  const { stdin, stderr } = terminal;
  // An earlier question may have read the input to its end, which a stream reports only once.
  if (signal.aborted || stdin.readableEnded) return undefined;
  const lines = terminal.lines ?? createInterface({ input: stdin, output: stderr, terminal: false });
  const answer = await new Promise<string | undefined>((resolve) => {
    const finish = (text?: string): void => {
      lines.off('close', finish);
      resolve(text);
    };
    lines.once('close', finish);
    signal.addEventListener('abort', () => finish(), { once: true });
    lines.question(prompt, { signal }, finish);
  });
  if (!terminal.lines) lines.close();
  return answer?.trim();
}
