import { type Writable } from 'node:stream';
import { ProgressBar } from '../../offline/progress-bar';
import { type ImportTally } from './import-run';

/** Interval between machine-readable progress lines. */
const LINE_INTERVAL_MS = 1000;

/** Reports the progress of an import: a progress bar on a terminal, otherwise one JSON line per second. */
export class ImportProgressLine {
  private readonly bar: ProgressBar | undefined;
  private lastLineAt = performance.now();

  /**
   * @param stderr stream for the progress bar
   * @param lines stream for the JSON lines, which are written if there is no progress bar
   */
  constructor(
    stderr: Writable & { readonly isTTY?: boolean },
    private readonly lines: Writable,
    private readonly output: { readonly isJson: boolean; readonly isQuiet: boolean },
    private readonly totalBytes: number,
  ) {
    this.bar = stderr.isTTY === true && !output.isJson ? new ProgressBar(stderr) : undefined;
  }

  show(bytes: number, { rows, refused }: ImportTally): void {
    if (this.output.isQuiet) return;
    if (this.bar) {
      this.bar.show(bytes, this.totalBytes, `${rows} rows, ${refused} refused`);
      return;
    }
    if (performance.now() - this.lastLineAt < LINE_INTERVAL_MS) return;
    this.lastLineAt = performance.now();
    const { totalBytes } = this;
    this.lines.write(`${JSON.stringify({ progress: { bytes, totalBytes, rows, refused } })}\n`);
  }

  end(): void {
    this.bar?.clear();
  }
}
