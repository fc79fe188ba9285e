import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';

export const ROOT = resolve(__dirname, '..', '..');

/** Returns the paths of all product documents, relative to the repository root. */
export function documents(): string[] {
  const top = readdirSync(ROOT).filter((name) => name.endsWith('.md'));
  const below = ['docs', 'examples', 'proto'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.md'))
      .map((name) =>
        relative(ROOT, join(ROOT, folder, name))
          .split(sep)
          .join('/'),
      ),
  );
  return [...top, ...below].sort();
}

export function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8');
}

export interface Fence {
  /** The info string after the three backticks, such as `sh run`. */
  readonly info: string;
  readonly text: string;
  /** The 1-based line number of the opening backticks. */
  readonly line: number;
}

export function fences(markdown: string): Fence[] {
  const found: Fence[] = [];
  let open: { info: string; lines: string[]; line: number } | undefined;
  for (const [at, line] of markdown.split('\n').entries()) {
    const mark = /^```(.*)$/.exec(line);
    if (!mark) open?.lines.push(line);
    else if (open) {
      found.push({ info: open.info, text: open.lines.join('\n'), line: open.line });
      open = undefined;
    } else open = { info: (mark[1] ?? '').trim(), lines: [], line: at + 1 };
  }
  if (open) throw new Error(`The block that begins in line ${open.line} has no end.`);
  return found;
}

/** Returns the document without its code blocks, because text that looks like a link inside one is not a link. */
export function prose(markdown: string): string {
  return markdown.replace(/^```[\s\S]*?^```$/gm, '').replace(/`[^`\n]*`/g, '');
}

/** Returns the anchors that GitHub generates for the document's headings. */
export function anchors(markdown: string): Set<string> {
  const found = new Set<string>();
  for (const [, heading = ''] of markdown.replace(/^```[\s\S]*?^```$/gm, '').matchAll(/^#{1,6} (.+)$/gm)) {
    const name = heading
      .trim()
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .replace(/\s/g, '-');
    let anchor = name;
    for (let n = 1; found.has(anchor); n++) anchor = `${name}-${n}`;
    found.add(anchor);
  }
  return found;
}

export interface Example {
  readonly block: Fence;
  /** The expected output, taken from the block that follows the example. */
  readonly output: string | undefined;
}

/** Returns the blocks of a page that are marked with `info`, in order. */
export function examples(path: string, info = 'sh run', outputInfo = 'output'): Example[] {
  return examplesIn(read(path), info, outputInfo);
}

export function examplesIn(markdown: string, info: string, outputInfo = 'output'): Example[] {
  const all = fences(markdown);
  return all.flatMap((block, at) => {
    const next = all[at + 1];
    return block.info === info ? [{ block, output: next?.info === outputInfo ? next.text : undefined }] : [];
  });
}

/** Returns the cells of each table under a heading, without the header and the subheadings. */
export function tablesUnder(heading: string, page: string): string[][][] {
  const section = read(page).split(`# ${heading}\n`)[1]!.split('\n#')[0]!;
  const cellsOf = (line: string) => line.slice(2, -2).split(' | ');
  const rowsOf = (table: string) =>
    table
      .trim()
      .split('\n')
      .slice(2)
      .filter((line) => !line.startsWith('| **'));
  return section.match(/^(\|.*\n)+/gm)!.map((table) => rowsOf(table).map(cellsOf));
}
