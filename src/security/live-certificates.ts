import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import type { EventLog } from '../platform/environment';
import { checkTlsMaterial, isSignedBy, readTlsFiles, type TlsExpectations, type TlsMaterial } from './tls-material';
import { parsePemCertificates } from '../platform/trust-anchors';

const DAY_MS = 86_400_000;
const WARN_DAYS = 30;

export interface LiveCertificatesOptions extends Omit<TlsExpectations, 'now'> {
  readonly events: Pick<EventLog, 'info' | 'warn'>;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/** The earliest expiry time of the certificates in a file. */
export interface CertificateExpiry {
  readonly file: string;
  /** Milliseconds since the Unix epoch. */
  readonly expiresAt: number;
}

/** When and with which authorities a connection was last verified. Times are milliseconds since the Unix epoch. */
interface Trust {
  material: TlsMaterial;
  readonly since: number;
  /** When a certificate of the chain next expires. Most connections are short, so the first refresh computes it. */
  until?: number;
}

/**
 * The server or peer certificates, reloaded when their files change. If the new files are unusable, the old
 * certificates stay in use. TLS checks the other end only in the handshake, so this class also closes the connections
 * whose certificate has since expired or lost its authority.
 */
export class LiveCertificates {
  private readonly listeners: ((material: TlsMaterial) => void)[] = [];
  private readonly connections = new Map<TLSSocket, Trust>();
  /** An error that has occurred only once. The error is not logged yet, because the file may still be being written. */
  private unconfirmedError = '';
  private loggedError = '';
  private lastWarningDay = -1;
  private nextAuthorityExpiry = Infinity;

  private constructor(
    private readonly options: LiveCertificatesOptions,
    private currentMaterial: TlsMaterial,
  ) {
    this.noteAuthorityExpiry();
  }

  /** Loads the certificates. Rejects with a TlsFileError if the node cannot start with these files. */
  static async open(options: LiveCertificatesOptions): Promise<LiveCertificates> {
    const material = await readTlsFiles(options.use, options.files);
    checkTlsMaterial(material, { ...options, now: options.now() });
    const certificates = new LiveCertificates(options, material);
    certificates.warnOfExpiry();
    return certificates;
  }

  get events(): Pick<EventLog, 'info' | 'warn'> {
    return this.options.events;
  }

  get material(): TlsMaterial {
    return this.currentMaterial;
  }

  /** Registers a listener that is called whenever the certificates are replaced. */
  onChange(listener: (material: TlsMaterial) => void): void {
    this.listeners.push(listener);
  }

  /**
   * Registers a connection after its handshake.
   * @param material what was in use when the handshake began
   */
  watch(socket: TLSSocket, material: TlsMaterial): void {
    if (!socket.authorized || socket.destroyed) return;
    this.connections.set(socket, { material, since: this.options.now() });
    socket.once('close', () => this.connections.delete(socket));
  }

  /** Reads the files again, applies any changes, and closes the connections that would now be refused. Never rejects. */
  async refresh(): Promise<void> {
    await this.reload();
    this.closeUntrustedConnections();
  }

  private closeUntrustedConnections(): void {
    const { options } = this;
    const now = options.now();
    const isCurrent = ({ validTo }: X509Certificate): boolean => Date.parse(validTo) > now;
    const parsed = new Map<TlsMaterial, X509Certificate[]>();
    const authoritiesOf = (material: TlsMaterial): X509Certificate[] =>
      parsed.getOrInsertComputed(material, ({ ca = EMPTY_BUFFER }) => parsePemCertificates(ca).filter(isCurrent));
    const keepsAuthorities = new Map([[this.material, true]]);
    const isKept = (material: TlsMaterial): boolean =>
      authoritiesOf(material).every((old) => authoritiesOf(this.material).some(({ raw }) => raw.equals(old.raw)));
    const closed: string[] = [];
    for (const [socket, trust] of this.connections) {
      if (socket.destroyed) continue;
      trust.until ??= nextExpiryOf(chainOf(socket), trust.since);
      // A resumed session lacks the intermediate certificates, so the chain is checked only if there is a reason.
      if (now < trust.until && keepsAuthorities.getOrInsertComputed(trust.material, isKept)) {
        trust.material = this.material;
        continue;
      }
      const [leaf, ...issuers] = chainOf(socket);
      if (leaf && isCurrent(leaf) && isSignedBy(leaf, issuers.filter(isCurrent), authoritiesOf(this.material)))
        this.connections.set(socket, { material: this.material, since: now });
      else {
        closed.push(`${socket.remoteAddress}:${socket.remotePort}`);
        socket.destroy();
      }
    }
    if (closed.length === 0) return;
    const message = `closed the connections whose certificate has expired or has no authority in ${options.files.ca}`;
    options.events.warn({ connections: closed.length, first: closed[0] }, message);
  }

