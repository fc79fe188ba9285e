import { type OutcomeRow } from '../ledger/commands/outcome-row';
import { type ResultInfo, SHAPE_ERRORS, type ShapeError } from '../ledger/commands/result-codes';
import { type AccountUse } from '../security/rights/write-rights';
import { faultOfResult } from './errors';

/** An invalid item of a batch, refused before it reaches the log. */
export class ItemFault {
  constructor(
    readonly info: ResultInfo,
    /** The item's field that is to blame. */
    readonly field: string,
    /** The accounts that were looked up to find the error. The caller is told it only if it may use them. */
    readonly lookedUp: readonly AccountUse[] = [],
  ) {}
}

/** The decision about a command that was submitted alone. Throws what it was refused for, if it has reached no log. */
export function decisionOf([outcome]: readonly (OutcomeRow | ItemFault)[]): OutcomeRow {
  if (outcome === undefined) throw new Error('A command was answered without an outcome.');
  // A ledger over several partitions refuses some commands before they are written.
  if (outcome instanceof ItemFault) throw faultOfResult(outcome.info, outcome.field);
  return outcome;
}

export function itemFault(error: ShapeError, field: string, lookedUp?: readonly AccountUse[]): ItemFault {
  return new ItemFault(SHAPE_ERRORS[error], field, lookedUp);
}
