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
  /** Prepended to the `sub` claim instead of TOKEN_PREFIX. */
  readonly subjectPrefix?: string | undefined;
  /**
   * Who checks that a certificate-bound token comes with its certificate. The node does unless this is `proxy`. A proxy that
   * ends TLS presents no certificate or its own, and the node cannot tell such a proxy from a client.
   */
  readonly bindingCheckedBy?: 'node' | 'proxy' | undefined;
}

export function isUrl(text: string): boolean {
  return /^https?:\/\//i.test(text);
}
