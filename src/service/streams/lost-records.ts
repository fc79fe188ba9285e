import { ApiError } from '../errors';

/**
 * Explains that the position of a named consumer or a webhook is outside of the log. It must not continue until an operator
 * has moved it. Returns undefined for any other error.
 */
export function lostRecordsError(
  error: unknown,
  consumer: string,
  stream: string,
  partition: number,
): ApiError | undefined {
  if (!(error instanceof ApiError)) return undefined;
  const details = { ...error.details, partition: String(partition) };
  if (error.reason === 'OFFSET_BEYOND_END') {
    const advice = `To move it, run "${resetCommand(consumer, stream, partition)} --to latest".`;
    const message = `The position in partition ${partition} would skip new records. ${error.message} ${advice}`;
    return new ApiError('OFFSET_BEYOND_END', message, { details });
  }
  if (error.reason !== 'OFFSET_NOT_RETAINED') return undefined;
  const advice = skipLostRecordsAdvice(consumer, stream, partition);
  const message = `Retention deleted unprocessed records of partition ${partition}. ${error.message} ${advice}`;
  return new ApiError('OFFSET_NOT_RETAINED', message, { details });
}

export function skipLostRecordsAdvice(consumer: string, stream: string, partition: number): string {
  return `To skip them, run "${resetCommand(consumer, stream, partition)} --to earliest".`;
}

function resetCommand(consumer: string, stream: string, partition: number): string {
  const streamFlag = stream === '' ? '' : ` --stream ${stream}`;
  return `ledger stream reset-consumer ${consumer}${streamFlag} --partition ${partition}`;
}
