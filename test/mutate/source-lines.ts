/** Selects the source lines to mutate. All paths are relative to the repository's root. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(__dirname, '..', '..');

/** For each file, whether a line is selected. */
export type Selection = Map<string, (line: number) => boolean>;

function git(...args: string[]): string {
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8', maxBuffer: 1 << 28, stdio: 'pipe' });
}

/** Lists the files below a path, including new ones that git does not track yet. */
export function filesIn(path: string, which = ['--cached', '--others']): string[] {
  const files = git('ls-files', '-z', ...which, '--exclude-standard', '--', path).split('\0');
  return files.filter((file) => file !== '' && existsSync(join(ROOT, file))).sort();
}

export function wholeFiles(files: readonly string[]): Selection {
  return new Map(files.map((file) => [file, () => true]));
}

/** Selects the lines of the working tree that differ from a commit. */
export function changedLines(base: string, path: string): Selection {
  const diff = git('diff', '--unified=0', '--no-prefix', '--no-color', '--no-ext-diff', base, '--', path);
  return new Map([...linesOfDiff(diff), ...wholeFiles(filesIn(path, ['--others']))]);
}

export function linesOfDiff(diff: string): Selection {
  const selection: Selection = new Map();
  for (const part of diff.split(/^diff --git /m)) {
    const file = /^\+\+\+ (.+)$/m.exec(part)?.[1];
    if (file === undefined || file === '/dev/null') continue;
    const hunks = [...part.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)].map(([, first, count = '1']) => ({
      first: Number(first),
      end: Number(first) + Number(count),
    }));
    selection.set(file, (line) => hunks.some(({ first, end }) => line >= first && line < end));
  }
  return selection;
}

/** The console runs in a browser, and generated code is checked against its definitions. */
export function isMutable(file: string): boolean {
  return /^src\/(?!console\/).*(?<!\.d)\.ts$/.test(file) && !file.includes('/generated/');
}
