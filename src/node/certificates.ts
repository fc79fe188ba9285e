import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { type EventLog } from '../platform/environment';
import { repeatWithoutOverlap } from '../platform/maintenance-timers';
import { insecureKeyMode } from '../platform/key-file-mode';
import { LiveCertificates, type CertificateExpiry } from '../security/live-certificates';
import type { TlsFiles, TlsUse } from '../security/tls-material';
import type { NodeConfig } from './config/node-config';

/** Interval at which the certificate files are reread. */
const RELOAD_INTERVAL_MS = 2_000;

function coversHost(certificate: X509Certificate, host: string): boolean {
  return (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
}

/** The certificates that this node presents to clients and to other nodes. */
export class NodeCertificates {
  private constructor(
    readonly server: LiveCertificates | undefined,
    readonly peer: LiveCertificates | undefined,
  ) {}

  /** Rejects with a StartupError if a file cannot be used. */
  static async open(config: NodeConfig, events: EventLog): Promise<NodeCertificates> {
    const open = (use: TlsUse, files: TlsFiles | undefined): Promise<LiveCertificates> | undefined =>
      files && LiveCertificates.open({ use, files, nodeName: config.nodeName, events, now: () => Date.now() });
    const certificates = new NodeCertificates(
      await open('server', config.serverTls),
      await open('peer', config.peerTls),
    );
    certificates.warnAboutProblems(config, events);
    return certificates;
  }

  /** Starts reloading the files when they change. Returns a function that stops watching. */
  watch(): () => void {
    return repeatWithoutOverlap(RELOAD_INTERVAL_MS, () => Promise.all(this.all().map((live) => live.refresh())));
  }

  /** Warns about problems that don't prevent startup but that the operator should fix. */
  private warnAboutProblems(config: NodeConfig, events: EventLog): void {
    for (const file of [config.serverTls?.key, config.peerTls?.key]) {
      const mode = file && insecureKeyMode(file);
      if (mode) events.warn({ file, mode }, `others can read this private key; run: chmod 600 ${file}`);
    }
    const { host } = config.advertiseRpcAddr ?? config.rpcAddr;
    if (!this.server || coversHost(new X509Certificate(this.server.material.cert), host)) return;
    events.warn(
      { host, file: config.serverTls?.cert },
      `clients are told to connect to ${host}, but the certificate does not name it, so they will refuse it`,
    );
  }

  ends(): CertificateExpiry[] {
    return this.all().flatMap((live) => live.ends());
  }

  private all(): LiveCertificates[] {
    return [this.server, this.peer].filter((live) => live !== undefined);
  }
}
