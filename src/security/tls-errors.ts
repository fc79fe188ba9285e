import type { PeerCertificate, TLSSocket } from 'node:tls';

const UNKNOWN_ISSUER = 'another authority signed it, or its intermediate certificate was not sent';

/** Explanations of OpenSSL's error codes for operators. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: 'it has expired',
  CERT_NOT_YET_VALID: 'it is not valid yet',
  CERT_REVOKED: 'it was revoked',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'it is self-signed, and this authority is not trusted here',
  SELF_SIGNED_CERT_IN_CHAIN: 'another authority signed it',
  UNABLE_TO_GET_ISSUER_CERT: 'another authority signed it',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNKNOWN_ISSUER,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNKNOWN_ISSUER,
  CERT_SIGNATURE_FAILURE: 'another authority signed it',
  INVALID_PURPOSE: 'it was made for another use (extended key usage)',
};

/** Returns a clause such as "it has expired". `error` is an error code, or an Error that has one. */
export function describeTlsError(error: unknown): string {
  const code = error instanceof Error ? ((error as NodeJS.ErrnoException).code ?? error.message) : String(error);
  return DESCRIPTIONS[code] ?? (error instanceof Error ? error.message : code);
}

/** Returns why the other end's certificate is not trusted. A resumed session keeps the verdict of its first handshake. */
export function verificationErrorOf(socket: TLSSocket, certificate: PeerCertificate): string | undefined {
  if (!socket.authorized) return describeTlsError(socket.authorizationError);
  return Date.parse(certificate.valid_to) > Date.now() ? undefined : describeTlsError('CERT_HAS_EXPIRED');
}

/** Whether the code says that the certificate of the other end was not accepted. */
export function isCertificateError(error: Error): boolean {
  return ((error as NodeJS.ErrnoException).code ?? '') in DESCRIPTIONS;
}
