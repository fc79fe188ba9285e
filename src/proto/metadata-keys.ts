/** The request metadata with which a client marks the calls that a new access token extends. */
export const SESSION_METADATA_KEY = 'ledger-session';
