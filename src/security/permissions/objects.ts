/**
 * The actions and objects of permissions, spelled as in a policy line (docs/permissions.md). An object that ends in `*`
 * matches every object with that prefix.
 */

export const ACTIONS = ['produce', 'consume', 'open', 'transfer', 'read', 'admin', 'force'] as const;
export type Action = (typeof ACTIONS)[number];

/** The log, the cluster and all ledgers together. */
export const EVERYTHING = '*';

export const ledgerObject = (code: string): string => `ledger/${code}`;

/**
 * Returns the policy object for a stream.
 * @param name the name of the stream. The default stream has an empty name and holds the ledger's records, so it maps
 * to `*`
 */
export const streamObject = (name: string): string => (name === '' ? EVERYTHING : `stream/${name}`);

/** The operations on an account: open or change it, read it, debit it, credit it. */
export const ACCOUNT_OPERATIONS = ['open', 'read', 'debit', 'credit'] as const;
export type AccountOperation = (typeof ACCOUNT_OPERATIONS)[number];

export function actionOf(operation: AccountOperation): Action {
  return operation === 'debit' || operation === 'credit' ? 'transfer' : operation;
}

/**
 * Returns the policy object for an operation on an account.
 * @param ledger code of the account's ledger. Codes contain no slash, so account names may contain slashes without
 * ambiguity.
 */
export function accountObject(operation: AccountOperation, ledger: string, name: string): string {
  return `${objectKindOf(operation)}/${ledger}/${name}`;
}

/** Returns the first segment of an account's policy object. */
export function objectKindOf(operation: AccountOperation): string {
  return operation === 'debit' || operation === 'credit' ? operation : 'account';
}

/**
 * Returns the policy object that a refusal shows for an account. The object reveals neither whether the account exists
 * nor which ledger the account is in.
 */
export function objectInAnyLedger(
  operation: AccountOperation,
  ledgers: readonly { readonly code: string }[],
  name: string,
): string {
  const [firstLedger] = ledgers;
  return accountObject(operation, firstLedger && ledgers.length === 1 ? firstLedger.code : EVERYTHING, name);
}
