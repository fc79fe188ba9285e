/** Resolves a request for an account and its subaccounts, and checks the caller's permission for each of them. */
import { SEPARATOR } from '../../ledger/accounting/name-pattern';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import { type Consistency } from '../../group/node-port';
import { type AccountTree, type AsOf, MAX_TREE_ACCOUNTS, type TreeMember } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { globalHandle, isReservedName, placementKeyOf } from '../../placement/account-placement';
import { type Access } from '../../security/access';
import { accountObject } from '../../security/permissions/objects';
import { checkLedgerCode, existingLedger } from '../accounting/ledger-lookup';
import { mayReadNames } from '../accounting/readable-names';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withinBudget, withTimeout } from '../deadline';
import { invalid, notFound } from '../errors';
import { checkedAccountName, findReadableAccount } from '../ledger/readable';
import { acceptsAnyState, ANY_POSITION } from './history-reads';

export interface TreeRequest {
  readonly account: string;
  /** If this is empty, the account must exist, and its ledger is used. */
  readonly ledger: string;
}

/** A partition that a read of a tree asks. */
export interface TreeSource {
  readonly partition: number;
  /** What the partition's projection must have reached. */
  readonly needs: AsOf;
  /** Set for every page after the first: the state that the first page reflected. */
  readonly asOf?: AsOf;
}

/** Waits until this node's state is as recent as `consistency` requires, and finds the ledger of the tree. */
export async function resolveTree(
  ledger: Ledger,
  request: TreeRequest,
  consistency: Consistency,
  { access, budget }: CallContext,
): Promise<AccountTree> {
  const name = checkedAccountName(request.account, 'account');
  if (ledger.partitionCount > 1 && isReservedName(name + SEPARATOR))
    throw invalid('account', 'FILTER_INVALID', 'The in-transit accounts can only be read one at a time.');
  await withinBudget(ledger.barrier(consistency, remainingWorkMs(budget)), budget, 'read');
  const { code, scale } = await ledger.lookUp(remainingWorkMs(budget), (reader) =>
    ledgerOf(reader, access, name, request.ledger),
  );
  return { name, ledger: code, scale };
}

/** A caller who may read neither the account nor everything below it learns nothing about the subaccounts. */
function ledgerOf(reader: LedgerReader, access: Access, name: string, code: string): LedgerView {
  if (code !== '') {
    checkLedgerCode(code);
    if (!mayReadNames(access, code, name + SEPARATOR)) access.authorize('read', accountObject('read', code, name));
    return existingLedger(reader, code);
  }
  const state = findReadableAccount(reader, access, name);
  if (state) return state.account.ledger;
  const message = `There is no account ${JSON.stringify(name)}. To read the accounts below that name, give their ledger.`;
  throw notFound('ACCOUNT_NOT_FOUND', message);
}

export function allPartitions({ partitionCount }: Ledger): number[] {
  return Array.from({ length: partitionCount }, (_, partition) => partition);
}

/** Returns the partitions that can have accounts of the tree. A placement key in its name keeps them all in one. */
export function partitionsOfTree(ledger: Ledger, { name }: AccountTree): number[] {
  const isKeyed = ledger.partitionCount > 1 && ledger.reader.hasPlacementKeys() && placementKeyOf(name) !== name;
  return isKeyed ? [ledger.partitionOf(name)] : allPartitions(ledger);
}

/** Call this after {@link resolveTree}. */
export function currentSources(ledger: Ledger, partitions: readonly number[], consistency: Consistency): TreeSource[] {
  return partitions.map((partition) => ({
    partition,
    needs: acceptsAnyState(consistency)
      ? ANY_POSITION
      : { index: ledger.partition(partition).position().appliedIndex, offset: -1 },
  }));
}

/** Returns the accounts of the tree in the order of their global handles, after {@link checkMembers}. */
export async function readTreeMembers(
  ledger: Ledger,
  tree: AccountTree,
  sources: readonly TreeSource[],
  { access, budget, quotaOwner }: CallContext,
): Promise<TreeMember[]> {
  const reads = sources.map(async ({ partition, needs, asOf }) => {
    const query = { kind: 'tree', tree, asOf, caller: quotaOwner } as const;
    const { members } = await ledger.history(partition, query, needs, remainingWorkMs(budget));
    return members.map(({ handle, name }) => ({ handle: globalHandle(partition, handle), name }));
  });
  const members = (await withTimeout(Promise.all(reads), remainingTimeoutMs(budget), 'read')).flat();
  checkMembers(access, tree, members);
  return members.sort((a, b) => a.handle - b.handle);
}

/**
 * Refuses the call unless the caller may read every account, because the balances of only some would be wrong. The
 * refusal does not name a subaccount. Also refuses a tree with too many accounts.
 */
export function checkMembers(access: Access, { ledger, name }: AccountTree, members: readonly TreeMember[]): void {
  const { grants } = access;
  const mayRead = (member: TreeMember): boolean => grants.allows('read', accountObject('read', ledger, member.name));
  const hidden = grants.allowsAll('read') ? undefined : members.find((member) => !mayRead(member));
  if (hidden) {
    const object = accountObject('read', ledger, hidden.name === name ? name : `${name}${SEPARATOR}*`);
    throw access.refusal('read', object, 'A read with subaccounts needs the permission for each of the accounts.');
  }
  if (members.length <= MAX_TREE_ACCOUNTS) return;
  const message =
    `A read with subaccounts covers at most ${MAX_TREE_ACCOUNTS} accounts, and ${JSON.stringify(name)} has more. ` +
    'Name an account further down, or use a report.';
  throw invalid('account', 'FILTER_TOO_LARGE', message);
}

/** A mistyped name must not look like a customer without a history. */
export function requireMembers(request: TreeRequest, tree: AccountTree, members: readonly TreeMember[]): void {
  if (members.length > 0 || request.ledger === '') return;
  const message = `The ledger ${tree.ledger} has no account ${JSON.stringify(tree.name)}, and none below that name.`;
  throw notFound('ACCOUNT_NOT_FOUND', message);
}
