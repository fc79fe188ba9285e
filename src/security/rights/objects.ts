/**
 * What rights are about, spelled as in a policy line (docs/security.md). An object of a line that ends in `*` stands for
 * everything that begins so.
 */

export const ACTIONS = ['produce', 'consume', 'open', 'transfer', 'read', 'admin'] as const;
export type Action = (typeof ACTIONS)[number];

/** The log, the cluster and all ledgers together. */
export const EVERYTHING = '*';

export const ledgerObject = (code: string): string => `ledger/${code}`;

/** @param name of a stream; the default stream, whose name is empty, has the ledger's records */
export const streamObject = (name: string): string => (name === '' ? EVERYTHING : `stream/${name}`);

/** What may be done with an account: open or change it, read it, take money out of it, put money into it. */
export const DEEDS = ['open', 'read', 'debit', 'credit'] as const;
export type Deed = (typeof DEEDS)[number];

export function actionOf(deed: Deed): Action {
  return deed === 'debit' || deed === 'credit' ? 'transfer' : deed;
}

/** @param ledger code of the account's ledger. Codes have no slash, so the name may have some. */
export function accountObject(deed: Deed, ledger: string, name: string): string {
  return `${deed === 'debit' || deed === 'credit' ? deed : 'account'}/${ledger}/${name}`;
}

/** Names an account in a refusal without revealing whether it exists, or in which ledger. */
export function objectInAnyLedger(deed: Deed, ledgers: readonly { readonly code: string }[], name: string): string {
  const [only] = ledgers;
  return accountObject(deed, only && ledgers.length === 1 ? only.code : EVERYTHING, name);
}
