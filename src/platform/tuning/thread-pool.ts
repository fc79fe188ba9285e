/** The size of libuv's thread pool, which serves file operations and the lookups of host names. */
const SIZE_VARIABLE = 'UV_THREADPOOL_SIZE';
const LIBUV_DEFAULT_SIZE = 4;
/** Lookups get half of the pool. By default, two names whose server does not answer would hold up all others. */
const ENLARGED_SIZE = 32;

export function threadPoolSize(): number {
  return Number.parseInt(process.env[SIZE_VARIABLE] ?? '', 10) || LIBUV_DEFAULT_SIZE;
}

/**
 * Enlarges the pool, unless the operator has chosen a size. Call this before any asynchronous I/O, because libuv reads
 * the size once, when the pool is first used.
 */
export function enlargeThreadPool(): void {
  process.env[SIZE_VARIABLE] ??= String(ENLARGED_SIZE);
}
