/**
 * Checks which accounts and transfers the caller may read. Call these functions in the same event-loop turn as the
 * lookup.
 */
import { type ReadPort, type Consistency } from '../../group/node-port';
import { normaliseId, normaliseName, type TransferId } from '../../ledger/commands/identifiers';
import { type AccountView, type LedgerReader, type TransferView } from '../../ledger/reader';
import { type Access } from '../../security/access';
import { ledgerCoverage } from '../../security/permissions/ledger-coverage';
import { accountObject, objectInAnyLedger } from '../../security/permissions/objects';
import { type CallContext } from '../call-context';
import { errorForResult, notFound, refusalInfo } from '../errors';
import { type AccountState, type Read, readAt, stateOf } from './reads';
import { NO_PARTS } from '../../ledger/transfer-parts';

/**
 * Looks up an account that the caller may read. Throws INVALID_ARGUMENT for an invalid name, PERMISSION_DENIED, and
 * NOT_FOUND for an unknown account.
 */
export function readableAccount(reader: LedgerReader, access: Access, name: string, field: string): AccountState {
  const normalisedName = checkedAccountName(name, field);
  const state = findReadableAccount(reader, access, normalisedName);
  if (state === undefined)
    throw notFound('ACCOUNT_NOT_FOUND', `There is no account ${JSON.stringify(normalisedName)}.`);
  return state;
}

/**
 * Looks up an account for a caller that wants to read it. An unreadable account and a nonexistent account get the same
 * response. That response is undefined if the caller could read such a name in some ledger, and PERMISSION_DENIED
 * otherwise. There is one exception, for compatibility with version 0.1.0: a caller that may read a whole ledger can
 * learn that another ledger has taken the name.
 *
 * @param name a normalised account name
 */
export function findReadableAccount(reader: LedgerReader, access: Access, name: string): AccountState | undefined {
  const account = accountIfReadable(reader, access, name, reader.account(name));
  return account && stateOf(reader, account);
}

/** Like `findReadableAccount`, for an account that was already looked up. */
export function accountIfReadable(
  reader: Pick<LedgerReader, 'ledgers'>,
  access: Access,
  name: string,
  account: AccountView | undefined,
): AccountView | undefined {
  if (account && access.mayRead(account)) return account;
  const { grants } = access;
  if (grants.allowsAll('read')) return undefined;
  const ledgers = reader.ledgers();
  const { hasAllowedLedger, dependingOnName } = ledgerCoverage(grants, 'read', ledgers);
  const isReadable = (code: string): boolean => grants.allows('read', accountObject('read', code, name));
  const isWhollyReadable = (code: string): boolean => grants.allows('read', accountObject('read', code, '*'));
  const isRefused = account !== undefined && (hasAllowedLedger || dependingOnName.some(isWhollyReadable));
  if (!isRefused && (hasAllowedLedger || dependingOnName.some(isReadable))) return undefined;
  throw access.refusal('read', objectInAnyLedger('read', ledgers, name));
}

/** Handles of a transfer's two accounts. A handle is 0 if the account did not exist. */
interface TwoParties {
  readonly debitHandle: number;
  readonly creditHandle: number;
}

/** Whether the caller may read a transfer. Permission to read either of its accounts is enough. */
export function mayReadTransfer(
  reader: LedgerReader,
  access: Access,
  { debitHandle, creditHandle }: TwoParties,
): boolean {
  if (access.grants.allowsAll('read')) return true;
  return [debitHandle, creditHandle].some((handle) => {
    const account = reader.accountByHandle(handle);
    return account !== undefined && access.mayRead(account);
  });
}

/**
 * Returns the transfer if the caller may read it. Throws NOT_FOUND if the transfer is unknown or the caller may not
 * read it.
 */
export function readableTransfer<T extends TwoParties>(
  reader: LedgerReader,
  access: Access,
  transfer: T | undefined,
): T {
  if (transfer !== undefined && mayReadTransfer(reader, access, transfer)) return transfer;
  const scopeText = access.grants.allowsAll('read') ? '' : ' on the accounts that you may read';
  throw notFound('TRANSFER_NOT_FOUND', `No transfer with this id was completed or permanently refused${scopeText}.`);
}

/** Returns the normalised name, or throws the validation error for the request's `field`. */
export function checkedAccountName(text: string, field: string): string {
  const name = normaliseName(text);
  if (name === undefined) throw errorForResult(refusalInfo('account_name_invalid'), field);
  return name;
}

/** Returns the normalised id, or throws the validation error for the request's `field`. */
export function checkedId(text: string, field: string): TransferId {
  const id = normaliseId(text);
  if (id === undefined) throw errorForResult(refusalInfo('id_invalid'), field);
  return id;
}

/** Reads the transfer with this id without its parts, if the caller may read it. */
export function readTransfer(
  port: ReadPort,
  id: TransferId,
  consistency: Consistency,
  { access, budget }: CallContext,
): Promise<Read<TransferView>> {
  return readAt(port, consistency, budget, (reader) =>
    readableTransfer(reader, access, reader.transferById(id, NO_PARTS)),
  );
}
