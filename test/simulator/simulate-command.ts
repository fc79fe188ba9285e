import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';

const SCRIPT = join(__dirname, '../../scripts/run/bundled-simulator.cjs');

export interface CommandResult {
  readonly status: number | null;
  /** Standard output and standard error together. */
  readonly text: string;
}

/** Runs `./scripts/simulate` in a separate process, which is several times faster than running in jest's sandbox. */
export async function simulate(...argv: readonly (string | number)[]): Promise<CommandResult> {
  const child = spawn(process.execPath, [SCRIPT, ...argv.map(String)], { stdio: ['ignore', 'pipe', 'pipe'] });
  const chunks: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => chunks.push(chunk));
  const [status] = (await once(child, 'close')) as [number | null];
  return { status, text: Buffer.concat(chunks).toString('utf8') };
}

/** Like `simulate`, but rejects with the full output if the command fails. */
export async function simulateCleanly(...argv: readonly (string | number)[]): Promise<string> {
  const { status, text } = await simulate(...argv);
  if (status !== 0) throw new Error(`./scripts/simulate ${argv.join(' ')} ended with status ${status}:\n${text}`);
  return text;
}

/** Returns a total from the summary at the end of a run, or 0 if it is not listed. */
export function totalOf(text: string, what: string): number {
  return Number(new RegExp(`^  (\\d+) ${what}$`, 'm').exec(text)?.[1] ?? 0);
}
