import { isProcessingTimeout } from '../../proto/processing-timeout';
import { durationMs } from './arguments';
import { UsageError } from './terminal';

/** Parses the value of `--processing-timeout` to milliseconds. Throws a UsageError. */
export function parseProcessingTimeout(value: string): number {
  const ms = durationMs('--processing-timeout', value);
  if (isProcessingTimeout(ms)) return ms;
  throw new UsageError(`--processing-timeout: "${value}" is out of range: give a duration from 1s to 1d`);
}
