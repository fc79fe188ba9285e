/**
 * A list of the newest transfers has no start, so as a whole it needs retired history. Its pages go back as far as the
 * history does, and the page after them fails. Their opening balance is that at the horizon, so it adds up with the rows.
 */
import { NodeError } from '../../errors/node-error';
import { type PastTransfersQuery } from '../../partitions/history';
import { horizonText, RETIRED_ADVICE } from '../../projection/retirement/horizon';
import { readTime } from '../../text/time-text';
import { ApiError } from '../errors';

const TOKEN_PATTERN = /^retired-(\d{1,15}|[1-8]\d{15})$/;

/** Adds a start to a query. */
export type Shorten = (query: PastTransfersQuery) => PastTransfersQuery;

/**
 * Calls `read`, and calls it again with a shorter range if a list of the newest transfers has met the horizon.
 * @returns also the horizon, if the range was shortened
 */
export async function untilHorizon<T>(
  read: (shorten: Shorten) => Promise<T>,
): Promise<{ readonly value: T; readonly retiredBefore: number | undefined }> {
  // The partitions move their horizons one after another, and each attempt begins at a later one.
  for (let retiredBefore: number | undefined; ;) {
    let asked: PastTransfersQuery | undefined;
    const fromTime = retiredBefore;
    const shorten: Shorten = (query) => {
      asked = query;
      return fromTime === undefined ? query : { ...query, fromTime };
    };
    try {
      return { value: await read(shorten), retiredBefore };
    } catch (error) {
      const horizon = horizonOf(error);
      if (!asked || horizon <= (retiredBefore ?? 0) || !canEndAt(asked, horizon)) throw error;
      retiredBefore = horizon;
    }
  }
}

/** Returns 0 for any other error. */
export function horizonOf(error: unknown): number {
  const text = error instanceof NodeError || error instanceof ApiError ? error.details['retired_before'] : undefined;
  return text === undefined ? 0 : Number(readTime(text));
}

function canEndAt(query: PastTransfersQuery, horizon: number): boolean {
  const { newestFirst, fromTime, fromOffset, toOffset, toTime = Infinity } = query;
  return newestFirst === true && (fromTime ?? fromOffset ?? toOffset) === undefined && toTime > horizon;
}

/** Returns the token of the page that would begin at the horizon. */
export function retiredPageToken(retiredBefore: number): string {
  return `retired-${retiredBefore}`;
}

export function refuseRetiredPage(token: string): void {
  const [, micros] = TOKEN_PATTERN.exec(token) ?? [];
  if (micros !== undefined)
    throw retiredError('The list has reached the end of the history that is kept.', Number(micros));
}

export function retiredError(finding: string, retiredBefore: number): ApiError {
  const time = horizonText(retiredBefore);
  const message = `${finding} The history before ${time} was retired from this node's database. ${RETIRED_ADVICE}`;
  return new ApiError('HISTORY_RETIRED', message, { details: { retired_before: time } });
}
