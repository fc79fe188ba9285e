import { connect, type PeerCertificate, TLSSocket } from 'node:tls';
import type { Duplex } from 'node:stream';
import type { Admission } from '../raft/transport';
import { describeTlsError, isCertificateError, verificationErrorOf } from './tls-errors';
import type { LiveCertificates } from './live-certificates';
import { tlsOptionsOf, peerCertificateProblem } from './tls-material';

/**
 * The dialing side of TLS between nodes. Resolves after the handshake, once the other end has presented a certificate
 * from the peer authority. Later, when the peer has sent its node name, `admitPeer` checks that the certificate belongs
 * to that node.
 */
export function securePeer(
  socket: Duplex,
  certificates: Pick<LiveCertificates, 'material' | 'watch'>,
): Promise<Duplex> {
  const { material } = certificates;
  return new Promise((resolve, reject) => {
    const tlsSocket = connect({
      ...tlsOptionsOf(material),
      socket,
      minVersion: 'TLSv1.3',
      // Skip the host name check: the certificate identifies a node, and the address is only where gossip last saw that
      // node.
      checkServerIdentity: () => undefined,
    });
    tlsSocket.once('secureConnect', () => {
      certificates.watch(tlsSocket, material);
      resolve(tlsSocket);
    });
    tlsSocket.once('error', (error: Error) => reject(new Error(describeHandshakeError(error), { cause: error })));
    tlsSocket.once('close', () => reject(new Error('the peer closed the connection during the TLS handshake')));
  });
}

function describeHandshakeError(error: Error): string {
  if (isCertificateError(error)) return `the peer's certificate is refused: ${describeTlsError(error)}`;
  return `no TLS with the peer: ${error.message}. It may run without --peer-tls-cert-file`;
}

/** Admits a peer if the peer's certificate belongs to the node `nodeName`. */
export function admitPeer(nodeName: string, connection: Duplex): Admission {
  const refusedAdmission = (reason: string): Admission => ({ ok: false, reason });
  if (!(connection instanceof TLSSocket)) {
    return refusedAdmission(
      `nodes of this cluster use TLS: start "${nodeName}" with --peer-tls-cert-file, -key-file and -ca-file`,
    );
  }
  const certificate = connection.getPeerCertificate();
  if (Object.keys(certificate).length === 0) return refusedAdmission(`"${nodeName}" presented no certificate`);
  const problem =
    verificationErrorOf(connection, certificate) ??
    peerCertificateProblem(certificate, nodeName, connection.getCertificate() as PeerCertificate);
  return problem === undefined
    ? { ok: true }
    : refusedAdmission(`the certificate of "${nodeName}" is refused: ${problem}`);
}
