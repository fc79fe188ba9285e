/**
 * What the compiler accepts as a result or a reason besides the known names. The package `ledger-node` was released
 * with `string` for both, and programs rely on that. The build of `ledger-node-client` replaces this type with `never`.
 */
export type UnlistedName = string;
