import { ApiError } from '../errors';

/**
 * Explains an OFFSET_NOT_RETAINED error of a named consumer or a webhook, which must not continue until an operator has
 * accepted the loss. Returns undefined for any other error.
 */
export function lostRecordsError(
  error: unknown,
  consumer: string,
  stream: string,
  partition: number,
): ApiError | undefined {
  if (!(error instanceof ApiError) || error.reason !== 'OFFSET_NOT_RETAINED') return undefined;
  const advice = skipLostRecordsAdvice(consumer, stream, partition);
  const message = `Retention deleted unprocessed records of partition ${partition}. ${error.message} ${advice}`;
  return new ApiError('OFFSET_NOT_RETAINED', message, { details: { ...error.details, partition: String(partition) } });
}

export function skipLostRecordsAdvice(consumer: string, stream: string, partition: number): string {
  const streamFlag = stream === '' ? '' : ` --stream ${stream}`;
  return `To skip them, run "ledger stream reset-consumer ${consumer}${streamFlag} --partition ${partition} --to earliest".`;
}
