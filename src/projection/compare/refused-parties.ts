/** Computes the expected rows of `ledger.refused_parties`. The rows of one record are compared as one list of names. */
import { burnsId, ResultCode } from '../../ledger/commands/result-codes';
import { namedPayersOf, payeesOf } from '../../ledger/splits/split';
import { type Queries } from '../database';
import { type Differences } from './differences';
import { type DecidedRecord, isMalformed } from './records';
import { type ComparedTable, type ExpectedRow } from './table';

export interface OffsetRange {
  readonly first: number;
  readonly next: number;
}

/** Older releases do not write the table, so only the range for which it claims to be complete is read or compared. */
export const REFUSED_PARTY_TABLE: ComparedTable = {
  rowNoun: 'list of refused parties',
  name: 'compared_refused_parties',
  columns: ['accounts'],
  select: `SELECT log_offset, accounts
             FROM (SELECT log_offset, string_agg(account, ', ' ORDER BY account) AS accounts FROM ledger.refused_parties
                    WHERE log_offset >= (SELECT min(first_offset) FROM ledger.refused_parties_range)
                      AND log_offset < (SELECT max(next_offset) FROM ledger.refused_parties_range)
                    GROUP BY log_offset) p`,
  offset: 'log_offset',
};

export async function readRefusedRange(queries: Queries, differences: Differences): Promise<OffsetRange> {
  const { rows } = await queries.table(
    'SELECT count(*), min(first_offset), max(next_offset) FROM ledger.refused_parties_range',
  );
  const [count, first, next] = rows[0]!.map(Number);
  if (count !== 1) differences.add(`The table refused_parties_range has ${count} rows instead of one.`);
  return { first: first!, next: next! };
}

export function refusedPartyRows(records: readonly DecidedRecord[], { first, next }: OffsetRange): ExpectedRow[] {
  return records.flatMap((record) => {
    const { command, offset, outcome } = record;
    if (command?.kind !== 'split' || !command.request || offset < first || offset >= next) return [];
    if (outcome.result === ResultCode.OK || !burnsId(outcome.result) || isMalformed(record)) return [];
    const { order } = command.request;
    const names = [...new Set([...namedPayersOf(order), ...payeesOf(order)])];
    // The column has the collation "C", which orders the bytes.
    names.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    return names.length === 0 ? [] : { offset, values: [names.join(', ')] };
  });
}
