import { encodeProducedChunk, type ProducedRecord } from '../log/produced-record';
import { NodeError } from '../errors/node-error';
import { type Committed, type GroupPort } from './node-port';
import { type Deadline } from '../platform/deadline';

/** Position of a producer's record in the log. */
export interface AppendedRecord {
  readonly offset: number;
  /** True if the record was already in the log before this call. */
  readonly replayed: boolean;
}

/**
 * Appends producer records in order, at consecutive offsets. Records that are already in the log keep their offsets. If
 * only some records are duplicates, all records are resubmitted one at a time. In that case other writes may come
 * between the records, and if one record is refused, the records before it stay in the log. Rejects with a NodeError.
 */
export async function appendOnce(
  port: Pick<GroupPort, 'submit'>,
  records: readonly ProducedRecord[],
  subject: string,
  deadline: Deadline,
): Promise<readonly AppendedRecord[]> {
  const submit = (batch: readonly ProducedRecord[]): Promise<Committed> => {
    const request = {
      type: 0,
      kind: 'records',
      chunk: encodeProducedChunk(batch),
      count: batch.length,
      subject,
    } as const;
    return port.submit(request, deadline);
  };
  try {
    return appendedRecordsOf(await submit(records), records.length);
  } catch (error) {
    if (!(error instanceof NodeError) || error.reason !== 'PARTLY_REPEATED' || records.length === 1) throw error;
  }
  const appended: AppendedRecord[] = [];
  for (const record of records) appended.push(...appendedRecordsOf(await submit([record]), 1));
  return appended;
}

function appendedRecordsOf({ baseOffset, replayed = false }: Committed, count: number): readonly AppendedRecord[] {
  const appended: AppendedRecord[] = [];
  for (let i = 0; i < count; i++) appended.push({ offset: baseOffset + i, replayed });
  return appended;
}
