/** Lists the open holds of an account page by page, from the ledger's state. */
import { type Limits } from '../../group/limits';
import { type Consistency } from '../../group/node-port';
import { type TransferView } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { type CallContext } from '../call-context';
import { checkedPageSize, decodePageToken, encodePageToken, withClusterTag, withoutClusterTag } from '../page-token';
import { checkedAccountName, readableAccount } from './readable';
import { type Read, readAt } from './reads';
import { CONTROLS, requireRules } from './require-rules';

export interface HoldPageRequest {
  readonly account: string;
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
  { account, side, size, token }: HoldPageRequest,
  consistency: Consistency,
  { access, budget }: CallContext,
): Promise<Read<HoldPage>> {
  const name = checkedAccountName(account, 'account');
  const limit = checkedPageSize(size, limits);
  const filters = JSON.stringify(['holds', name, side]);
  const [after = 0] =
    token === '' ? [] : decodePageToken(withoutClusterTag(ledger, token), 1, filters, Number.isSafeInteger);
  // The account's partition may be on an older node, which does not know this query.
  await requireRules(ledger, CONTROLS, budget);
  return readAt(ledger, consistency, budget, (reader) => {
    const { handle } = readableAccount(reader, access, name, 'account').account;
    const { transfers, next } = reader.openHolds(handle, { after, limit, side });
    return { transfers, nextToken: next === undefined ? '' : withClusterTag(ledger, encodePageToken([next], filters)) };
  });
}
