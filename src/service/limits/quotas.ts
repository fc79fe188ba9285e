/** How much of a node one caller, and all callers together, may use. docs/limits.md describes each limit. */
import { getHeapStatistics } from 'node:v8';

const MIB = 1024 * 1024;

/** A set of limits. Infinity disables a limit. */
export interface Quota {
  /** Open gRPC and HTTP connections. */
  readonly connections: number;
  /** Unary calls in flight. */
  readonly calls: number;
  /** Open gRPC streams and streams of server-sent events. */
  readonly streams: number;
  /** Memory for requests that are not answered yet, and for responses that are not sent yet. */
  readonly bufferBytes: number;
  /** Calls and stream messages per second. Up to one second's allowance may be used in a single burst. */
  readonly requestRate: number;
}

export interface Quotas {
  readonly caller: Quota;
  readonly node: Quota;
}

export interface QuotaOverrides {
  readonly caller?: Partial<Quota>;
  readonly node?: Partial<Quota>;
}

/** Operators may exceed each node-wide limit by this fraction. */
export const OPERATOR_RESERVE = 1 / 8;

/** Minimum buffer size. A smaller buffer could be filled by a single request of maximum size and its response. */
export const MIN_BUFFER_BYTES = 32 * MIB;
const MAX_DEFAULT_BUFFER_BYTES = 1024 * MIB;

/**
 * The default limits. The limits per caller are high, because many programs without credentials may share one address.
 */
export const DEFAULT_QUOTAS = {
  caller: { connections: 4096, calls: 10_000, streams: 2000, requestRate: 200_000 },
  node: { connections: 8192, calls: 20_000, streams: 5000, requestRate: 400_000 },
} as const;

/** Fills in the defaults. The buffer defaults scale with the heap limit, because decoded requests are on the heap. */
export function quotasOf(overrides: QuotaOverrides = {}, heapBytes = getHeapStatistics().heap_size_limit): Quotas {
  const nodeBytes = overrides.node?.bufferBytes ?? Math.min(MAX_DEFAULT_BUFFER_BYTES, Math.floor(heapBytes / 2));
  const callerBytes = Math.max(MIN_BUFFER_BYTES, Math.floor(nodeBytes / 4));
  return {
    caller: { ...DEFAULT_QUOTAS.caller, bufferBytes: callerBytes, ...overrides.caller },
    node: { ...DEFAULT_QUOTAS.node, bufferBytes: Math.max(MIN_BUFFER_BYTES, nodeBytes), ...overrides.node },
  };
}
