import { type Access } from '../../security/access';
import { accountObject } from '../../security/permissions/objects';
import { checkLedgerCode } from './ledger-lookup';

/**
 * Requires the permission to read every account of the ledger whose name begins with `prefix`. A sum over only some of the
 * requested accounts would be a wrong answer, so the call is refused instead.
 */
export function authorizeNames(access: Access, ledger: string, prefix: string): void {
  checkLedgerCode(ledger);
  const start = accountObject('read', ledger, prefix);
  access.require(`read ${start}*`, () => {
    if (!access.grants.allowsPrefix('read', start)) throw access.refusal('read', `${start}*`);
  });
}
