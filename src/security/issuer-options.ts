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
  /**
   * Whether a certificate-bound token needs its certificate on the connection to this node. It is off by default, because
   * a proxy that ends TLS presents no certificate or its own, and the node cannot tell such a proxy from a client.
   */
  readonly checksCertificateBinding?: boolean;
}

export function isUrl(text: string): boolean {
  return /^https?:\/\//i.test(text);
}
