/** The identity of a caller, as authenticated by the server that received the call. */
export interface Caller {
  /**
   * The caller's name: the common name or URI of a certificate, the name of an access key, or the subject of a JWT,
   * with its prefix from subjects.ts. Empty if the caller has no credentials.
   */
  readonly subject: string;
  readonly by: 'certificate' | 'key' | 'jwt' | 'none';
  /** The roles listed in the roles claim of a JWT. */
  readonly roles?: readonly string[];
}

/** A caller without credentials. */
export const ANONYMOUS: Caller = { subject: '', by: 'none' };
