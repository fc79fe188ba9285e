/**
 * Reads the memory of a container or a systemd service. See cgroup-v2.rst and cgroup-v1/memory.rst in Linux's
 * Documentation/admin-guide.
 */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { join } from 'node:path';

/** Both values are in bytes. */
export interface Gauge {
  readonly used: number;
  readonly limit: number;
}

const V1_MEMBERSHIP = /^\d+:memory:(.*)$/m;

/** The counted lines leave out the page cache, which the kernel reclaims before it kills a process. */
const VERSIONS = [
  {
    membership: V1_MEMBERSHIP,
    mount: 'sys/fs/cgroup/memory',
    limit: 'memory.limit_in_bytes',
    counted: /^total_(?:rss|shmem) (\d+)$/gm,
  },
  { membership: /^0::(.*)$/m, mount: 'sys/fs/cgroup', limit: 'memory.max', counted: /^(?:anon|shmem) (\d+)$/gm },
];

const UNAVAILABLE_CODES: ReadonlySet<unknown> = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'ERR_ACCESS_DENIED']);

/**
 * Measures the control group with the lowest limit, which may be a parent of this process's group. That includes its
 * other processes, such as the projection and the embedded Postgres. Returns undefined if no group has a limit.
 */
export function controlGroupMemory(root = '/'): Gauge | undefined {
  const memberships = readIfAvailable(join(root, 'proc/self/cgroup'));
  for (const version of VERSIONS) {
    const path = version.membership.exec(memberships)?.[1]?.split('/') ?? [];
    let tightest: { readonly folder: string; readonly limit: number } | undefined;
    // The search ends at the mount point, where a container without a cgroup namespace has its own group.
    for (; path.length > 0; path.pop()) {
      const folder = join(root, version.mount, ...path);
      const limit = Number(readIfAvailable(join(folder, version.limit)));
      // If two groups have the same limit, the parent reaches it first.
      if (limit > 0 && limit < totalmem() && limit <= (tightest?.limit ?? Infinity)) tightest = { folder, limit };
    }
    if (!tightest) continue;
    const lines = [...readIfAvailable(join(tightest.folder, 'memory.stat')).matchAll(version.counted)];
    return { used: lines.reduce((sum, [, bytes]) => sum + Number(bytes), 0), limit: tightest.limit };
  }
  return undefined;
}

/**
 * Returns the number of bytes at which the kernel kills or throttles this process, or Infinity.
 * @param reported what Node.js reports. Without a limit, that is 0, undefined or 2^64, depending on its version.
 */
export function enforcedLimit(root = '/', reported: number | undefined = process.constrainedMemory()): number {
  // Under cgroup v1, Node.js also reports the soft limit, which is a reservation that a process may exceed.
  const isV1 = V1_MEMBERSHIP.test(readIfAvailable(join(root, 'proc/self/cgroup')));
  // Node.js reads only the limits of this process's own group.
  return Math.min(controlGroupMemory(root)?.limit ?? Infinity, (isV1 ? undefined : reported) || Infinity);
}

function readIfAvailable(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (UNAVAILABLE_CODES.has((error as NodeJS.ErrnoException).code)) return '';
    throw error;
  }
}
