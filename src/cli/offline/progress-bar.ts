import type { Writable } from 'node:stream';

const WIDTH = 30;
/** Minimum interval between redraws, because drawing takes longer than most of the steps being counted. */
const REDRAW_INTERVAL_MS = 100;
const CLEAR_LINE = '\r\u001b[2K';

/** Shows progress on one line of a terminal. Shows nothing if the output is not a terminal. */
export class ProgressBar {
  private drawnAt = Number.NEGATIVE_INFINITY;
  private isDrawn = false;

  constructor(
    /** The stream to draw on, or undefined if progress is disabled. */
    private readonly stream: (Writable & { readonly isTTY?: boolean }) | undefined,
    private readonly now: () => number = () => performance.now(),
  ) {}

  /**
   * Shows a progress bar.
   * @param total 0 if unknown
   */
  show(done: number, total: number, label: string): void {
    this.draw(() => progressLine(done, total, label));
  }

  /** Shows a status text instead of a bar, for progress that is not measured in bytes. */
  showText(label: string): void {
    this.draw(() => label);
  }

  /** Clears the line, so that other text can be printed. */
  clear(): void {
    if (!this.isDrawn) return;
    this.isDrawn = false;
    this.stream?.write(CLEAR_LINE);
  }

  private draw(text: () => string): void {
    if (!this.stream?.isTTY || this.now() - this.drawnAt < REDRAW_INTERVAL_MS) return;
    this.drawnAt = this.now();
    this.isDrawn = true;
    this.stream.write(`${CLEAR_LINE}${text()}`);
  }
}

function progressLine(done: number, total: number, label: string): string {
  if (total === 0) return `${label} ${bytesText(done)}`;
  const fraction = Math.min(1, done / total);
  const filledWidth = Math.round(fraction * WIDTH);
  const bar = '█'.repeat(filledWidth) + '░'.repeat(WIDTH - filledWidth);
  return `${bar} ${String(Math.floor(fraction * 100)).padStart(3)} %  ${bytesText(done)} of ${bytesText(total)}  ${label}`;
}

export function bytesText(bytes: number): string {
  if (bytes < 1024 * 1024) return `${(bytes / 1024).toFixed(1)} KiB`;
  if (bytes < 1024 ** 3) return `${(bytes / 1024 ** 2).toFixed(1)} MiB`;
  return `${(bytes / 1024 ** 3).toFixed(2)} GiB`;
}
