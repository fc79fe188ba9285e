/** Lists the owners that pay what a forced split cannot take from their grants; see ledger/grants/covers.ts. */
import { type AccountView, type LedgerReader } from '../../ledger/reader';
import { type Cover, MAX_COVERS, type SplitRequest } from '../../ledger/splits/split';
import { type Access } from '../../security/access';
import { accountObject } from '../../security/permissions/objects';

/** Returns the sources of a send that may be grants and may lack money. A grant's name has a colon. */
export function coverableSourcesOf({ force, amount, order }: SplitRequest): readonly string[] {
  if (!force || amount === undefined || order.action !== 'send' || order.isPending) return [];
  return order.sources.flatMap(({ account, grants, isListed }) =>
    (grants ?? isListed) === undefined && account.includes(':') ? account : [],
  );
}

/**
 * Returns the field `covers` of an order with these payers. An owner that the caller may not charge is left out, so that
 * the caller is refused only if the grant does lack money.
 */
export function coversOf(
  reader: LedgerReader,
  access: Access,
  payers: readonly (AccountView | undefined)[],
  isDryRun: boolean,
): { covers?: readonly Cover[] } {
  const covers = new Map<string, Cover>();
  for (const grant of payers) {
    const owner = grant?.grant && reader.account(grant.grant.owner);
    if (owner && mayCover(access, grant, owner) && (!isDryRun || access.mayRead(owner)))
      covers.set(grant.name, { grant: grant.name, owner: owner.name });
  }
  return covers.size === 0 ? {} : { covers: [...covers.values()].slice(0, MAX_COVERS) };
}

function mayCover({ grants: permissions }: Access, grant: AccountView, owner: AccountView): boolean {
  return (
    permissions.allowsAccount('debit', owner) &&
    permissions.allowsAccount('credit', grant) &&
    [owner, grant].every(({ ledger, name }) => permissions.allows('force', accountObject('open', ledger.code, name)))
  );
}
