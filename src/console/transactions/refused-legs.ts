/**
 * Completes refused transactions, so that they show what was requested. A lookup or a filtered list may return only the
 * transfer that caused the refusal. The history has the others, with the same timestamp.
 */
import { apiPath } from '../api/http';
import { type Transfer, type TransferPage } from '../api/types';
import { getPage } from '../api/use-pages';
import { attemptOf, distinct, groupTransfers, isRefusedLeg } from './transfer-groups';

const PAGE_SIZE = 500;

function exactTime(micros: number): string {
  const fraction = String(micros % 1_000).padStart(3, '0');
  return new Date(Math.floor(micros / 1_000)).toISOString().replace('Z', `${fraction}Z`);
}

/** Loads the refusals at the given microseconds. Times that are close share a page, and long gaps are skipped. */
async function loadRefusalsAt(timestamps: readonly number[]): Promise<Transfer[]> {
  const found: Transfer[] = [];
  let remaining = distinct(timestamps).sort((a, b) => a - b);
  while (remaining.length > 0) {
    const start = remaining[0]!;
    const range = { by: 'posting', from: exactTime(start), to: exactTime(remaining.at(-1)! + 1) };
    const path = apiPath(['transfers'], { ...range, result: 'refused', page_size: PAGE_SIZE });
    const read: Transfer[] = [];
    let completeBefore = start;
    for (let token = ''; completeBefore <= start;) {
      const page = await getPage<TransferPage>(path, token);
      read.push(...page.transfers);
      token = page.next_page_token;
      completeBefore = token === '' ? Infinity : (read.at(-1)?.timestamp ?? start);
    }
    const complete = new Set(remaining.filter((time) => time < completeBefore));
    found.push(...read.filter(({ timestamp }) => complete.has(timestamp)));
    remaining = remaining.slice(complete.size);
  }
  return found;
}

/** Loads the transfers of one refused attempt, as far as the caller may read them. */
export async function loadRefusedLegs(id: string, timestamp: number): Promise<readonly Transfer[]> {
  const legs = (await loadRefusalsAt([timestamp])).filter(({ transaction }) => transaction === id);
  return groupTransfers(legs)[0]?.transfers ?? [];
}

/** Loads a page of a filtered list, with all the transfers of each refused transaction on it. */
export async function getPageWithRefusedLegs(path: string, token: string): Promise<TransferPage> {
  const page = await getPage<TransferPage>(path, token);
  const refusals = await loadRefusalsAt(page.transfers.filter(isRefusedLeg).map(({ timestamp }) => timestamp));
  const attempts = new Map(groupTransfers(refusals).map(({ transfers }) => [attemptOf(transfers[0]!), transfers]));
  const transfers = groupTransfers(page.transfers).flatMap(({ transfers: legs }) =>
    isRefusedLeg(legs[0]!) ? (attempts.get(attemptOf(legs[0]!)) ?? legs) : legs,
  );
  return { ...page, transfers };
}
