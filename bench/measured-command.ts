import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { memoryOf } from './process-memory';

export const LEDGER = join(__dirname, '..', 'dist', 'cli', 'ledger.js');

/** Runs a Node.js program that must succeed, and returns its elapsed time and its peak memory in MiB. */
export async function measureCommand(
  args: readonly string[],
  signal: AbortSignal,
): Promise<{ seconds: number; peak: number }> {
  const startedAt = performance.now();
  const child = spawn(process.execPath, args, { signal, stdio: ['ignore', 'ignore', 'inherit'] });
  let peak = 0;
  const sampler = setInterval(() => (peak = Math.max(peak, memoryOf(child.pid).peak)), 100);
  try {
    await once(child, 'exit');
    if (child.exitCode !== 0) throw new Error(`The command ${args[1]} ended with status ${String(child.exitCode)}.`);
    return { seconds: (performance.now() - startedAt) / 1000, peak };
  } finally {
    clearInterval(sampler);
  }
}
