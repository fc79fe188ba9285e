/** Checks of what one node depends on. The thresholds match deploy/monitoring/alerts.yaml. */
import type { ArchiveStatus } from '../../archive/node-archiver';
import type { GroupRuntime } from '../../group/group-runtime';
import { PARTITION_LIMITS, type SizedPartition } from '../../group/partition-limits';
import { STALLED_DISK_TEXT } from '../../group/storage/sync-monitor';
import { reserveBytesFor } from '../../platform/disk-space';
import { CONVERSION_REASON, STANDBY_REASON } from '../../projection/source';
import type { CertificateExpiry } from '../../security/live-certificates';
import type { RatedUse } from '../memory/memory-monitor';
import type { Finding } from './finding';

/** Free space is low below this multiple of the reserve at which writes stop. */
const LOW_DISK_FACTOR = 4;
const LOW_ROWS_SHARE = 0.75;
const MAX_PROJECTION_LAG_RECORDS = 100_000;
const MAX_PROJECTION_STALL_MS = 30_000;
const MAX_ARCHIVE_LAG_MS = 120_000;
const CERTIFICATE_WARNING_MS = 14 * 86_400_000;

const mebibytes = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)} MiB`;

/** @param groups the groups on this node, beginning with group 0 */
export function* checkDisk(groups: readonly GroupRuntime[], segmentBytes: number): Iterable<Finding> {
  const { full, freeBytes } = groups[0]!.space;
  if (full || freeBytes < LOW_DISK_FACTOR * reserveBytesFor(segmentBytes)) {
    yield {
      cause: full ? 'disk_full' : 'disk_low',
      message: `The disk is ${full ? 'full' : 'almost full'}: ${mebibytes(freeBytes)} are free.`,
      advice: 'Enlarge the disk or set --retention-bytes. Never delete files from the data directory.',
    };
  }
  if (groups[0]!.syncs.stalled) {
    yield {
      cause: 'disk_stalled',
      message: `The node cannot store writes, because ${STALLED_DISK_TEXT}.`,
      advice: 'Check the disk. If it does not recover, kill the node and replace its disk.',
    };
  }
}

const MEMORY_KINDS = {
  heap: { name: 'JavaScript heap', advice: 'Restart the node with a higher --max-old-space-size in NODE_OPTIONS.' },
  process: {
    name: 'node',
    advice: 'Give the machine or the container more memory, and raise --max-memory if it is set.',
  },
  container: { name: 'container', advice: "Raise the container's memory limit, and restart the node." },
};
const MEMORY_EFFECTS = {
  low: '',
  full: ' New accounts, holds and other lasting state are refused.',
  exhausted: ' This node refuses even new payments.',
};

export function* checkMemory(uses: readonly RatedUse[]): Iterable<Finding> {
  for (const { kind, level, used, limit } of uses) {
    if (level === 'enough') continue;
    const { name, advice } = MEMORY_KINDS[kind];
    yield {
      cause: level !== 'low' ? 'memory_full' : kind === 'heap' ? 'heap_low' : 'memory_low',
      message: `The ${name} uses ${mebibytes(used)} of ${mebibytes(limit)} of memory.${MEMORY_EFFECTS[level]}`,
      advice,
    };
  }
}

export function* checkSizes(partition: number, { sizes }: SizedPartition): Iterable<Finding> {
  for (const { size, unit, full, exhausted, advice } of PARTITION_LIMITS) {
    if (sizes[size] < LOW_ROWS_SHARE * full) continue;
    const refused = full === exhausted ? 'payments' : 'accounts and holds';
    yield {
      cause: sizes[size] < full ? 'rows_low' : 'rows_full',
      message: `Partition ${partition} has ${sizes[size]} ${unit}. From ${full} on, new ${refused} are refused.`,
      advice,
    };
  }
}

export function* checkProjection(state: string, lagRecords: number, stalledMs: number): Iterable<Finding> {
  if (state.startsWith('paused') && !state.endsWith(STANDBY_REASON)) {
    const remedy = state.includes(CONVERSION_REASON) ? 'Wait for its end' : 'Remove that cause';
    yield {
      cause: 'projection_paused',
      message: `The projection is ${state}`,
      advice: `${remedy}, and the projection resumes. Until then, this node may refuse history and reports.`,
    };
  } else if (lagRecords > MAX_PROJECTION_LAG_RECORDS) {
    yield {
      cause: 'projection_behind',
      message: `The projection is ${lagRecords} records behind.`,
      advice: 'If the lag does not fall, check the load and the locks of Postgres.',
    };
  } else if (lagRecords > 0 && stalledMs > MAX_PROJECTION_STALL_MS) {
    yield {
      cause: 'projection_stalled',
      message: `The projection has not advanced for ${Math.floor(stalledMs / 1_000)} s, although records are waiting.`,
      advice:
        'Check that Postgres responds and that no session locks its tables. If it is shared, check the node that writes.',
    };
  }
}

export function* checkConversion(problem: string | undefined): Iterable<Finding> {
  if (problem === undefined) return;
  yield {
    cause: 'conversion_failed',
    message: `The embedded Postgres was not converted to the current version, and the old one is still in use: ${problem}`,
    advice: 'Remove that cause, and restart the node.',
  };
}

export function* checkArchive(
  status: Pick<ArchiveStatus, 'state' | 'lagMs'> | undefined,
  intervalMs: number,
): Iterable<Finding> {
  if (status?.state.startsWith('failing')) {
    yield {
      cause: 'archive_failing',
      message: `The archive is ${status.state}`,
      advice: 'Remove that cause, and archiving resumes. Until then, recent writes are only on the nodes.',
    };
  } else if (status && status.lagMs > Math.max(MAX_ARCHIVE_LAG_MS, 2 * intervalMs)) {
    yield {
      cause: 'archive_behind',
      message: `The archive is ${Math.floor(status.lagMs / 1_000)} s behind.`,
      advice: 'Check the speed of the archive and of the network to it.',
    };
  }
}

/** @param now milliseconds since the Unix epoch */
export function* checkCertificates(expiries: readonly CertificateExpiry[], now: number): Iterable<Finding> {
  // The server and the peer transport may use the same file.
  for (const [file, expiresAt] of new Map(expiries.map((expiry) => [expiry.file, expiry.expiresAt]))) {
    if (expiresAt - now >= CERTIFICATE_WARNING_MS) continue;
    const verb = expiresAt <= now ? 'expired' : 'expires';
    yield {
      cause: `certificate_${verb}`,
      message: `A certificate in ${file} ${verb} at ${new Date(expiresAt).toISOString()}.`,
      advice: 'Replace the file. The node reloads it without a restart.',
    };
  }
}
