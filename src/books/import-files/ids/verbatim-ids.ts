/** Finds a row's ids that parsing has changed, compared with their text in the file. */
import { unescapeCellStart, unescapeFormula } from '../../../text/spreadsheet-text';
import { type VerbatimIds } from '../import-row';

/** The columns that hold ids, with their fields. */
export const ID_COLUMNS: ReadonlyMap<string, keyof VerbatimIds> = new Map([
  ['id', 'id'],
  ['request_id', 'id'],
  ['pending_id', 'pendingId'],
  ['reverses', 'reverses'],
  ['transaction', 'transaction'],
]);

/** @param isTable whether the entries are cells of a table, from which version 0.6 removed quotes within an id too */
export function extractVerbatimIds(
  entries: Iterable<readonly [string, unknown]>,
  isTable = false,
): VerbatimIds | undefined {
  let verbatimIds: VerbatimIds | undefined;
  for (const [name, text] of entries) {
    const field = ID_COLUMNS.get(name);
    if (field === undefined || typeof text !== 'string') continue;
    if (unescapeCellStart(text).trim() !== text) verbatimIds = { ...verbatimIds, [field]: text };
    else if (isTable && unescapeFormula(text) !== text)
      verbatimIds = { ...verbatimIds, [field]: unescapeFormula(text) };
  }
  return verbatimIds;
}
