/**
 * Lists of the transfers of all accounts, in a ledger over several partitions: merged by time. The place where a page ends is the last
 * transfer on it, and all partitions go on from there. Of transfers at the same time, those of the partition with the lower number
 * come first.
 */
import { type AsOf, type PastTransfer, type TransfersAnswer, type TransfersQuestion } from '../ledger/history';
import { invalid } from './errors';
import { type TransferWindow } from './readable-transfers';

/** Asks one partition. Handles are those that it has. */
type AskPartition = (partition: number, question: TransfersQuestion) => Promise<TransfersAnswer>;

interface Found {
  readonly partition: number;
  readonly time: number;
  readonly past: PastTransfer;
}

/** After any record: pages after the first one take in what has been added since, if it belongs there. */
const EVERYTHING: AsOf = { index: 0, offset: 2 ** 50 };

/** @returns with the partition of the last transfer as the index of `asOf`, which the next question has again */
export async function mergedTransfers(
  question: TransfersQuestion,
  count: number,
  ask: AskPartition,
): Promise<TransferWindow> {
  if (question.fromOffset !== undefined || question.toOffset !== undefined) {
    const message = 'Offsets count in each partition of the ledger: name times, or an account.';
    throw invalid('from_offset', 'FILTER_INVALID', message);
  }
  const partitions = Array.from({ length: count }, (_, partition) => partition);
  const lists = await Promise.all(partitions.map((partition) => firstOf(partition, question, ask)));
  const { limit, newestFirst = false } = question;
  const order = newestFirst ? -1 : 1;
  const found = lists.flatMap((list) => list.found);
  found.sort((a, b) => order * (a.time - b.time || a.partition - b.partition || a.past.offset - b.past.offset));
  const page = found.slice(0, limit);
  const last = page.at(-1);
  const isEnd = found.length <= limit && lists.every((list) => list.isEnd);
  const next = last && !isEnd ? { time: last.time, offset: last.past.offset } : undefined;
  const answer = {
    asOf: { index: last?.partition ?? 0, offset: last?.past.offset ?? -1 },
    transfers: page.map(({ past }) => past),
    ...(next && { next }),
  };
  const placeAfter: TransferWindow['placeAfter'] = (index) => {
    const { partition, time, past } = page[index] as Found;
    return { asOf: { index: partition, offset: past.offset }, place: { time, offset: past.offset } };
  };
  return { answer, placeAfter };
}

/** As many as a page can have, or all that are left. */
async function firstOf(
  partition: number,
  question: TransfersQuestion,
  ask: AskPartition,
): Promise<{ readonly found: readonly Found[]; readonly isEnd: boolean }> {
  const found: Found[] = [];
  let rest: TransfersQuestion | undefined = continued(partition, question);
  while (rest && found.length < question.limit) {
    const { asOf, next, transfers }: TransfersAnswer = await ask(partition, rest);
    for (const past of transfers) found.push({ partition, time: timeOf(past, question), past });
    rest = next && { ...rest, after: { asOf, place: next } };
  }
  return { found, isEnd: rest === undefined };
}

/** The question of the first page, for what follows the last transfer of the page before. */
function continued(partition: number, question: TransfersQuestion): TransfersQuestion {
  const { after, by, newestFirst = false, ...asked } = question;
  const first = { ...asked, by, newestFirst };
  if (!after) return first;
  const { time, offset } = after.place;
  const last = after.asOf.index;
  if (partition === last) {
    return { ...first, after: { asOf: EVERYTHING, place: { time: by === 'posting' ? 0 : time, offset } } };
  }
  // Whether this partition's transfers at that very time are still to come.
  const isBehind = newestFirst ? partition < last : partition > last;
  if (newestFirst) return { ...first, toTime: Math.min(asked.toTime ?? Infinity, isBehind ? time + 1 : time) };
  return { ...first, fromTime: Math.max(asked.fromTime ?? 0, isBehind ? time : time + 1) };
}

function timeOf({ effectiveTime, timestamp }: PastTransfer, { by }: TransfersQuestion): number {
  return by === 'effective' ? (effectiveTime ?? timestamp) : timestamp;
}
