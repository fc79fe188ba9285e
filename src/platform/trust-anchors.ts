/**
 * OpenSSL accepts a chain only if it ends at a self-signed certificate, or at a certificate with explicit trust
 * settings. Vault and cert-manager hand out an intermediate certificate as the authority, so this module adds trust
 * settings to such a certificate. The Node.js option `allowPartialTrustChain` would have the same effect, but neither
 * `tls.Server` nor gRPC passes that option on.
 */
import { X509Certificate } from 'node:crypto';

/** Extended key usages. */
export const SERVER_AUTH = '1.3.6.1.5.5.7.3.1';
export const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';
const DER_OF_USAGE: ReadonlyMap<string, Buffer> = new Map([
  [SERVER_AUTH, Buffer.from('06082b06010505070301', 'hex')],
  [CLIENT_AUTH, Buffer.from('06082b06010505070302', 'hex')],
]);
const DER_SEQUENCE = 0x30;
const CERTIFICATE_PATTERN = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

/** The certificates in a PEM file, in their order. Throws if one of them is damaged. */
export function parsePemCertificates(pem: Buffer): X509Certificate[] {
  return [...pem.toString('latin1').matchAll(CERTIFICATE_PATTERN)].map(([block]) => new X509Certificate(block));
}

export function isIssuedBy(child: X509Certificate, issuer: X509Certificate): boolean {
  return child.checkIssued(issuer) && child.verify(issuer.publicKey);
}

/**
 * Converts a CA file for the TLS option `ca`, so that an intermediate authority is trusted without its root. Other
 * authorities under that root are not trusted. Throws if a certificate is malformed.
 */
export function withTrustAnchors(pem: Buffer): Buffer {
  const allCertificates = parsePemCertificates(pem);
  let nextIndex = 0;
  const text = pem.toString('latin1').replace(CERTIFICATE_PATTERN, (original) => {
    const certificate = allCertificates[nextIndex++]!;
    // OpenSSL does not check the dates of a trusted certificate that is not self-signed.
    const isCurrent = Date.parse(certificate.validTo) > Date.now();
    const lacksIssuer = certificate.ca && !allCertificates.some((issuer) => isIssuedBy(certificate, issuer));
    return (isCurrent && lacksIssuer ? asTrustedCertificate(certificate) : undefined) ?? original;
  });
  return Buffer.from(text, 'latin1');
}

/**
 * Converts a certificate to the format of `openssl x509 -addtrust`: the certificate, followed by the usages for which
 * it is trusted.
 */
function asTrustedCertificate(certificate: X509Certificate): string | undefined {
  // Trust settings override the authority's extended key usage, so the settings must not allow more than the extended
  // key usage allows.
  const allowedUsages = (certificate.keyUsage as readonly string[] | undefined) ?? [SERVER_AUTH, CLIENT_AUTH];
  const usages = [...DER_OF_USAGE].filter(([usage]) => allowedUsages.includes(usage)).map(([, der]) => der);
  if (usages.length === 0) return undefined;
  const der = Buffer.concat([certificate.raw, encodeShortDerSequence(encodeShortDerSequence(Buffer.concat(usages)))]);
  const lines = der.toString('base64').match(/.{1,64}/g)!;
  return ['-----BEGIN TRUSTED CERTIFICATE-----', ...lines, '-----END TRUSTED CERTIFICATE-----'].join('\n');
}

/** Encodes a DER sequence with a one-byte length, so the content must be shorter than 128 bytes. */
function encodeShortDerSequence(content: Buffer): Buffer {
  return Buffer.concat([Buffer.of(DER_SEQUENCE, content.length), content]);
}
