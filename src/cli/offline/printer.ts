import type { Writable } from 'node:stream';
import type { Command } from 'commander';
import type { Finding } from '../../offline/finding';
import { ProgressBar } from './progress-bar';

export interface OutputOptions {
  readonly json: boolean;
  /** Suppresses the progress bar. */
  readonly quiet?: boolean;
}

/** Adds `--json` and `--quiet`, for commands that may take a long time. */
export function addOutputOptions(command: Command): Command {
  return command
    .option('--json', 'print one JSON document per line', false)
    .option('--quiet', 'do not show progress', false);
}

/**
 * Prints the output of offline commands: text for users, or one JSON document per line for programs. Progress goes to
 * stderr.
 */
export class Printer {
  private readonly bar: ProgressBar;

  readonly json: boolean;

  constructor(
    { json, quiet = false }: OutputOptions,
    private readonly stdout: Writable = process.stdout,
    stderr: Writable & { readonly isTTY?: boolean } = process.stderr,
  ) {
    this.json = json;
    this.bar = new ProgressBar(quiet ? undefined : stderr);
  }

  readonly progress = (done: number, total: number, label: string): void => this.bar.show(done, total, label);

  finding(finding: Finding): void {
    const { kind, file, position, what: description, fromIndex, toIndex } = finding;
    const entries = fromIndex === undefined || toIndex === undefined ? '' : ` Entries ${fromIndex} to ${toIndex}.`;
    this.print(
      { type: kind, ...finding, kind: undefined },
      `${kind}: ${file} at byte ${position}: ${description}${entries}`,
    );
  }

  /**
   * Prints either `document` or `line`, depending on the output format.
   * @param document the JSON output. Its `type` field identifies the kind of document. Undefined fields are omitted.
   */
  print(document: object, line: string): void {
    this.bar.clear();
    this.stdout.write(`${this.json ? JSON.stringify(document) : line}\n`);
  }

  end(): void {
    this.bar.clear();
  }
}
