/** The request metadata with which a client marks the calls that a new access token extends. */
export const SESSION_METADATA_KEY = 'ledger-session';

/** The request metadata with which an import names its turn; see docs/internals/imports.md. */
export const IMPORT_TURN_METADATA_KEY = 'import-turn';
