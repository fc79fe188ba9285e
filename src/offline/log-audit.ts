import { join } from 'node:path';
import {
  type FileSystem,
  type RandomAccessFile,
  listIfExists,
  fileSize,
  readFileStart,
  readBytes,
} from '../platform/files';
import { FLUSH_MARK_BYTES, readFlushMark, SEGMENT_ID_BYTES } from '../log/flush-mark';
import { LogVersionError } from '../log/log-errors';
import type { LogBoundary } from '../log/log-store';
import { INITIAL_BOUNDARY } from '../log/continuity';
import { RESET_MARKER_FILE } from '../log/segment-files';
import { decodeSegmentHeader, firstIndexOf, SEGMENT_HEADER_BYTES, type SegmentHeader } from '../log/segment-header';
import { recordedLoss } from '../log/lost-entries';
import { END_OF_TERM } from '../raft/core';
import type { Finding } from './finding';
import { type AuditedBatch, SegmentAudit } from './segment-audit';

export interface SegmentFileInfo {
  readonly path: string;
  readonly firstIndex: number;
  readonly bytes: number;
}

export interface SegmentStart {
  readonly kind: 'segment';
  readonly path: string;
  /**
   * The entry before this segment. It is taken from this segment's header, or else from the previous segment. Undefined
   * if both are damaged.
   */
  readonly before: LogBoundary | undefined;
}

export type LogItem = SegmentStart | AuditedBatch | Finding;

interface SegmentListing {
  readonly segments: readonly SegmentFileInfo[];
  /** Notes about unfinished recovery work that the next start will complete. */
  readonly findings: readonly Finding[];
}

/** Lists the segments of the log, oldest first. */
export async function listSegments(files: FileSystem, directory: string): Promise<SegmentListing> {
  const names = await listIfExists(files, directory);
  const findings: Finding[] = [];
  const lostIndex = recordedLoss(names);
  if (lostIndex !== undefined) {
    const limit = lostIndex === END_OF_TERM ? '' : ` up to ${lostIndex}`;
    const description = `An earlier start cut off entries${limit} that may have been acknowledged, and the node has not got them back from a leader yet.`;
    findings.push({ kind: 'note', file: directory, position: 0, what: description, isUnchecked: true });
  }
  if (names.includes(RESET_MARKER_FILE)) {
    const path = join(directory, RESET_MARKER_FILE);
    const description =
      'A crash interrupted the replacement of the log after a snapshot was installed; the next start completes it. The old segments are not read.';
    findings.push({ kind: 'note', file: path, position: 0, what: description, isUnchecked: true });
    return { segments: [await statSegment(files, path, await readResetSegmentIndex(files, path))], findings };
  }
  const segments: SegmentFileInfo[] = [];
  for (const name of names) {
    const firstIndex = firstIndexOf(name);
    if (firstIndex !== undefined) segments.push(await statSegment(files, join(directory, name), firstIndex));
  }
  return { segments: segments.sort((a, b) => a.firstIndex - b.firstIndex), findings };
}

interface AuditOptions {
  readonly files: FileSystem;
  readonly group: number;
  readonly segments: readonly SegmentFileInfo[];
}

/**
 * Reads the whole log of a group without modifying it. Yields every verified batch in order, and every finding.
 * @throws LogVersionError if a newer version of the program wrote the log
 */
export async function* auditLog({ files, group, segments }: AuditOptions): AsyncGenerator<LogItem, void, undefined> {
  let end: LogBoundary | undefined;
  let expectedIndex: number | undefined;
  for (let i = 0; i < segments.length; i++) {
    const segment = segments[i]!;
    const file = await files.open(segment.path, 'read');
    try {
      const header = await auditSegmentHeader(file, segment, group);
      if ('kind' in header) yield header;
      const boundary = 'kind' in header ? boundaryFor(segment, end) : header.before;
      const chainFinding = checkHashChain(segment, boundary, end, expectedIndex);
      if (chainFinding) yield chainFinding;
      yield { kind: 'segment', path: segment.path, before: boundary };
      const audit = new SegmentAudit({
        file,
        size: segment.bytes,
        group,
        id: 'kind' in header ? await idOfFirstMark(file) : header.id,
        firstIndex: segment.firstIndex,
        before: boundary,
        nextFirstIndex: segments[i + 1]?.firstIndex,
      });
      yield* audit.items();
      end = audit.end;
      expectedIndex = segments[i + 1]?.firstIndex;
    } finally {
      await file.close();
    }
  }
}

