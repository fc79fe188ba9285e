/** Converts an error thrown by a command into a one-line message and an exit status. */
import { AssertionError } from 'node:assert';
import { debuglog, inspect } from 'node:util';
import { ClientReason, LedgerError } from '../client/errors';
import { InvariantViolation } from '../ledger/invariant';
import { OptionError } from '../node/config/units';
import { codeText, errorText } from '../platform/error-text';
import { REDACTED, redactSecrets } from '../platform/redact';
import { StartupError } from '../platform/startup-error';
import { CommandRefusedError, UsageError } from './ledger/terminal';

export const ExitCode = { DONE: 0, REFUSED: 1, USAGE: 2, NO_CLUSTER: 3 } as const;

interface Failure {
  readonly line: string;
  readonly exitCode: number;
}

/**
 * Error reasons with which a node rejects a read, for example because its projection is lagging or disabled. These
 * errors have the same gRPC codes as an unreachable cluster, although a node did respond.
 */
const REJECTED_READ_REASONS: ReadonlySet<string> = new Set([
  'NO_PROJECTION',
  'PROJECTION_BEHIND',
  'PROJECTION_FAILED',
  'PROJECTION_PAUSED',
  'PROJECTION_UNAVAILABLE',
  'SQL_TIMEOUT',
  'STALE_READ',
]);

/** Debug log, enabled with NODE_DEBUG=ledger. */
const debug = debuglog('ledger');

export function failureOf(error: unknown): Failure {
  if (debug.enabled) debug(redactSecrets(inspect(error)));
  const { line, exitCode } = describe(error);
  return { line: redactSecrets(line), exitCode };
}

/**
 * Redacts an error message of the argument parser. These messages quote the user's input, and the value of a misspelled
 * option may be a secret.
 */
export function redactUsage(message: string): string {
  const unknownOptionPattern = /(unknown option '[^'=]*=)(?!(?:true|false|yes|no|on|off)').*'/;
  return redactSecrets(message.replace(unknownOptionPattern, `$1${REDACTED}'`));
}

function describe(error: unknown): Failure {
  if (error instanceof UsageError || error instanceof OptionError)
    return { line: error.message, exitCode: ExitCode.USAGE };
  if (error instanceof StartupError) return { line: error.message, exitCode: error.exitCode };
  if (error instanceof CommandRefusedError)
    return { line: `${error.reason}: ${error.message}`, exitCode: ExitCode.REFUSED };
  if (error instanceof LedgerError) return failureOfCall(error);
  return { line: isBug(error) ? bugMessage(error) : errorText(error), exitCode: ExitCode.REFUSED };
}

function failureOfCall(error: LedgerError): Failure {
  const { code, id, message, outcomeUnknown, reason } = error;
  if (reason === ClientReason.INVALID_ARGUMENT) return { line: message, exitCode: ExitCode.USAGE };
  const retryHint = outcomeUnknown && id !== undefined ? ` ${retryAdvice(id)}` : '';
  const isUnreachable = (code === 'UNAVAILABLE' || code === 'DEADLINE_EXCEEDED') && !REJECTED_READ_REASONS.has(reason);
  return {
    line: `${reason.toLowerCase()}: ${message}${retryHint}`,
    exitCode: isUnreachable || outcomeUnknown ? ExitCode.NO_CLUSTER : ExitCode.REFUSED,
  };
}

/** Returns advice on how to retry a write without applying it twice. */
export function retryAdvice(id: string): string {
  return `To repeat it safely, run the same command with --id ${id}`;
}

/**
 * Returns true for errors that no user input should be able to cause. All other errors have a message meant for users.
 */
function isBug(error: unknown): boolean {
  if (error instanceof InvariantViolation || error instanceof AssertionError) return true;
  if (!Error.isError(error)) return true;
  return (
    codeText(error) === undefined && ['TypeError', 'RangeError', 'ReferenceError', 'SyntaxError'].includes(error.name)
  );
}

function bugMessage(error: unknown): string {
  return `internal error: ${errorText(error)}. This is a bug. Please report it, and include the output of a run with NODE_DEBUG=ledger`;
}
