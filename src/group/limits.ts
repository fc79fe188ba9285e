/** Limits of the gRPC and HTTP APIs. An error about one of them names it. */
export interface Limits {
  /** Bytes of one produced record. */
  readonly recordBytes: number;
  /** Items of one call. */
  readonly batchItems: number;
  /** Bytes of one encoded batch. */
  readonly batchBytes: number;
  /** Bytes of one gRPC request. */
  readonly messageBytes: number;
  /** Bytes of the body of one HTTP request. */
  readonly bodyBytes: number;
  /** Items of one page of a list. */
  readonly pageItems: number;
  /** Default deadline of a call in milliseconds. */
  readonly deadlineMs: number;
  /** Batches of one SubmitBatches stream that are in progress at the same time. */
  readonly batchesInFlight: number;
  /** A stream of dry runs ends if its caller sends no request, or reads no answer, for this many milliseconds. */
  readonly dryRunIdleMs: number;
  /** Maximum duration of a stream of dry runs in milliseconds, since other callers have to wait for it. */
  readonly dryRunLifeMs: number;
}

export const DEFAULT_LIMITS: Limits = {
  recordBytes: 1024 * 1024,
  batchItems: 8190,
  batchBytes: 1024 * 1024,
  messageBytes: 4 * 1024 * 1024,
  bodyBytes: 1024 * 1024,
  pageItems: 1000,
  deadlineMs: 5000,
  batchesInFlight: 8,
  dryRunIdleMs: 60_000,
  dryRunLifeMs: 600_000,
};

/** Default number of items of a page. */
export const DEFAULT_PAGE_ITEMS = 100;
