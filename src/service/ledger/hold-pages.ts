/** Lists the open holds of an account page by page, from the ledger's state. */
import { type Limits } from '../../group/limits';
import { type Consistency } from '../../group/node-port';
import { type TransferView } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { type CallContext } from '../call-context';
import { invalid } from '../errors';
import {
  currentSources,
  partitionsOfTree,
  readTreeMembers,
  requireMembers,
  resolveTree,
} from '../history/account-tree';
import { checkedPageSize, decodePageToken, encodePageToken, withClusterTag, withoutClusterTag } from '../page-token';
import { checkedAccountName, readableAccount } from './readable';
import { type Read, readAt } from './reads';

export interface HoldPageRequest {
  readonly account: string;
  /** Whether the holds of the accounts below `account` are listed too, account by account. */
  readonly subaccounts?: boolean;
  /** The ledger of the subaccounts. If it is empty, it is that of the account. */
  readonly ledger?: string;
  readonly side: 'debit' | 'credit' | undefined;
  /** 0 selects the default. */
  readonly size: number;
  readonly token: string;
}

export interface HoldPage {
  readonly transfers: readonly TransferView[];
  /** Empty on the last page. */
  readonly nextToken: string;
}

export async function readHoldPage(
  ledger: Ledger,
  limits: Limits,
  request: HoldPageRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<Read<HoldPage>> {
  if (request.subaccounts) return readTreeHoldPage(ledger, limits, request, consistency, context);
  if (request.ledger) throw invalid('ledger', 'FILTER_INVALID', 'Only a list with subaccounts takes a ledger.');
  const { account, side, size, token } = request;
  const { access, budget } = context;
  const name = checkedAccountName(account, 'account');
  const limit = checkedPageSize(size, limits);
  const filters = JSON.stringify(['holds', name, side]);
  const [after = 0] =
    token === '' ? [] : decodePageToken(withoutClusterTag(ledger, token), 1, filters, Number.isSafeInteger);
  return readAt(ledger, consistency, budget, (reader) => {
    const { handle } = readableAccount(reader, access, name, 'account').account;
    const { transfers, next } = reader.openHolds(handle, { after, limit, side });
    return { transfers, nextToken: next === undefined ? '' : withClusterTag(ledger, encodePageToken([next], filters)) };
  });
}

/** The position in a token is the handle of an account, and the last of its holds so far. */
async function readTreeHoldPage(
  ledger: Ledger,
  limits: Limits,
  { account, ledger: code = '', side, size, token }: HoldPageRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<Read<HoldPage>> {
  const limit = checkedPageSize(size, limits);
  const filters = JSON.stringify(['holds with subaccounts', account, code, side]);
  const [from = 0, after = 0] =
    token === '' ? [] : decodePageToken(withoutClusterTag(ledger, token), 2, filters, Number.isSafeInteger);
  const request = { account, ledger: code };
  const tree = await resolveTree(ledger, request, consistency, context);
  const sources = currentSources(ledger, partitionsOfTree(ledger, tree), consistency);
  const members = await readTreeMembers(ledger, tree, sources, context);
  requireMembers(request, tree, members);
  const names = new Set(members.map(({ name }) => name));
  const tokenAt = (...position: number[]): string => withClusterTag(ledger, encodePageToken(position, filters));
  return readAt(ledger, consistency, context.budget, (reader) => {
    const transfers: TransferView[] = [];
    let room = limit;
    for (const { handle, name } of members.filter((member) => member.handle >= from)) {
      if (room === 0) return { transfers, nextToken: tokenAt(handle, 0) };
      const page = reader.openHolds(handle, { after: handle === from ? after : 0, limit: room, side });
      room -= page.transfers.length;
      // A hold between two of the accounts is listed only under its payer.
      const isListed = ({ debitAccount }: TransferView): boolean =>
        side !== undefined || debitAccount === name || !names.has(debitAccount);
      transfers.push(...page.transfers.filter(isListed));
      if (page.next !== undefined) return { transfers, nextToken: tokenAt(handle, page.next) };
    }
    return { transfers, nextToken: '' };
  });
}
