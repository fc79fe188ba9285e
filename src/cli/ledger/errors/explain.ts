import {
  ResultCode,
  resultInfo,
  resultInfoByName,
  type ResultInfo,
  VALIDATION_ERRORS,
} from '../../../ledger/commands/result-codes';
import { reasonByName, reasonNames } from '../../../errors/catalogue';
import { type Ending, endingOfReason, endingOfResult } from '../../../errors/endings';

export interface Explanation {
  /** Name in lower snake case. The `reason` of a gRPC error is the same name in upper case. */
  readonly name: string;
  /** Canonical gRPC code. Undefined for errors that are never returned by a gRPC call. */
  readonly grpc: string | undefined;
  /** HTTP status of a ledger result. Undefined for error reasons, whose status follows from their gRPC code. */
  readonly http: number | undefined;
  /**
   * Whether the refusal uses up the id, so that every retry gets the same refusal. Undefined if this is not a ledger
   * result.
   */
  readonly burnsId: boolean | undefined;
  /** What this answer says about the attempt at a write that got it. */
  readonly ending: Ending;
  readonly meaning: string;
  readonly advice: string;
}

/**
 * Returns the explanation of a name, or undefined if it is unknown.
 * @param name a result name or an error reason, in upper or lower case
 */
export function explain(name: string): Explanation | undefined {
  const lowerCaseName = name.toLowerCase();
  const result = resultInfoByName(lowerCaseName);
  if (result) return explainResult(result);
  const reason = reasonByName(name.toUpperCase());
  if (!reason) return undefined;
  // Only clients report CANCELLED, and they report OUTCOME_UNKNOWN instead if the write was sent.
  const ending = reason.grpc === 'CANCELLED' ? 'not done' : endingOfReason(name.toUpperCase(), reason.grpc);
  return { name: lowerCaseName, http: undefined, burnsId: undefined, ending, ...reason };
}

/** Returns every name that `explain` knows, starting with the ledger results. */
export function explainedNames(): string[] {
  const codes = Object.values(ResultCode).filter((code) => typeof code === 'number');
  const results = codes.map((code) => resultInfo(code).name);
  const reasons = reasonNames().map((name) => name.toLowerCase());
  return [...new Set([...results, ...Object.keys(VALIDATION_ERRORS), ...reasons])];
}

function explainResult(info: ResultInfo): Explanation {
  const { name, grpc, http, burns, message } = info;
  const meaning = name === 'ok' ? 'The request was applied and is durable on a majority of the nodes.' : message;
  return { name, grpc, http, burnsId: burns, ending: endingOfResult(name), meaning, advice: adviceFor(info) };
}

function adviceFor({ name, grpc, burns }: ResultInfo): string {
  if (name === 'ok')
    return 'No action is needed. If `replayed` is set, an earlier request with this id had already been applied.';
  if (endingOfResult(name) === 'unknown') return 'Send it again with the same id: it is not done twice.';
  if (burns) return 'This id is spent: every retry with it gets the same refusal. Correct the cause and use a new id.';
  if (name === 'id_expired') return 'Look up the transfer. If it was never applied, send it with a new id.';
  if (grpc === 'ALREADY_EXISTS')
    return 'Look it up first. If this was a retry, the first attempt may have paid, and a new id would pay again.';
  if (grpc === 'INVALID_ARGUMENT') return 'Correct the request. The id is still free, and nothing was logged.';
  return 'Correct the cause. The id is still free: a retry of the same request is evaluated again and may succeed.';
}
