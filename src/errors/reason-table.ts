/** Names of the canonical gRPC codes that the server returns deliberately. */
export type ErrorCode =
  | 'INVALID_ARGUMENT'
  | 'NOT_FOUND'
  | 'ALREADY_EXISTS'
  | 'PERMISSION_DENIED'
  | 'UNAUTHENTICATED'
  | 'RESOURCE_EXHAUSTED'
  | 'FAILED_PRECONDITION'
  | 'OUT_OF_RANGE'
  | 'UNIMPLEMENTED'
  | 'INTERNAL'
  | 'UNAVAILABLE'
  | 'DEADLINE_EXCEEDED';

/**
 * The error reasons of one area, keyed by their names in upper snake case. Only the client reports CANCELLED. The code
 * is undefined for errors that are never returned by a gRPC call.
 */
export type Reasons = Readonly<
  Record<string, readonly [grpc: ErrorCode | 'CANCELLED' | undefined, meaning: string, advice: string]>
>;

export const RETRY_ADVICE = 'Retry shortly. The client retries automatically until its deadline.';
export const OTHER_NODE_ADVICE = 'Use another node. The client does this automatically.';
export const FIX_REQUEST_ADVICE = 'Correct the request.';
