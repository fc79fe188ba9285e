/**
 * Finds transactions by their total. The API compares single transfers, and an order of 49.90 may have no transfer of that
 * amount, so the console reads the list and adds up each transaction itself.
 */
import { type Transfer, type TransferPage } from '../api/types';
import { isPositive, negate, sum } from '../format/money';
import { amountOf, groupTransfers, transactionTotals } from './transfer-groups';

/** Loads one page of the transactions whose total is from `min` to `max`. A limit that is empty does not apply. */
export async function getPageByTotal(
  loadPage: (token: string) => Promise<TransferPage>,
  token: string,
  min: string,
  max: string,
): Promise<TransferPage> {
  // The last transaction of a page may continue on the next one, so its transfers travel in the token.
  const [pageToken, earlier] = token === '' ? ['', []] : (JSON.parse(token) as [string, Transfer[]]);
  const page = await loadPage(pageToken);
  const groups = groupTransfers([...earlier, ...page.transfers]).map(({ transfers }) => transfers);
  const isLast = page.next_page_token === '';
  const unfinished = isLast ? [] : (groups.pop() ?? []);
  const exceeds = (a: string, b: string): boolean => isPositive(sum([a, negate(b)]));
  const isWithin = ({ amount }: { amount: string }): boolean =>
    (min === '' || !exceeds(min, amount)) && (max === '' || !exceeds(amount, max));
  return {
    transfers: groups
      .filter((transfers) => transfers.some(amountOf) && transactionTotals(transfers).some(isWithin))
      .flat(),
    next_page_token: isLast ? '' : JSON.stringify([page.next_page_token, unfinished]),
  };
}
