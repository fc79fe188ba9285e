/**
 * Compares the current labels of transfers with the ledger state. Labels can change after a transfer's row was written.
 * log.ts checks the initial labels of each row, and also checks that each change has a row in `ledger.label_changes`.
 */
import { normaliseId } from '../../ledger/commands/identifiers';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type LedgerReader, type TransferView } from '../../ledger/reader';
import { type Queries, type TextRow } from '../database';
import { type Differences } from './differences';
import { type DecidedRecord } from './records';
import { comparedTable, type ExpectedRow } from './table';
import { labelsText } from './text';

const PAGE_SIZE = 2_000;

export const LABEL_CHANGE_TABLE = comparedTable('label_changes', 'change of labels', ['kind', 'key']);

export function labelChangeRows(records: readonly DecidedRecord[]): ExpectedRow[] {
  return records.flatMap(({ command, offset, outcome }): ExpectedRow[] => {
    if (outcome.result !== ResultCode.OK) return [];
    if (command?.kind === 'label_transfer') return [{ offset, values: ['transfer', String(command.offset)] }];
    const changesAccountLabels = command?.kind === 'update_account' && command.labels !== undefined;
    return changesAccountLabels ? [{ offset, values: ['account', String(outcome.creditHandle)] }] : [];
  });
}

/** Declares a cursor over the transfers whose labels were changed or may be inherited. */
const DECLARE_SQL = `
DECLARE compared_labels NO SCROLL CURSOR FOR
SELECT t.log_offset, t.id, t.labels::text, c.payer_partition, c.start_offset
  FROM (SELECT key AS log_offset FROM ledger.label_changes WHERE kind = 'transfer'
        UNION
        SELECT log_offset FROM ledger.transfers WHERE refers_to IS NOT NULL AND result = 'ok' AND kind <> 'crossing') o
  JOIN ledger.transfers t ON t.partition = $1::text::integer AND t.log_offset = o.log_offset
  LEFT JOIN ledger.crossings c ON c.id = t.id AND c.side = 'payee' AND c.ended_offset = t.log_offset`;

/** Compares the current labels of transfers with the state. It skips transfers whose ids the ledger has forgotten. */
export async function compareCurrentLabels(
  queries: Queries,
  group: number,
  reader: LedgerReader,
  differences: Differences,
): Promise<void> {
  await queries.query(DECLARE_SQL, [String(group)]);
  for (let isLastPage = false; !isLastPage;) {
    const { rows } = await queries.query(`FETCH FORWARD ${PAGE_SIZE} FROM compared_labels`);
    isLastPage = rows.length < PAGE_SIZE;
    for (const row of rows) {
      const transfer = transferOf(row, reader);
      if (transfer?.offset !== Number(row['log_offset'])) continue;
      const expected = labelsText(transfer.labels);
      if (row['labels'] === expected) continue;
      differences.add(
        `The transfer at offset ${transfer.offset} has labels ${row['labels']} in the rows; the state has ${expected}.`,
      );
    }
  }
  await queries.query('CLOSE compared_labels');
}

function transferOf(row: TextRow, reader: LedgerReader): TransferView | undefined {
  const text = row['id'] ?? '';
  if (row['start_offset'] !== null) {
    return reader.incomingTransfer(Number(row['payer_partition']), Number(row['start_offset']), text);
  }
  const id = normaliseId(text);
  return id && reader.transferById(id);
}
