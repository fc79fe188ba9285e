import { X509Certificate } from 'node:crypto';
import type { EventLog } from '../platform/environment';
import { checkTlsMaterial, readTlsFiles, type TlsExpectations, type TlsMaterial } from './tls-material';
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

/**
 * The server or peer certificates, reloaded when their files change. If the new files are unusable, the old
 * certificates stay in use.
 */
export class LiveCertificates {
  private readonly listeners: ((material: TlsMaterial) => void)[] = [];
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

  /** Reads the files again and applies any changes. Never rejects. */
  async refresh(): Promise<void> {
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
    events.info(
      { file: files.cert, ends },
      `loaded new ${applyMaterial} certificates; open connections are not affected`,
    );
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
    const now = this.options.now();
    const expiryTimes = parsePemCertificates(this.currentMaterial.ca ?? EMPTY_BUFFER).map((certificate) =>
      Date.parse(certificate.validTo),
    );
    this.nextAuthorityExpiry = Math.min(...expiryTimes.filter((time) => time > now));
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

function isSame(a: TlsMaterial, b: TlsMaterial): boolean {
  return a.cert.equals(b.cert) && a.key.equals(b.key) && (a.ca ?? EMPTY_BUFFER).equals(b.ca ?? EMPTY_BUFFER);
}

const EMPTY_BUFFER = Buffer.alloc(0);
