/**
 * A summary, `<segment>.summary`, holds what recovery would learn by reading an old segment, so that a start does not
 * read the whole log. It is derived data and is never synced: without a valid summary, recovery reads the segment.
 * The file has a little-endian CRC-32, followed by JSON.
 */

import { crc32 } from 'node:zlib';
import { type FileSystem, unlinkIfExists, withFile } from '../platform/files';
import { readSalvaged } from '../platform/salvaged-file';
import type { LogBoundary } from './log-store';
import type { Segment, SegmentContents } from './segment';
import { SUMMARY_SUFFIX } from './segment-files';
import type { SegmentList } from './segment-list';
import type { TermRun, TermRuns } from './term-runs';

const VERSION = 2;
const CRC_BYTES = 4;
/** The summary of the largest segment has less than 1 MiB, unless it spans very many elections. */
const MAX_BYTES = 16 << 20;

export interface SegmentSummary extends SegmentContents {
  readonly terms: readonly TermRun[];
}

interface StoredSummary extends Omit<SegmentSummary, 'end'> {
  readonly version: number;
  /** A segment that is repaired or created again has a new id. */
  readonly id: string;
  readonly end: Omit<LogBoundary, 'hash'> & { readonly hash: string };
}

/** Returns undefined if the summary is unreadable, or does not describe this segment up to `lastIndex`. */
export async function readSummary(
  files: FileSystem,
  { path, header }: Segment,
  lastIndex: number,
): Promise<SegmentSummary | undefined> {
  const bytes = await readSalvaged(files, path + SUMMARY_SUFFIX, 0, MAX_BYTES);
  if (bytes.length <= CRC_BYTES || bytes.readUInt32LE(0) !== crc32(bytes.subarray(CRC_BYTES))) return undefined;
  const { version, id, end, ...rest } = JSON.parse(bytes.toString('utf8', CRC_BYTES)) as StoredSummary;
  if (version !== VERSION || id !== header.id.toString('hex') || end.index !== lastIndex) return undefined;
  return { ...rest, end: { ...end, hash: Buffer.from(end.hash, 'hex') } };
}

function encodeSummary(segment: Segment, end: LogBoundary, terms: TermRuns): Buffer[] {
  const { index, term, nextOffset, time, hash } = end;
  const stored: StoredSummary = {
    version: VERSION,
    id: segment.header.id.toString('hex'),
    ...segment.contents(),
    end: { index, term, nextOffset, time, hash: hash.toString('hex') },
    terms: terms.beginningIn(segment.firstIndex, index),
  };
  const [crc, json] = [Buffer.alloc(CRC_BYTES), Buffer.from(JSON.stringify(stored))];
  crc.writeUInt32LE(crc32(json));
  return [crc, json];
}

/** Writes and removes the summaries of an open log. */
export class SegmentSummaries {
  private readonly damaged = new WeakSet<Segment>();

  /** @param stored the segments that have a summary */
  constructor(
    private readonly files: FileSystem,
    private readonly segments: SegmentList,
    private readonly terms: TermRuns,
    private readonly stored: Set<Segment>,
  ) {}

  /** Summarizes the segments before the newest `scannedBytes` of the log. Calls must not overlap. */
  async update(scannedBytes: number): Promise<void> {
    const { segments, stored } = this;
    for (const segment of stored) if (!segments.has(segment)) await this.remove(segment);
    const all = [...segments.all()];
    // Only written bytes count, so the segments before them are complete on disk.
    let newerBytes = all.reduce((sum, { position }) => sum + position, 0);
    for (const [at, segment] of all.entries()) {
      const next = all[at + 1];
      if ((newerBytes -= segment.position) < scannedBytes || !next?.isOnDisk) return;
      if (stored.has(segment) || this.damaged.has(segment)) continue;
      // The log may have been truncated while an earlier summary was written.
      if (segments.has(segment) && segments.has(next)) await this.write(segment, next.before);
    }
  }

  /** Makes the next start read the segment, and so repair it. */
  async onDamage(segment: Segment): Promise<void> {
    this.damaged.add(segment);
    if (this.stored.has(segment)) await this.remove(segment);
  }

  /** Lets the next update summarize the new file of a segment. */
  async onRepaired(segment: Segment): Promise<void> {
    await this.remove(segment);
    this.damaged.delete(segment);
  }

  /** Lets the next update write a summary again if it is damaged or missing. */
  async verify(segment: Segment): Promise<void> {
    if (this.stored.has(segment) && !(await readSummary(this.files, segment, segment.lastIndex)))
      await this.remove(segment);
  }

  private async write(segment: Segment, end: LogBoundary): Promise<void> {
    const [path, parts] = [segment.path + SUMMARY_SUFFIX, encodeSummary(segment, end, this.terms)];
    await unlinkIfExists(this.files, path);
    await withFile(this.files, path, 'create', (file) => file.write(parts, 0));
    this.stored.add(segment);
    if (this.damaged.has(segment)) await this.remove(segment);
  }

  private async remove(segment: Segment): Promise<void> {
    await unlinkIfExists(this.files, segment.path + SUMMARY_SUFFIX);
    this.stored.delete(segment);
  }
}
