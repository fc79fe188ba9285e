/** Everything that depends on the internals of PGlite: the variables, memory and files of its Postgres backend. */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { errorCode } from '../../platform/error-text';
import type { Extension, PGlite, protocol } from '@electric-sql/pglite' with { 'resolution-mode': 'import' };

/** The major version of the Postgres in PGlite. Each version opens only its own folders; see conversion.ts. */
export const POSTGRES_VERSION = '19';
/** The version in the folders of the releases up to 0.8.0. */
export const OLD_POSTGRES_VERSION = '18';
export const POSTGRES_VERSIONS = [OLD_POSTGRES_VERSION, POSTGRES_VERSION] as const;
export type PostgresVersion = (typeof POSTGRES_VERSIONS)[number];

export interface PgliteLibrary {
  readonly PGlite: typeof PGlite;
  readonly protocol: typeof protocol;
  readonly bufferCache: Extension;
}

/** PGlite is loaded on demand, so that a projection into a Postgres server does without it. */
export async function loadPglite(version: PostgresVersion): Promise<PgliteLibrary> {
  const [{ PGlite, protocol }, { pg_buffercache: bufferCache }] = await Promise.all(
    version === POSTGRES_VERSION
      ? [import('@electric-sql/pglite'), import('@electric-sql/pglite/contrib/pg_buffercache')]
      : [import('pglite-postgres-18'), import('pglite-postgres-18/contrib/pg_buffercache')],
  );
  // Both releases have the interface that is used here, but their classes differ in private fields.
  return { PGlite, protocol, bufferCache } as PgliteLibrary;
}

const WASM_PAGE_BYTES = 64 * 1024;
/**
 * The byte offset of the field `state` in the file pg_control, and the value DB_SHUTDOWNED of that field
 * (catalog/pg_control.h).
 */
const CONTROL_FILE_STATE_AT = 16;
const STATE_SHUT_DOWN = 1;

/** Global variables of Postgres (miscadmin.h). The module exports the address of each variable. */
type PostgresVariable =
  | 'InterruptPending'
  | 'QueryCancelPending'
  | 'InterruptHoldoffCount'
  | 'CritSectionCount'
  | 'MyLatch'
  | 'IsUnderPostmaster';

interface GrowableMemory {
  readonly buffer: ArrayBuffer;
  grow(pages: number): number;
}

/**
 * A limit on the memory of the backend. When the limit is reached, `malloc` fails, and Postgres reports "out of
 * memory".
 */
export class MemoryLimit {
  maxBytes = Infinity;

  /** PGlite exposes its memory only to extensions, so the limit is installed as an extension. */
  readonly extension: Extension = {
    name: 'memory limit',
    setup: (_database, { wasmMemory }: { readonly wasmMemory: GrowableMemory }) => {
      const grow = wasmMemory.grow.bind(wasmMemory);
      wasmMemory.grow = (pages) => {
        if (wasmMemory.buffer.byteLength + pages * WASM_PAGE_BYTES <= this.maxBytes) return grow(pages);
        throw new RangeError(`The embedded Postgres may use at most ${this.maxBytes} bytes.`);
      };
      return Promise.resolve({});
    },
  };
}

/** The part of Emscripten's NODEFS through which Postgres lists and changes existing files. */
interface HostFileSystem {
  realPath(node: object): string;
  /** Turns an error of the host into one that Postgres sees. */
  tryFSOperation: <T>(operation: () => T) => T;
  readonly node_ops: {
    readdir: (node: object) => string[];
    setattr: (node: object, attributes: { readonly size?: number }) => void;
    rename: (node: object, newParent: object, newName: string) => void;
    unlink: (parent: object, name: string) => void;
  };
  readonly stream_ops: {
    write: (stream: { readonly node: object }, buffer: object, offset: number, length: number, at: number) => number;
  };
}

type PreRunHook = (module: { readonly NODEFS: HostFileSystem }) => void;

/** Returns an extension that reports each range of a file before Postgres overwrites or removes it. */
export function beforeFileChanges(report: (path: string, start: number, end: number) => void): Extension {
  const install: PreRunHook = ({ NODEFS: host }) => {
    const [{ setattr, rename, unlink }, { write }] = [host.node_ops, host.stream_ops];
    const before = (node: object, name: string, start = 0, end = Infinity): void =>
      host.tryFSOperation(() => report(join(host.realPath(node), name), start, end));
    host.node_ops.setattr = (node, attributes) => {
      if (attributes.size !== undefined) before(node, '', attributes.size);
      setattr(node, attributes);
    };
    host.node_ops.rename = (node, newParent, newName) => {
      before(node, '');
      before(newParent, newName);
      rename(node, newParent, newName);
    };
    host.node_ops.unlink = (parent, name) => {
      before(parent, name);
      unlink(parent, name);
    };
    host.stream_ops.write = (stream, buffer, offset, length, at) => {
      before(stream.node, '', at, at + length);
      return write(stream, buffer, offset, length, at);
    };
  };
  return beforeStart('file changes', install);
}

/**
 * A start from a checkpoint looks like a crash to Postgres, which then empties each table whose init fork it finds in a
 * directory listing (storage/file/reinit.c). The tables of a checkpoint are complete, so this extension hides those forks.
 */
export const KEEP_UNLOGGED_TABLES: Extension = beforeStart('unlogged tables', ({ NODEFS }) => {
  const operations = NODEFS.node_ops;
  const { readdir } = operations;
  operations.readdir = (node) => readdir(node).filter((name) => !/^\d+_init$/.test(name));
});

/** These errors describe the files, and not the state of the machine. */
const ERRORS_OF_FILES = ['ENOENT', 'EEXIST', 'ENOTEMPTY', 'ENOTDIR', 'EISDIR', 'EINVAL'];

