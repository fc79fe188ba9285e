/** The interfaces through which the projection gets its batches and reports its progress. */
import { type FetchResult, type FetchSource } from '../log/fetched-batches';
import { type RetirementStatus } from './retirement/retirer';

/** The logs of all ledger partitions. */
export interface PartitionLogs {
  /**
   * Like {@link FetchSource.fetch}, for the log of one partition.
   * @param isCheck whether `fromIndex` says nothing about where the rows end
   */
  fetch(fromIndex: number, maxBytes: number, partition: number, isCheck?: boolean): Promise<FetchResult>;
}

export function sourceOf(logs: PartitionLogs, partition: number): FetchSource {
  return { fetch: (fromIndex, maxBytes) => logs.fetch(fromIndex, maxBytes, partition) };
}

export interface ProjectionStatus {
  /** `paused` means that nothing is being written, for the reason in `why`. The projector retries automatically. */
  readonly state: 'starting' | 'running' | 'paused';
  /** An explanation of the state for the operator; empty while the projection is running. */
  readonly why: string;
  /** Index of the last projected batch, or 0 if there is none. */
  readonly checkpointIndex: number;
  /** Offset of the last projected record, or -1 if there is none. */
  readonly checkpointOffset: number;
  /** Records written per second, measured over roughly the last second. */
  readonly rowsPerSecond: number;
  /** The name of the node that writes the rows. It is valid only on standby. */
  readonly writer?: string;
  /** Changes whenever the rows are rebuilt. Undefined until the database has been opened. */
  readonly build?: string;
  /** Undefined if no history is retired. */
  readonly retirement?: RetirementStatus | undefined;
}

/** The pause reason of a standby projector. The projection still advances, because another node writes the rows. */
export const STANDBY_REASON = 'another node projects into this database';
export const CONVERSION_REASON = 'the embedded Postgres is being converted to the current version';
