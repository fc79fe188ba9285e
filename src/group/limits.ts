import { MAX_BATCH_ITEMS } from '../platform/batch-limit';

/** Limits of the gRPC and HTTP APIs. When a request exceeds a limit, the error says which limit it exceeded. */
export interface Limits {
  /** Maximum size of one produced record in bytes. */
  readonly recordBytes: number;
  /** Maximum number of items in one call. */
  readonly batchItems: number;
  /** Maximum size of one encoded batch in bytes. */
  readonly batchBytes: number;
  /** Maximum size of one gRPC request in bytes. */
  readonly messageBytes: number;
  /** Maximum size of an HTTP request body in bytes. */
  readonly bodyBytes: number;
  /** Maximum number of items in one page of a list. */
  readonly pageItems: number;
  /** Default deadline of a call in milliseconds. */
  readonly timeoutMs: number;
  /** Maximum number of batches in flight on one SubmitBatches stream. */
  readonly batchesInFlight: number;
  /**
   * Idle timeout of a dry-run stream in milliseconds. The stream ends if its caller sends no request, or reads no
   * response, for this long.
   */
  readonly dryRunIdleMs: number;
  /**
   * Maximum duration of a dry-run stream in milliseconds. The duration is limited because other callers have to wait
   * until the stream ends.
   */
  readonly dryRunLifeMs: number;
}

export const DEFAULT_LIMITS: Limits = {
  recordBytes: 1024 * 1024,
  batchItems: MAX_BATCH_ITEMS,
  batchBytes: 1024 * 1024,
  messageBytes: 4 * 1024 * 1024,
  bodyBytes: 1024 * 1024,
  pageItems: 1000,
  timeoutMs: 5000,
  batchesInFlight: 8,
  dryRunIdleMs: 60_000,
  dryRunLifeMs: 600_000,
};

/** Default page size. */
export const DEFAULT_PAGE_ITEMS = 100;

/** Maximum number of voters. More voters would make writes slower without tolerating many more failures. */
export const MAX_VOTERS = 5;
