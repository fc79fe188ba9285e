/** An identity provider that signs tokens, with its public keys in a file. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type CryptoKey, exportJWK, generateKeyPair, type JWTPayload, SignJWT } from 'jose';
import { fullPolicy } from '../../support/policy-access';

export const ISSUER = 'https://id.example.com';
export const AUDIENCE = 'ledger';

export class TokenIssuer {
  private constructor(
    readonly folder: string,
    private key: CryptoKey,
  ) {}

  static async create(): Promise<TokenIssuer> {
    const folder = mkdtempSync(join(tmpdir(), 'issuer-'));
    const { privateKey } = await generateKeyPair('ES256');
    const issuer = new TokenIssuer(folder, privateKey);
    await issuer.changeKey();
    return issuer;
  }

  get keys(): string {
    return join(this.folder, 'keys.json');
  }

  /** Returns the flags of a node that accepts these tokens, and gives the subjects and the certificate `root` every permission. */
  nodeFlags(...subjects: readonly string[]): string[] {
    const policy = join(this.folder, 'policy.csv');
    writeFileSync(policy, fullPolicy('root', ...subjects.map((subject) => `oidc:${subject}`)));
    return [
      '--oidc-issuer',
      ISSUER,
      '--oidc-audience',
      AUDIENCE,
      '--oidc-keys',
      this.keys,
      '--acl-policy-file',
      policy,
    ];
  }

  async changeKey(): Promise<void> {
    const { privateKey, publicKey } = await generateKeyPair('ES256');
    this.key = privateKey;
    writeFileSync(this.keys, JSON.stringify({ keys: [{ ...(await exportJWK(publicKey)), alg: 'ES256' }] }));
  }

  /** @param seconds how long from now the token is valid */
  token(subject: string, seconds = 600, claims: JWTPayload = {}, typ?: string): Promise<string> {
    return new SignJWT({ iss: ISSUER, aud: AUDIENCE, sub: subject, ...claims })
      .setProtectedHeader({ alg: 'ES256', typ })
      .setExpirationTime(Math.floor(Date.now() / 1000) + seconds)
      .sign(this.key);
  }

  remove(): void {
    rmSync(this.folder, { recursive: true });
  }
}
