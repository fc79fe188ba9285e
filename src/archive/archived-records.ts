import { type Command, decodeCommand } from '../ledger/codecs/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/records/outcome-row';
import { decidedRecord } from '../ledger/splits/leg-records';
import { BatchKind, payloadOf } from '../log/batch';
import { chunksIfValid, RecordType } from '../log/chunk';
import { boundaryAfter } from '../log/continuity';
import { type ArchivedLog } from './archived-log';
import { type ArchivedEntry, withOutcomes } from './log-object';

export interface ArchivedRecord {
  readonly offset: number;
  readonly command: Command;
  readonly outcome: OutcomeRow;
}

/** Yields the entries after the index `after`, up to `lastIndex`. Rejects with ArchiveError. */
export async function* entriesAfter(
  log: ArchivedLog,
  after: number,
  lastIndex: number,
): AsyncGenerator<ArchivedEntry, void, undefined> {
  if (after >= lastIndex) return;
  const name = await log.objectWith(after + 1, lastIndex);
  const first = (await log.load(name)).entries[after + 1 - name.firstIndex] as ArchivedEntry;
  yield first;
  yield* log.entries(boundaryAfter(first.header), lastIndex);
}

/** Returns the commands of an entry that have offsets. Packed transfers, which never cross partitions, are left out. */
export async function commandsOf(entry: ArchivedEntry): Promise<ArchivedRecord[]> {
  const { kind, baseOffset } = entry.header;
  if (kind !== BatchKind.Records) return [];
  const { outcomes } = await withOutcomes(entry);
  const records: ArchivedRecord[] = [];
  let first = 0;
  for (const chunk of chunksIfValid(payloadOf(entry.batch))) {
    for (let i = 0; i < chunk.count && chunk.type === RecordType.Ledger && chunk.width === 0; i++) {
      const at = (first + i) * OUTCOME_ROW_BYTES;
      const command = decodeCommand(decidedRecord(chunk, i, outcomes, at));
      if (command) records.push({ offset: baseOffset + first + i, command, outcome: decodeOutcomeRow(outcomes, at) });
    }
    first += chunk.count;
  }
  return records;
}
