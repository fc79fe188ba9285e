import { type Access } from '../../security/access';
import { accountObject } from '../../security/permissions/objects';
import { checkLedgerCode } from './ledger-lookup';

/**
 * Requires permission to read every account in the ledger whose name begins with `prefix`. Without that permission the
 * call is refused, because a sum over only some of the requested accounts would be wrong.
 */
export function authorizeNames(access: Access, ledger: string, prefix: string): void {
  checkLedgerCode(ledger);
  const objectPrefix = accountObject('read', ledger, prefix);
  access.require(`read ${objectPrefix}*`, () => {
    if (!mayReadNames(access, ledger, prefix)) throw access.refusal('read', `${objectPrefix}*`);
  });
}

export function mayReadNames(access: Access, ledger: string, prefix: string): boolean {
  return access.grants.allowsPrefix('read', accountObject('read', ledger, prefix));
}
