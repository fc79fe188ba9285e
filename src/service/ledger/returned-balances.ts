/** Answers `return_balances` from the balances that the ledger has stored with the transfers. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type Command } from '../../ledger/commands/commands';
import { type TransferId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { ownerOf } from '../../ledger/grants/grant-listing';
import { type LedgerReader, type TransferView } from '../../ledger/reader';
import { type ResultingBalance, resultingBalances } from '../../ledger/resulting-balances';
import { type SplitRequest } from '../../ledger/splits/split';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { type Ledger } from '../../partitions/ledger';
import { accountObject } from '../../security/permissions/objects';
import { type CallContext } from '../call-context';
import { type ExplainedOutcome, ItemError } from './item-error';
import { readAt } from './reads';
import { type Items, type Submitted } from '../encode';
import { type TransferItem } from './transfer-item';

type Outcome = ExplainedOutcome | ItemError;

/** A successful transfer or transaction that has asked for its balances. */
interface Request {
  /** The index of its last transfer in the call. */
  readonly last: number;
  readonly id: TransferId;
  readonly isTransaction: boolean;
  readonly hasGrants?: boolean;
}

export interface ReturnedBalance {
  readonly account: string;
  readonly ledger: string;
  readonly posted: string;
  /** Absent if the account has no minimum balance. */
  readonly available?: string;
  /** Only for an owner of grants, after a send with grants or a follow-up. */
  readonly spendable?: string;
}

export function asksForBalances(item: Command | ItemError): boolean {
  if (item instanceof ItemError) return false;
  if (item.kind === 'split') return item.request?.returnBalances === true;
  return (item.kind === 'transfer' || item.kind === 'refer') && item.returnBalances === true;
}

/** Adds the balances that the caller may read to the outcome of each request's last transfer. */
export async function withReturnedBalances(
  ledger: Ledger,
  items: Items,
  submitted: Submitted,
  { access, budget }: CallContext,
): Promise<Submitted> {
  const requests = items.flatMap((item, i) => requestAt(i, item, submitted.outcomes[i]) ?? []);
  if (requests.length === 0) return submitted;
  const { value } = await readAt(
    ledger.ofId(requests[0]?.id),
    { level: 'AT_LEAST', token: submitted.position.token },
    budget,
    (reader) =>
      requests.map((request) =>
        resultingBalances(
          transfersOf(request, reader),
          request.hasGrants ? reader.grantsOfSend(request.id) : undefined,
        ),
      ),
  );
  const readablePart = (balance: ResultingBalance): ResultingBalance | [] => {
    const mayRead = (name: string): boolean =>
      access.grants.allows('read', accountObject('read', balance.ledger.code, name));
    if (!mayRead(balance.account)) return [];
    return (balance.grants?.every(mayRead) ?? true) ? balance : { ...balance, spendable: undefined };
  };
  const outcomes: Outcome[] = [...submitted.outcomes];
  for (const [i, { last }] of requests.entries())
    outcomes[last] = { ...(outcomes[last] as OutcomeRow), balances: value[i]?.flatMap(readablePart) ?? [] };
  return { ...submitted, outcomes };
}

/** Returns undefined unless the request asked for balances and succeeded. */
export function returnedBalancesOf(outcome: Outcome): ReturnedBalance[] | undefined {
  if (outcome instanceof ItemError) return undefined;
  return outcome.balances?.map(({ account, ledger: { code, scale }, posted, available, spendable }) => ({
    account,
    ledger: code,
    posted: formatMinor(posted, scale),
    ...(available !== undefined && { available: formatMinor(available, scale) }),
    ...(spendable !== undefined && { spendable: formatMinor(spendable, scale) }),
  }));
}

function requestAt(index: number, item: Command | ItemError, outcome: Outcome | undefined): Request | undefined {
  if (item instanceof ItemError || outcome instanceof ItemError) return undefined;
  if (outcome?.result !== ResultCode.OK || !asksForBalances(item)) return undefined;
  if (item.kind === 'split') {
    const { id, order } = item.request as SplitRequest;
    const hasGrants = order.action !== 'send' || ownerOf(order) !== undefined;
    return { last: index + (outcome.leg?.size ?? 1) - 1, id, isTransaction: true, hasGrants };
  }
  const { group, id } = item as TransferItem;
  if (group && group.index < group.size - 1) return undefined;
  return { last: index, id: group?.id ?? id, isTransaction: group !== undefined };
}

function transfersOf({ id, isTransaction }: Request, reader: LedgerReader): TransferView[] {
  if (isTransaction) return reader.transactionById(id, NO_PARTS)?.members.map(({ transfer }) => transfer) ?? [];
  const transfer = reader.transferById(id, NO_PARTS);
  return transfer ? [transfer] : [];
}
