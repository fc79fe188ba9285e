/** Finds a row's ids that parsing has changed, compared with their text in the file. */
import { unescapeFormula } from '../../../text/spreadsheet-text';
import { type VerbatimIds } from '../import-row';

/** The columns that hold ids, with their fields. */
export const ID_COLUMNS: ReadonlyMap<string, keyof VerbatimIds> = new Map([
  ['id', 'id'],
  ['request_id', 'id'],
  ['pending_id', 'pendingId'],
  ['reverses', 'reverses'],
  ['transaction', 'transaction'],
]);

export function extractVerbatimIds(entries: Iterable<readonly [string, unknown]>): VerbatimIds | undefined {
  let verbatimIds: VerbatimIds | undefined;
  for (const [name, text] of entries) {
    const field = ID_COLUMNS.get(name);
    if (field === undefined || typeof text !== 'string' || unescapeFormula(text).trim() === text) continue;
    verbatimIds = { ...verbatimIds, [field]: text };
  }
  return verbatimIds;
}
