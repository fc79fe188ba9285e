/** How much of a node one caller, and all callers together, may use. docs/limits.md describes each limit. */
import { getHeapStatistics } from 'node:v8';

const MIB = 1024 * 1024;

/** Infinity switches a limit off. */
export interface Quota {
  /** Open gRPC and HTTP connections. */
  readonly connections: number;
  /** Calls in flight that have one request and one response. */
  readonly calls: number;
  /** Open gRPC streams and streams of server-sent events. */
  readonly streams: number;
  /** Memory for requests that are not answered yet, and for responses that are not sent yet. */
  readonly bufferBytes: number;
  /** Calls, and messages sent on streams, per second. One second's worth may arrive at once. */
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

/** Operators may exceed each limit of the node by this share. */
export const OPERATOR_RESERVE = 1 / 8;

/** A smaller buffer could fill up with one largest request and its response. */
export const MIN_BUFFER_BYTES = 32 * MIB;
const MAX_DEFAULT_BUFFER_BYTES = 1024 * MIB;

/** The defaults of a caller are high because many programs without credentials may share one address. */
export const DEFAULT_COUNTS = {
  caller: { connections: 4096, calls: 10_000, streams: 2000, requestRate: 200_000 },
  node: { connections: 8192, calls: 20_000, streams: 5000, requestRate: 400_000 },
} as const;

/** Fills in the defaults. Those of the buffers follow the heap, since decoded requests live there. */
export function quotasOf(overrides: QuotaOverrides = {}, heapBytes = getHeapStatistics().heap_size_limit): Quotas {
  const nodeBytes = overrides.node?.bufferBytes ?? Math.min(MAX_DEFAULT_BUFFER_BYTES, Math.floor(heapBytes / 2));
  const callerBytes = Math.max(MIN_BUFFER_BYTES, Math.floor(nodeBytes / 4));
  return {
    caller: { ...DEFAULT_COUNTS.caller, bufferBytes: callerBytes, ...overrides.caller },
    node: { ...DEFAULT_COUNTS.node, bufferBytes: Math.max(MIN_BUFFER_BYTES, nodeBytes), ...overrides.node },
  };
}
