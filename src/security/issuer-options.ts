/** Whose tokens count, and where the keys are that check them. */
export interface IssuerOptions {
  readonly issuer: string;
  readonly audience: string;
  /** A file or an http(s) URL with a JSON Web Key Set. Undefined: the discovery document of the issuer names the URL. */
  readonly keys?: string | undefined;
  /** The claim that has the caller's roles. */
  readonly rolesClaim?: string | undefined;
  /** Put before the claim `sub`, so that it cannot be the name of an access key or a certificate. */
  readonly subjectPrefix?: string | undefined;
}

export function isUrl(text: string): boolean {
  return /^https?:\/\//i.test(text);
}
