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

/** The counted lines leave out the page cache, which the kernel reclaims before it kills a process. */
const VERSIONS = [
  {
    membership: /^\d+:memory:(.*)$/m,
    mount: 'sys/fs/cgroup/memory',
    limit: 'memory.limit_in_bytes',
    counted: /^total_(?:rss|shmem) (\d+)$/gm,
  },
  { membership: /^0::(.*)$/m, mount: 'sys/fs/cgroup', limit: 'memory.max', counted: /^(?:anon|shmem) (\d+)$/gm },
];

const UNAVAILABLE_CODES: ReadonlySet<unknown> = new Set(['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'ERR_ACCESS_DENIED']);

/**
 * Measures the nearest control group with a limit, if there is one. That includes its other processes, such as the
 * projection and the embedded Postgres.
 */
export function controlGroupMemory(root = '/'): Gauge | undefined {
  const memberships = readIfAvailable(join(root, 'proc/self/cgroup'));
  for (const version of VERSIONS) {
    const path = version.membership.exec(memberships)?.[1]?.split('/') ?? [];
    // The search ends at the mount point, where a container without a cgroup namespace has its own group.
    for (; path.length > 0; path.pop()) {
      const folder = join(root, version.mount, ...path);
      const limit = Number(readIfAvailable(join(folder, version.limit)));
      if (!(limit > 0 && limit < totalmem())) continue;
      const lines = [...readIfAvailable(join(folder, 'memory.stat')).matchAll(version.counted)];
      return { used: lines.reduce((sum, [, bytes]) => sum + Number(bytes), 0), limit };
    }
  }
  return undefined;
}

function readIfAvailable(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if (UNAVAILABLE_CODES.has((error as NodeJS.ErrnoException).code)) return '';
    throw error;
  }
}
