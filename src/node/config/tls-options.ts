import { formatAddress, type Address } from '../../discovery/address';
import type { TlsFiles } from '../../security/tls-material';
import { isWildcard, OptionError } from './units';
import { isLoopback } from '../../platform/loopback';

type TlsFlags = Readonly<Partial<Record<`${'server' | 'peer'}-tls-${'cert' | 'key' | 'ca'}-file`, string | undefined>>>;

/** Returns the TLS files for client connections. The CA file is optional; without it, clients need a token. */
export function serverTlsOf(flags: TlsFlags): TlsFiles | undefined {
  const [cert, key, ca] = [flags['server-tls-cert-file'], flags['server-tls-key-file'], flags['server-tls-ca-file']];
  if (cert === undefined && key === undefined && ca === undefined) return undefined;
  if (cert === undefined || key === undefined) {
    throw missingFlagError(
      cert === undefined ? 'server-tls-cert-file' : 'server-tls-key-file',
      'a certificate and its key',
    );
  }
  return ca === undefined ? { cert, key } : { cert, key, ca };
}

/** Returns the TLS files for connections between nodes, which always use mutual TLS. */
export function peerTlsOf(flags: TlsFlags): Required<TlsFiles> | undefined {
  const [cert, key, ca] = [flags['peer-tls-cert-file'], flags['peer-tls-key-file'], flags['peer-tls-ca-file']];
  if (cert === undefined && key === undefined && ca === undefined) return undefined;
  if (cert !== undefined && key !== undefined && ca !== undefined) return { cert, key, ca };
  const missingPart = cert === undefined ? 'cert' : key === undefined ? 'key' : 'ca';
  throw missingFlagError(`peer-tls-${missingPart}-file`, 'a certificate, its key and the authority of all nodes');
}

function missingFlagError(flag: string, needed: string): OptionError {
  return new OptionError(`--${flag} is missing: TLS needs ${needed}`);
}

interface ExposureConfig {
  readonly nodeName: string;
  readonly bindAddr: Address;
  readonly rpcAddr: Address;
  readonly httpAddr: Address | undefined;
  readonly advertiseAddr?: Address | undefined;
  readonly advertiseRpcAddr?: Address | undefined;
  readonly serverTls: TlsFiles | undefined;
  readonly peerTls: TlsFiles | undefined;
  readonly insecure: boolean;
}

/** Checks that a node without TLS listens only on loopback addresses. The check does not apply if --insecure is set. */
export function checkExposure(config: ExposureConfig): void {
  const { bindAddr, httpAddr, insecure, nodeName, peerTls, rpcAddr, serverTls } = config;
  if (insecure) return;
  const [forClients, forPeers] = ['--server-tls-cert-file', '--peer-tls-cert-file'];
  const listMissingFlags = (...flags: (string | false)[]): string =>
    flags.filter((flag) => flag !== false).join(' and ');
  const listeners = [
    ['rpc-addr', rpcAddr, listMissingFlags(!serverTls && forClients, !peerTls && forPeers)],
    ['http-addr', httpAddr, listMissingFlags(!serverTls && forClients)],
    ['bind-addr', bindAddr, listMissingFlags(!peerTls && forPeers)],
  ] as const;
  for (const [name, address, flags] of listeners) {
    if (!address || isLoopback(address.host) || flags === '') continue;
    const host = isWildcard(address.host) ? (config.advertiseRpcAddr ?? config.advertiseAddr)?.host : address.host;
    throw new OptionError(
      `--${name}: ${formatAddress(address)} is not loopback and there is no TLS (${flags}); anyone who reaches it could ` +
        `move money. "ledger-node certs node ${nodeName}=${host ?? 'HOST'}" makes what the node needs, and ` +
        '"ledger-node certs client NAME" what a client needs. Or bind to 127.0.0.1, or pass --insecure',
    );
  }
}
