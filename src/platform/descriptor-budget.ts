/**
 * Divides the process's file descriptors between incoming connections and storage. A node that cannot open its next log
 * segment has to stop, so callers must never be able to use all descriptors.
 */
import { existsSync, readFileSync } from 'node:fs';

const LINUX_LIMITS_FILE = '/proc/self/limits';
const MAX_PENDING_SOCKETS = 512;
/**
 * A socket without a known caller is in one of six pools: before its first byte, in the TLS handshake for gRPC, HTTP or
 * peers, in the handshake of peers, or before its first authenticated call. The pool of peers counts twice, because it
 * also contains the established connections.
 */
const PENDING_POOLS = 7;
/** Descriptors for Node.js, LevelDB, child processes, snapshots, outgoing connections and the caches of OpenFiles. */
const FIXED_FILES = 128;
/** An idle partition keeps two files open. A partition in use also opens files for reading. */
const FILES_PER_PARTITION = 6;

export interface DescriptorBudget {
  /** The limit on open files. It is Infinity if the system has none. */
  readonly limit: number;
  /** The size of each pool of sockets whose caller is not known yet. */
  readonly pendingSockets: number;
  /** Incoming connections of other nodes, including those in the handshake. */
  readonly peerSockets: number;
  /** Connections of known callers. */
  readonly callerSockets: number;
  /** The number of partitions whose files fit into the descriptors that are reserved for storage. */
  readonly partitions: number;
}

let processLimit: number | undefined;

/** Gives half of the descriptors to incoming connections, and reserves the other half for storage. */
export function descriptorBudget(limit = (processLimit ??= readOpenFileLimit())): DescriptorBudget {
  const half = Math.floor(limit / 2);
  const pendingSockets = Math.min(MAX_PENDING_SOCKETS, Math.floor(limit / 32));
  return {
    limit,
    pendingSockets,
    peerSockets: 2 * pendingSockets,
    callerSockets: half - PENDING_POOLS * pendingSockets,
    partitions: Math.max(0, Math.floor((half - FIXED_FILES) / FILES_PER_PARTITION)),
  };
}

/** Returns the soft limit, which Node.js raises as far as it can when it starts. */
function readOpenFileLimit(): number {
  // The diagnostic report is portable, but it is much slower to create.
  const limit = existsSync(LINUX_LIMITS_FILE)
    ? /^Max open files +(\w+)/m.exec(readFileSync(LINUX_LIMITS_FILE, 'utf8'))?.[1]
    : (process.report.getReport() as DiagnosticReport).userLimits?.open_files.soft;
  return limit === undefined || limit === 'unlimited' ? Infinity : Number(limit);
}

interface DiagnosticReport {
  /** Windows reports no limits. */
  readonly userLimits?: { readonly open_files: { readonly soft: number | 'unlimited' } };
}
