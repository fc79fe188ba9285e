import { type OutcomeRow } from '../../ledger/records/outcome-row';
import {
  type ResultInfo,
  resultInfo,
  VALIDATION_ERRORS,
  type ValidationErrorName,
} from '../../ledger/commands/result-codes';
import { type ResultingBalance } from '../../ledger/resulting-balances';
import { type AccountUse } from '../../security/permissions/write-authorization';
import { errorForResult } from '../errors';
import { formatId } from '../../ledger/commands/identifiers';

/** An invalid item of a batch, refused before it reaches the log. */
export class ItemError {
  constructor(
    readonly info: ResultInfo,
    /** The field of the item that is invalid. */
    readonly field: string,
    /**
     * The accounts that were looked up to detect the error. The caller sees the error only if the caller may use these
     * accounts.
     */
    readonly lookedUp: readonly AccountUse[] = [],
  ) {}
}

/** Returns the outcome of a command that was submitted alone. Throws if it was refused before reaching the log. */
export function singleOutcome([outcome]: readonly (OutcomeRow | ItemError)[]): OutcomeRow {
  if (outcome === undefined) throw new Error('A command has no outcome.');
  // A ledger with several partitions refuses some commands before they are written.
  if (outcome instanceof ItemError) throw errorForResult(outcome.info, outcome.field);
  return outcome;
}

export function itemError(error: ValidationErrorName, field: string, lookedUp?: readonly AccountUse[]): ItemError {
  return new ItemError(VALIDATION_ERRORS[error], field, lookedUp);
}

/** Like `itemError`, with a message that begins with the field, because the result of an item has no other place for it. */
export function namedItemError(
  error: ValidationErrorName,
  field: string,
  message = VALIDATION_ERRORS[error].message,
): ItemError {
  return new ItemError({ ...VALIDATION_ERRORS[error], message: `${field}: ${message}` }, field);
}

export type ExplainedOutcome = OutcomeRow & {
  /** A more specific message than the default one for the result code. */
  readonly message?: string;
  /** See `withReturnedBalances`. */
  readonly balances?: readonly ResultingBalance[];
};

export function infoOf(outcome: ExplainedOutcome | ItemError): ResultInfo {
  if (outcome instanceof ItemError) return outcome.info;
  const info = resultInfo(outcome.result);
  return outcome.message === undefined ? info : { ...info, message: outcome.message };
}

/** Returns the value if it is valid, and throws if it is an ItemError. */
export function unwrapOrThrow<T>(value: T | ItemError): T {
  if (value instanceof ItemError) throw errorForResult(value.info, value.field);
  return value;
}

/** Returns the id of a retried transfer, if its first attempt has derived another one. */
export function storedIdOf(outcome: OutcomeRow | ItemError): string | undefined {
  return outcome instanceof ItemError || !outcome.storedId ? undefined : formatId(outcome.storedId);
}
