import { type Head } from './archived-heads';

/** The time that an upload may take beyond its interval. */
const MIN_SLACK_MS = 5_000;
const MAX_SLACK_MS = 30_000;
/** One new head may be a late write of this node's previous process. */
const HEADS_OF_ANOTHER_WRITER = 2;

/** Finds out whether anybody writes to an archive. A running cluster stores a head in every interval, even if it is idle. */
export class WriterWatch {
  private last: { readonly position: string; readonly since: number } | undefined;
  private newHeads = 0;

  /** @param now a monotonic time in milliseconds */
  observe(head: Head | undefined, intervalMs: number, now: number): 'in use' | 'unused' | 'unknown' {
    const position = `${head?.last.index} ${head?.completeUntil}`;
    if (position !== this.last?.position) {
      if (this.last) this.newHeads++;
      this.last = { position, since: now };
    }
    if (this.newHeads >= HEADS_OF_ANOTHER_WRITER) return 'in use';
    const slackMs = Math.min(MIN_SLACK_MS + intervalMs, MAX_SLACK_MS);
    return now - this.last.since >= intervalMs + slackMs ? 'unused' : 'unknown';
  }
}