/** Returns the highest commit index recorded in the last segment that contains any batches. */
export async function findCommitIndex({ files, group, segments }: AuditOptions): Promise<number> {
  for (let i = segments.length - 1; i >= 0; i--) {
    let highestCommitIndex: number | undefined;
    for await (const item of auditLog({ files, group, segments: [segments[i]!] })) {
      if (item.kind === 'batch') highestCommitIndex = Math.max(highestCommitIndex ?? 0, item.header.commitIndex);
    }
    if (highestCommitIndex !== undefined) return highestCommitIndex;
  }
  return 0;
}

async function statSegment(files: FileSystem, path: string, firstIndex: number): Promise<SegmentFileInfo> {
  return { path, firstIndex, bytes: await fileSize(files, path) };
}

/**
 * Reads the first index from the header of a reset segment (a segment that replaces the log). The file name of such a
 * segment does not contain the index.
 */
async function readResetSegmentIndex(files: FileSystem, path: string): Promise<number> {
  const header = decodeSegmentHeader(await readFileStart(files, path, SEGMENT_HEADER_BYTES));
  return typeof header === 'string' ? 1 : header.before.index + 1;
}

async function auditSegmentHeader(
  file: RandomAccessFile,
  segment: SegmentFileInfo,
  group: number,
): Promise<SegmentHeader | Finding> {
  const header = decodeSegmentHeader(await readBytes(file, 0, SEGMENT_HEADER_BYTES));
  const at = { kind: 'damage', file: segment.path, position: 0 } as const;
  if (header === 'unsupported')
    throw new LogVersionError(`${segment.path} was written by a newer program; use that program.`);
  if (header === 'damaged') return { ...at, what: 'The header of the segment cannot be read.' };
  if (header.group === group && header.before.index === segment.firstIndex - 1) return header;
  const description = `The header names group ${header.group} and first entry ${header.before.index + 1}, which do not match the path of the file.`;
  return { ...at, what: description };
}

function boundaryFor({ firstIndex }: SegmentFileInfo, end: LogBoundary | undefined): LogBoundary | undefined {
  if (firstIndex === 1) return INITIAL_BOUNDARY;
  return end?.index === firstIndex - 1 ? end : undefined;
}

/**
 * Checks that a segment continues the hash chain of the previous segment. If there is a gap between the two, it has
 * already been reported.
 */
function checkHashChain(
  segment: SegmentFileInfo,
  before: LogBoundary | undefined,
  end: LogBoundary | undefined,
  expectedIndex: number | undefined,
): Finding | undefined {
  if (!before || !end || end.index !== before.index || expectedIndex !== segment.firstIndex) return undefined;
  if (end.hash.equals(before.hash) && end.nextOffset === before.nextOffset && end.term === before.term)
    return undefined;
  const description = `The segment does not continue the hash chain of the previous segment after entry ${before.index}.`;
  return { kind: 'damage', file: segment.path, position: 0, what: description };
}

/** Reads the segment's id from its first flush mark, for use if the header is damaged. */
async function idOfFirstMark(file: RandomAccessFile): Promise<Buffer | undefined> {
  const bytes = Buffer.alloc(FLUSH_MARK_BYTES);
  if ((await file.read(bytes, SEGMENT_HEADER_BYTES)) < FLUSH_MARK_BYTES) return undefined;
  const id = Buffer.from(bytes.subarray(8, 8 + SEGMENT_ID_BYTES));
  return readFlushMark(bytes, 0, id, SEGMENT_HEADER_BYTES) ? id : undefined;
}
