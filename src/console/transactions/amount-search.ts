/**
 * Finds transactions by their total. The API compares single transfers, and an order of 49.90 may have no transfer of that
 * amount, so the console reads the list and adds up each transaction itself.
 */
import { type Transfer, type TransferPage } from '../api/types';
import { getPage } from '../api/use-pages';
import { isPositive, negate, sum } from '../format/money';
import { amountOf, groupTransfers, netTotals } from './transfer-groups';

export const AMOUNT_PATTERN = /^\d+(\.\d+)?$/;

/** Loads one page of the transactions whose total is from `min` to `max`. A limit that is empty does not apply. */
export async function getPageByTotal(path: string, token: string, min: string, max: string): Promise<TransferPage> {
  const invalid = [min, max].find((limit) => limit !== '' && !AMOUNT_PATTERN.test(limit));
  if (invalid !== undefined) throw new Error(`"${invalid}" is not an amount. Write it like 1250.50.`);
  // The last transaction of a page may continue on the next one, so its transfers travel in the token.
  const [pageToken, earlier] = token === '' ? ['', []] : (JSON.parse(token) as [string, Transfer[]]);
  const page = await getPage<TransferPage>(path, pageToken);
  const groups = groupTransfers([...earlier, ...page.transfers]).map(({ transfers }) => transfers);
  const isLast = page.next_page_token === '';
  const unfinished = isLast ? [] : (groups.pop() ?? []);
  const exceeds = (a: string, b: string): boolean => isPositive(sum([a, negate(b)]));
  const isWithin = ({ amount }: { amount: string }): boolean =>
    (min === '' || !exceeds(min, amount)) && (max === '' || !exceeds(amount, max));
  return {
    transfers: groups
      .filter((transfers) => transfers.some(amountOf) && netTotals(transfers, amountOf).some(isWithin))
      .flat(),
    next_page_token: isLast ? '' : JSON.stringify([page.next_page_token, unfinished]),
  };
}
