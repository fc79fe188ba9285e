import { type LedgerReader } from '../../src/ledger/reader';
import { compareDatedTotals } from '../../src/projection/compare/dated-totals';
import { Differences } from '../../src/projection/compare/differences';
import { compareNameGroups } from '../../src/projection/compare/name-groups';
import { compareState, type Comparison, expectedTransferRowCount, summaryOf } from '../../src/projection/compare/rows';
import { compareRunningTotals } from '../../src/projection/compare/running-totals';
import { COMPARISON_SETUP_SQL } from '../../src/projection/compare/text';
import { type Database } from '../../src/projection/database';

/** Compares the projection with the ledger state only, without reading the log. */
export async function compareRows(database: Database, reader: LedgerReader): Promise<Comparison> {
  const [differences, { accounts }] = [new Differences(), reader.counts()];
  await database.transaction(async (queries) => {
    await queries.script(COMPARISON_SETUP_SQL);
    await compareState(queries, 0, reader, differences, () => undefined);
    await compareRunningTotals(queries, reader, differences, { onRows: () => undefined });
    await compareDatedTotals(queries, reader, differences);
    await compareNameGroups(queries, 0, differences);
  });
  return { accounts, transfers: expectedTransferRowCount(reader), ...summaryOf(differences) };
}
