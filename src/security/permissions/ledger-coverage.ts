/**
 * An account that does not exist could be in any ledger. To authorize many such names without visiting every ledger for
 * each of them, this module finds the few ledgers in which the decision depends on the name.
 */
import { accountObject, type AccountOperation, actionOf } from './objects';
import { type Grants } from './permissions';

type Ledgers = readonly { readonly code: string }[];

export interface LedgerCoverage {
  /** Whether the operation is allowed on all accounts of some ledger. */
  readonly hasAllowedLedger: boolean;
  /** Whether the operation is allowed on no account of some ledger. */
  readonly hasForbiddenLedger: boolean;
  /** The codes of the other ledgers. */
  readonly dependingOnName: readonly string[];
}

/** A reader returns the same list until a ledger is added, and a new policy has new grants. */
const cache = new WeakMap<Ledgers, WeakMap<Grants, Partial<Record<AccountOperation, LedgerCoverage>>>>();

export function ledgerCoverage(grants: Grants, operation: AccountOperation, ledgers: Ledgers): LedgerCoverage {
  let byGrants = cache.get(ledgers);
  if (!byGrants) cache.set(ledgers, (byGrants = new WeakMap()));
  let byOperation = byGrants.get(grants);
  if (!byOperation) byGrants.set(grants, (byOperation = {}));
  return (byOperation[operation] ??= computeCoverage(grants, operation, ledgers));
}

function computeCoverage(grants: Grants, operation: AccountOperation, ledgers: Ledgers): LedgerCoverage {
  const coverage = { hasAllowedLedger: false, hasForbiddenLedger: false, dependingOnName: new Array<string>() };
  const action = actionOf(operation);
  for (const { code } of ledgers) {
    const prefix = accountObject(operation, code, '');
    if (grants.allowsPrefix(action, prefix)) coverage.hasAllowedLedger = true;
    else if (grants.allowsAnyWithPrefix(action, prefix)) coverage.dependingOnName.push(code);
    else coverage.hasForbiddenLedger = true;
  }
  return coverage;
}
