/** The history stores the true result of a refusal. A caller sees it as a write would report it; see foreign-results.ts. */
import { normaliseId } from '../../ledger/commands/identifiers';
import { ResultCode, resultCodeByName, resultName } from '../../ledger/commands/result-codes';
import { type LedgerReader } from '../../ledger/reader';
import { type PastTransfer } from '../../partitions/history';
import { type Access } from '../../security/access';
import { canSeeAllTransfers, concealmentOf, isCallersTransfer } from '../ledger/foreign-results';

const RESULT_NAMES = Object.values(ResultCode).flatMap((code) => (typeof code === 'string' ? [] : resultName(code)));

/** Returns the name under which a result is shown if it concerns a foreign transfer. */
export function concealedName(result: string): string {
  const concealment = concealmentOf(resultCodeByName(result));
  return concealment ? resultName(concealment.replacement) : result;
}

/** Adds the results that can look the same as one in the filter, so that no page ends according to a true result. */
export function withIndistinguishableResults(results: readonly string[]): readonly string[] {
  const concealed = new Set(results.map(concealedName));
  return RESULT_NAMES.filter((name) => concealed.has(concealedName(name)));
}

/** Call this inside `Ledger.lookUp`. */
export function withConcealedResult(reader: LedgerReader, access: Access, past: PastTransfer): PastTransfer {
  const concealment = concealmentOf(resultCodeByName(past.result));
  if (!concealment || canSeeAllTransfers(access)) return past;
  const id = normaliseId(concealment.isOfReference ? (past.refersTo ?? '') : past.id);
  if (id && isCallersTransfer(reader, access, id) === true) return past;
  return { ...past, result: resultName(concealment.replacement) };
}
