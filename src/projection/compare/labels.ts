/**
 * Compares the current labels of transfers with the ledger state. Labels can change after a transfer's row was written.
 * log.ts checks the initial labels of each row, and also checks that each change has a row in `ledger.label_changes`.
 */
import { normaliseId } from '../../ledger/commands/identifiers';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type LedgerReader, type TransferView } from '../../ledger/reader';
import { type Queries } from '../database';
import { pagesOf } from './cursor';
import { type Differences } from './differences';
import { type DecidedRecord } from './records';
import { comparedTable, type ExpectedRow } from './table';
import { labelsText } from './text';

export const LABEL_CHANGE_TABLE = comparedTable('label_changes', 'change of labels', ['kind', 'key']);

export function labelChangeRows(records: readonly DecidedRecord[]): ExpectedRow[] {
  return records.flatMap(({ command, offset, outcome }): ExpectedRow[] => {
    if (outcome.result !== ResultCode.OK) return [];
    if (command?.kind === 'label_transfer') return [{ offset, values: ['transfer', String(command.offset)] }];
    const changesAccountLabels = command?.kind === 'update_account' && command.labels !== undefined;
    return changesAccountLabels ? [{ offset, values: ['account', String(outcome.creditHandle)] }] : [];
  });
}

/** The transfers whose labels were changed or may be inherited. OFFSET 0 forces lookups by key. */
const LABELS_SQL = `
SELECT t.log_offset, t.id, t.labels::text, c.payer_partition, c.start_offset
  FROM (SELECT key AS log_offset FROM ledger.label_changes WHERE kind = 'transfer'
        UNION
        SELECT log_offset FROM ledger.transfers WHERE refers_to IS NOT NULL AND result = 'ok' AND kind <> 'crossing') o
 CROSS JOIN LATERAL (SELECT * FROM ledger.transfers WHERE partition = $1::text::integer AND log_offset = o.log_offset OFFSET 0) t
  LEFT JOIN LATERAL (SELECT * FROM ledger.crossings WHERE id = t.id OFFSET 0) c ON c.side = 'payee' AND c.ended_offset = t.log_offset`;

/** Compares the current labels of transfers with the state. It skips transfers whose ids the ledger has forgotten. */
export async function compareCurrentLabels(
  queries: Queries,
  group: number,
  reader: LedgerReader,
  differences: Differences,
): Promise<void> {
  for await (const rows of pagesOf(queries, 'compared_labels', LABELS_SQL, [String(group)])) {
    for (const [offset, id, labels, payerPartition, startOffset] of rows) {
      const transfer =
        startOffset === null
          ? ownTransfer(id ?? '', reader)
          : reader.incomingTransfer(Number(payerPartition), Number(startOffset), id ?? '');
      if (transfer?.offset !== Number(offset)) continue;
      const expected = labelsText(transfer.labels);
      if (labels === expected) continue;
      differences.add(`The transfer at offset ${offset} has labels ${labels} in the rows; the state has ${expected}.`);
    }
  }
}

function ownTransfer(text: string, reader: LedgerReader): TransferView | undefined {
  const id = normaliseId(text);
  return id && reader.transferById(id);
}