  private async reload(): Promise<void> {
    const { events, files, now, use: applyMaterial } = this.options;
    this.warnOfExpiry();
    // An expired intermediate authority stays trusted until the TLS options are rebuilt, so force a rebuild.
    if (now() >= this.nextAuthorityExpiry) this.applyMaterial({ ...this.currentMaterial });
    let material: TlsMaterial;
    try {
      material = await readTlsFiles(applyMaterial, files);
      if (isSame(material, this.currentMaterial)) return this.clearErrors();
      checkTlsMaterial(material, { ...this.options, now: now() });
    } catch (error) {
      this.reportError((error as Error).message);
      return;
    }
    this.clearErrors();
    this.applyMaterial(material);
    const ends = new X509Certificate(this.currentMaterial.cert).validTo;
    events.info({ file: files.cert, ends }, `loaded new ${applyMaterial} certificates`);
    this.lastWarningDay = -1;
    this.warnOfExpiry();
  }

  ends(): CertificateExpiry[] {
    const { files } = this.options;
    const { ca, cert } = this.currentMaterial;
    const expiryOf = (file: string, pem: Buffer): CertificateExpiry => ({
      file,
      expiresAt: Math.min(...parsePemCertificates(pem).map((certificate) => Date.parse(certificate.validTo))),
    });
    return [expiryOf(files.cert, cert), ...(ca && files.ca !== undefined ? [expiryOf(files.ca, ca)] : [])];
  }

  private applyMaterial(material: TlsMaterial): void {
    this.currentMaterial = material;
    this.noteAuthorityExpiry();
    for (const listener of this.listeners) listener(material);
  }

  private noteAuthorityExpiry(): void {
    const authorities = parsePemCertificates(this.currentMaterial.ca ?? EMPTY_BUFFER);
    this.nextAuthorityExpiry = nextExpiryOf(authorities, this.options.now());
  }

  private clearErrors(): void {
    this.unconfirmedError = '';
    this.loggedError = '';
  }

  private reportError(message: string): void {
    if (message === this.loggedError) return;
    if (message !== this.unconfirmedError) {
      this.unconfirmedError = message;
      return;
    }
    this.loggedError = message;
    this.options.events.warn({}, `could not load the new certificates, so the old ones stay in use: ${message}`);
  }

  /** Warns about certificates that have expired or will expire soon, at most once a day. */
  private warnOfExpiry(): void {
    const now = this.options.now();
    const today = Math.floor(now / DAY_MS);
    if (today === this.lastWarningDay) return;
    this.lastWarningDay = today;
    for (const { expiresAt, file } of this.ends()) {
      const daysLeft = Math.floor((expiresAt - now) / DAY_MS);
      if (daysLeft >= WARN_DAYS) continue;
      const expiryText = expiresAt <= now ? 'has expired' : `expires in ${daysLeft} days`;
      this.options.events.warn(
        { file, ends: new Date(expiresAt).toISOString() },
        `a certificate ${expiryText}: replace the file; the node loads it without a restart`,
      );
    }
  }
}

/** Returns the other end's certificate, followed by its issuers. A root refers to itself. */
function chainOf(socket: TLSSocket): X509Certificate[] {
  const chain = new Set<DetailedPeerCertificate>();
  let next: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  for (; next?.raw && !chain.has(next); next = next.issuerCertificate) chain.add(next);
  return [...chain].map(({ raw }) => new X509Certificate(raw));
}

function nextExpiryOf(certificates: readonly X509Certificate[], after: number): number {
  return Math.min(...certificates.map(({ validTo }) => Date.parse(validTo)).filter((time) => time > after));
}

function isSame(a: TlsMaterial, b: TlsMaterial): boolean {
  return a.cert.equals(b.cert) && a.key.equals(b.key) && (a.ca ?? EMPTY_BUFFER).equals(b.ca ?? EMPTY_BUFFER);
}

const EMPTY_BUFFER = Buffer.alloc(0);
