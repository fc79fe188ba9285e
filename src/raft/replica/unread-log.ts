import type { SegmentView } from '../../log/segmented-log';

/** How a reader can postpone retention. */
export interface ReaderDelays {
  /** Whether the reader's unread entries would be lost for good. They are then kept, no matter how large the log grows. */
  readonly needsOnlyCopy?: () => boolean;
  /** Returns the last of the entries up to `lastIndex` that the reader would not need again after a crash. */
  readonly release?: (lastIndex: number) => number;
}

/**
 * Tracks the part of the log that readers still need. A reader is this node's projection, a named consumer, or a peer
 * that was sent a snapshot. Retention keeps this part longer, but only up to UNREAD_RETENTION_FACTOR times the usual
 * limit, so that a slow reader cannot fill the disk. The exception is history that is not stored anywhere else yet.
 */
export class UnreadLog {
  private readonly readers = new Map<string, ReaderDelays & { readonly from: () => number | undefined }>();
  private archivedIndex = (): number => Infinity;

  /** Makes retention keep every entry until that entry is archived, no matter how large the log grows. */
  keepUnarchived(archivedIndex: () => number): void {
    this.archivedIndex = archivedIndex;
  }

  /** Whether an entry at or below `lastIndex` must be kept, because the archive or the projection does not have it yet. */
  isOnlyCopy(lastIndex: number): boolean {
    return (
      lastIndex > this.archivedIndex() ||
      [...this.readers.values()].some(
        ({ from, needsOnlyCopy }) => needsOnlyCopy?.() && (from() ?? Infinity) <= lastIndex,
      )
    );
  }

  /**
   * Adds a reader, or replaces the reader that has the same name.
   * @param from returns the index of the first entry that the reader still needs, or undefined to unregister the reader
   */
  setReader(reader: string, from: () => number | undefined, delays: ReaderDelays = {}): void {
    this.readers.set(reader, { from, ...delays });
  }

  /** Returns how far the entries up to `lastIndex` may be dropped now. Ask again soon for the rest. */
  release(lastIndex: number): number {
    return Math.min(
      lastIndex,
      ...Array.from(this.readers.values(), ({ release }) => release?.(lastIndex) ?? lastIndex),
    );
  }

  /** Whether a reader still needs an entry at or below `lastIndex`. */
  has(lastIndex: number): boolean {
    let isUnread = false;
    for (const [reader, { from }] of this.readers) {
      const index = from();
      if (index === undefined) this.readers.delete(reader);
      else if (index <= lastIndex) isUnread = true;
    }
    return isUnread;
  }
}

/** Log entries that a reader still needs are kept until the log exceeds this multiple of the retention limit. */
export const UNREAD_RETENTION_FACTOR = 4;

export interface RetentionLimits {
  readonly ageMs: number | undefined;
  readonly bytes: number | undefined;
  /** Whether the segment that is being written counts towards `bytes`. */
  readonly countsOpenSegment: boolean;
}

/**
 * Returns the first offset that is not close to being deleted. The segments before it have passed a limit and are kept
 * only for their readers, or are so large that one more segment would end that grace.
 * @param now the current log time
 */
export function firstSafeOffset(
  segments: readonly Pick<SegmentView, 'firstOffset' | 'lastTime' | 'bytes'>[],
  { ageMs = Infinity, bytes: maxBytes = Infinity, countsOpenSegment }: RetentionLimits,
  now: number,
): number {
  let laterBytes = countsOpenSegment ? (segments.at(-1)?.bytes ?? 0) : 0;
  for (let i = segments.length - 2; i >= 0; i--) {
    const { lastTime, bytes } = segments[i]!;
    const isTooLarge = laterBytes >= maxBytes || laterBytes + bytes >= UNREAD_RETENTION_FACTOR * maxBytes;
    if (isTooLarge || lastTime < now - ageMs * 1_000) return segments[i + 1]!.firstOffset;
    laterBytes += bytes;
  }
  return 0;
}
