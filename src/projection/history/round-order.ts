/**
 * The requests of a round share a time, so a list that merges several partitions also orders by *rank*. Without it, an
 * export would separate the transfers of a transaction, and could spend money before the transfer that provides it.
 * Among the transfers of a partition with one time, those before that time's round have the rank 0, those of the round
 * have their position in it, and later ones come last. So ranks never contradict the order of offsets.
 */
import { decodePositions } from '../../ledger/codecs/round-codec';
import {
  type PastTransfersQuery,
  type PastTransfersResult,
  timeOf,
  UNBOUNDED_POSITION,
} from '../../partitions/history';
import { type HistoryDatabase, type HistoryStatement } from './history-database';
import { parseSafeInteger } from './number-parsing';
import { timestampSql } from './sql-fragments';
import { Parameters } from './sql-parameters';

const LAST_RANK = 2 ** 32;

interface Round {
  readonly firstOffset: number;
  readonly positions: readonly number[];
}

const PARAMETERS = new Parameters<readonly number[]>();
const TIMES = PARAMETERS.declare('times', 'bigint[]', (times) => [...new Set(times)]);

const ROUNDS_QUERY = {
  name: 'history rounds',
  isShort: true,
  ...PARAMETERS.build(`
SELECT micros::text, r.log_offset::text, encode(r.positions, 'hex') AS positions
  FROM unnest(${TIMES}) micros,
       LATERAL (SELECT * FROM ledger.rounds WHERE time = ${timestampSql('micros')} ORDER BY time, log_offset LIMIT 1) r`),
} satisfies HistoryStatement;

async function roundsAt(
  database: HistoryDatabase,
  { refusedPayee }: PastTransfersQuery,
  times: readonly number[],
): Promise<ReadonlyMap<number, Round>> {
  // The cursor of an account's refusals has no rank. Their order does not matter, because they move nothing.
  if (times.length === 0 || refusedPayee) return new Map();
  const rows = await database.rows(ROUNDS_QUERY, ROUNDS_QUERY.valuesOf(times));
  return new Map(
    rows.map((row) => [
      parseSafeInteger(row['micros']),
      {
        firstOffset: parseSafeInteger(row['log_offset']) + 1,
        positions: decodePositions(Buffer.from(row['positions'] ?? '', 'hex')),
      },
    ]),
  );
}

/** Replaces the cut of a merged list with a position or a time in this partition. */
export async function withCutResolved(
  database: HistoryDatabase,
  query: PastTransfersQuery,
): Promise<PastTransfersQuery> {
  const { after, fromTime = 0, merged, newestFirst, toTime = Infinity } = query;
  if (!merged?.cut || after) return query;
  const { time, rank } = merged.cut;
  const round = (await roundsAt(database, query, rank > 0 && rank <= LAST_RANK ? [time] : [])).get(time);
  if (round) {
    const first = round.firstOffset + round.positions.filter((position) => position < rank).length;
    return { ...query, after: { asOf: UNBOUNDED_POSITION, place: { time, offset: newestFirst ? first : first - 1 } } };
  }
  const limit = rank === 0 ? time : time + 1;
  return newestFirst
    ? { ...query, toTime: Math.min(toTime, limit) }
    : { ...query, fromTime: Math.max(fromTime, limit) };
}

export async function withRanks(
  database: HistoryDatabase,
  query: PastTransfersQuery,
  page: PastTransfersResult,
): Promise<PastTransfersResult> {
  if (!query.merged) return page;
  const { next, transfers } = page;
  const places = transfers.map((past) => ({ time: timeOf(past, query), offset: past.offset }));
  if (next?.scannedTime !== undefined) places.push({ time: next.scannedTime, offset: next.offset });
  const rounds = await roundsAt(
    database,
    query,
    places.map(({ time }) => time),
  );
  const ranks = places.map(({ time, offset }) => {
    const round = rounds.get(time);
    return round && offset >= round.firstOffset ? (round.positions[offset - round.firstOffset] ?? LAST_RANK) : 0;
  });
  return { ...page, ranks };
}