/** Finds out why a start has failed, because PGlite throws the same error for every cause. */
export class StartWatch {
  /** The first fatal error that Postgres has printed. */
  fatalMessage: string | undefined;
  /** The first error of the operating system that can pass, such as a full disk. */
  hostError: unknown;

  readonly onStderr = (line: string): boolean => {
    this.fatalMessage ??= /\b(?:FATAL|PANIC): +(.*)/.exec(line)?.[1];
    return false;
  };

  readonly extension: Extension = beforeStart('start watch', ({ NODEFS: host }) => {
    const { tryFSOperation } = host;
    host.tryFSOperation = (operation) =>
      tryFSOperation(() => {
        try {
          return operation();
        } catch (error) {
          const code = errorCode(error);
          if (code !== undefined && !ERRORS_OF_FILES.includes(code)) this.hostError ??= error;
          throw error;
        }
      });
  });

  /** Whether Postgres has refused its files although it lacked nothing. */
  get blamesFiles(): boolean {
    const { fatalMessage, hostError } = this;
    return fatalMessage !== undefined && hostError === undefined && !/memory|No space/i.test(fatalMessage);
  }
}

function beforeStart(name: string, install: PreRunHook): Extension {
  return {
    name,
    setup: (_database, options: { readonly preRun?: readonly PreRunHook[] }) =>
      Promise.resolve({ emscriptenOpts: { ...options, preRun: [...(options.preRun ?? []), install] } }),
  };
}

/**
 * Writes all changes to the files, without syncing them. CHECKPOINT alone skips the pages of unlogged tables. This needs
 * the library of pg_buffercache, whose function is declared only for the moment, so that the schema stays as it is.
 */
export async function writeAllPages(pglite: PGlite): Promise<void> {
  const results = await pglite.exec(`
    BEGIN;
    CREATE FUNCTION public.evict_pages(OUT evicted integer, OUT flushed integer, OUT skipped integer)
      LANGUAGE C AS '$libdir/pg_buffercache', 'pg_buffercache_evict_all';
    SELECT skipped::text FROM public.evict_pages();
    ROLLBACK;
    CHECKPOINT;
    SELECT 'done'`);
  // PGlite swallows WebAssembly failures, so the last row shows that all statements have run.
  const [eviction, end] = results.flatMap(({ rows }) => rows);
  if (eviction?.['skipped'] !== '0' || !end) throw new Error('Postgres did not write all pages.');
}

/** Whether Postgres has recorded a clean shutdown. Otherwise its unlogged tables may be incomplete. */
export function isShutDown(dataDir: string): boolean {
  const path = join(dataDir, 'global', 'pg_control');
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) < CONTROL_FILE_STATE_AT + 4) return false;
  return readFileSync(path).readInt32LE(CONTROL_FILE_STATE_AT) === STATE_SHUT_DOWN;
}

/**
 * Emulates the signals that a Postgres process would receive. The methods of this class may be called while the backend
 * is running.
 */
export class EmbeddedBackend {
  constructor(
    private readonly pglite: PGlite,
    private readonly dataDir: string,
  ) {}

  /** Acts like the SIGINT handler: the statement fails at its next check for interrupts. */
  requestCancel(): void {
    this.write(this.addressOf('QueryCancelPending'), 1);
    this.write(this.addressOf('InterruptPending'), 1);
    // Set the latch (its first field is the `is_set` flag), which wakes up pg_sleep().
    this.write(this.read('MyLatch'), 1);
  }

  /** Clears a cancel request that arrived too late, so that it cannot cancel the next statement. */
  clearCancel(): void {
    this.write(this.addressOf('QueryCancelPending'), 0);
  }

  /** Whether the backend holds no lock on shared memory and is not changing a page. */
  get canShutDown(): boolean {
    return this.read('InterruptHoldoffCount') === 0 && this.read('CritSectionCount') === 0;
  }

  /**
   * Aborts the transaction and flushes all dirty pages. The process must exit afterwards.
   * @returns whether Postgres has recorded a clean shutdown
   */
  shutDown(): boolean {
    this.clearCancel();
    this.pglite.Module._pgl_setPGliteActive(0);
    this.pglite.Module._pgl_run_atexit_funcs();
    return isShutDown(this.dataDir);
  }

  /**
   * Lets `work` use the last three million transaction ids, which Postgres reserves for repairs in single-user mode
   * (GetNewTransactionId in access/transam/varsup.c). PGlite runs in that mode, but pretends to have a postmaster.
   * Only the PGlite of {@link OLD_POSTGRES_VERSION} allows this.
   */
  async withReservedIds(work: () => Promise<void>): Promise<void> {
    const address = this.addressOf('IsUnderPostmaster');
    const before = this.memory().getUint8(address);
    this.memory().setUint8(address, 0);
    try {
      await work();
    } finally {
      this.memory().setUint8(address, before);
    }
  }

  private addressOf(variable: PostgresVariable): number {
    const address: unknown = Reflect.get(this.pglite.Module, `_${variable}`);
    if (typeof address !== 'number') throw new Error(`This version of PGlite does not export ${variable}.`);
    return address;
  }

  private read(variable: PostgresVariable): number {
    return this.memory().getInt32(this.addressOf(variable), true);
  }

  private write(address: number, value: number): void {
    this.memory().setInt32(address, value, true);
  }

  /**
   * Returns a view of the backend's memory. The view cannot be cached, because the buffer is replaced whenever the
   * memory grows.
   */
  private memory(): DataView {
    return new DataView((Reflect.get(this.pglite.Module, 'HEAPU8') as Uint8Array).buffer);
  }
}
