/** Who is asking, as the door that took the call has authenticated it. */
export interface Caller {
  /** The common name or URI of a certificate, the name of an access key, or the subject of a JWT; empty without credentials. */
  readonly subject: string;
  readonly by: 'certificate' | 'key' | 'jwt' | 'none';
  /** What the roles claim of a JWT lists. */
  readonly roles?: readonly string[];
}

/** Somebody without credentials. */
export const NOBODY: Caller = { subject: '', by: 'none' };
