/** The range and the default of `JoinConsumerRequest.processing_timeout_ms`. */
export const MIN_PROCESSING_TIMEOUT_MS = 1_000;
export const MAX_PROCESSING_TIMEOUT_MS = 86_400_000;
export const DEFAULT_PROCESSING_TIMEOUT_MS = 300_000;

export function isProcessingTimeout(ms: number): boolean {
  return Number.isInteger(ms) && ms >= MIN_PROCESSING_TIMEOUT_MS && ms <= MAX_PROCESSING_TIMEOUT_MS;
}
