import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { main } from '../../bench/main';

const ROOT = join(__dirname, '../..');

/** Runs `./scripts/bench` without installing and building first. */
export function launchBench(...argv: string[]) {
  const script = "require('./scripts/run/launcher.cjs').run('bench', process.argv.slice(1))";
  return spawnSync(process.execPath, ['-e', script, '--', ...argv], { cwd: ROOT, encoding: 'utf8' });
}

/** Runs the benchmark in the test's process, which saves compiling it for each command. Its nodes are processes. */
export async function bench(...argv: string[]): Promise<{ status: number; stdout: string; stderr: string }> {
  let [stdout, stderr] = ['', ''];
  const write = jest.spyOn(process.stderr, 'write').mockImplementation((text) => ((stderr += String(text)), true));
  const status = await main(argv, (text) => (stdout += text)).finally(() => write.mockRestore());
  return { status, stdout, stderr };
}
