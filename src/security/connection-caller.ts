import { createHash } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { type PeerCertificate, TLSSocket } from 'node:tls';
import { SUBJECT_MAX_BYTES } from '../log/chunk';
import { ANONYMOUS, type Caller } from './caller';
import { commonNameOf, uriOf } from './certificate-names';
import { verificationErrorOf } from './tls-errors';

/** The caller's identity as established by the connection alone. */
export interface ConnectionCaller extends Caller {
  readonly encrypted: boolean;
  /**
   * Why the client's certificate was not accepted. Undefined if the certificate is valid or the client presented no
   * certificate.
   */
  readonly certificateError?: string;
  /** Set if the certificate failed verification, rather than only lacking a usable name. */
  readonly isUntrusted?: true;
  /** The SHA-256 hash of the client's certificate in base64url, even if the certificate was not accepted. */
  readonly thumbprint?: string;
}

/** Returns the caller that a connection's client certificate identifies. Call it after the TLS handshake. */
export function callerOfCertificate(socket: Duplex): ConnectionCaller {
  if (!(socket instanceof TLSSocket)) return { ...ANONYMOUS, encrypted: false };
  const certificate = socket.getPeerCertificate();
  // Node.js returns an empty object if the client presented no certificate.
  if (Object.keys(certificate).length === 0) return { ...ANONYMOUS, encrypted: true };
  const thumbprint = createHash('sha256').update(certificate.raw).digest('base64url');
  return { thumbprint, ...holderOf(certificate, socket) };
}

function holderOf(certificate: PeerCertificate, socket: TLSSocket): ConnectionCaller {
  const untrusted = verificationErrorOf(socket, certificate);
  if (untrusted !== undefined) return { ...ANONYMOUS, encrypted: true, certificateError: untrusted, isUntrusted: true };
  const subject = commonNameOf(certificate) ?? uriOf(certificate);
  if (subject === undefined) {
    const certificateError = 'it has neither exactly one common name nor exactly one URI as subject alternative name';
    return { ...ANONYMOUS, encrypted: true, certificateError };
  }
  if (Buffer.byteLength(subject) > SUBJECT_MAX_BYTES) {
    return { ...ANONYMOUS, encrypted: true, certificateError: `its name is longer than ${SUBJECT_MAX_BYTES} bytes` };
  }
  return { subject, by: 'certificate', encrypted: true };
}
