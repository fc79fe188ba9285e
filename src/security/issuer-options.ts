/** Configures which issuer's tokens are accepted, and where to find the keys that verify them. */
export interface IssuerOptions {
  readonly issuer: string;
  readonly audience: string;
  /**
   * A file or an http(s) URL with a JSON Web Key Set. If undefined, the URL is taken from the issuer's discovery
   * document.
   */
  readonly keys?: string | undefined;
  /** The claim that has the caller's roles. */
  readonly rolesClaim?: string | undefined;
  /**
   * Prepended to the `sub` claim, so that the subject cannot collide with the name of an access key or a certificate.
   */
  readonly subjectPrefix?: string | undefined;
}

export function isUrl(text: string): boolean {
  return /^https?:\/\//i.test(text);
}
