import { X509Certificate } from 'node:crypto';
import type { EventLog } from '../platform/environment';
import { checkTlsMaterial, readTlsFiles, type TlsFiles, type TlsMaterial, type TlsUse } from './tls-material';
import { certificatesIn } from './trust-anchors';

const DAY_MS = 86_400_000;
const WARN_DAYS = 30;

export interface LiveCertificatesOptions {
  readonly use: TlsUse;
  readonly files: TlsFiles;
  readonly nodeName: string;
  readonly events: Pick<EventLog, 'info' | 'warn'>;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
}

/** When the certificates of a file end, by the one that ends first. */
export interface CertificateEnd {
  readonly file: string;
  /** Milliseconds since the Unix epoch. */
  readonly endsAt: number;
}

/** The certificates of one use, as their files have them. Files that cannot be used change nothing. */
export class LiveCertificates {
  private readonly followers: ((material: TlsMaterial) => void)[] = [];
  /** A fault that was seen once may be a file that is being written. */
  private suspected = '';
  private told = '';
  private warnedOn = -1;
  private nextAuthorityExpiry = Infinity;

  private constructor(
    private readonly options: LiveCertificatesOptions,
    private current: TlsMaterial,
  ) {
    this.noteAuthorityExpiry();
  }

  /** Rejects with a TlsFileError if the node cannot start with these files. */
  static async open(options: LiveCertificatesOptions): Promise<LiveCertificates> {
    const material = await readTlsFiles(options.use, options.files);
    checkTlsMaterial(material, { ...options, now: options.now() });
    const certificates = new LiveCertificates(options, material);
    certificates.warnOfEnds();
    return certificates;
  }

  get events(): Pick<EventLog, 'info' | 'warn'> {
    return this.options.events;
  }

  get material(): TlsMaterial {
    return this.current;
  }

  /** Called with every later material. */
  follow(follower: (material: TlsMaterial) => void): void {
    this.followers.push(follower);
  }

  /** Looks at the files, and takes what has changed. Never rejects. */
  async refresh(): Promise<void> {
    const { events, files, now, use } = this.options;
    this.warnOfEnds();
    // An intermediate authority stays trusted until the TLS options are made again.
    if (now() >= this.nextAuthorityExpiry) this.use({ ...this.current });
    let material: TlsMaterial;
    try {
      material = await readTlsFiles(use, files);
      if (isSame(material, this.current)) return this.settle();
      checkTlsMaterial(material, { ...this.options, now: now() });
    } catch (error) {
      this.complain((error as Error).message);
      return;
    }
    this.settle();
    this.use(material);
    const ends = new X509Certificate(this.current.cert).validTo;
    events.info({ file: files.cert, ends }, `took new ${use} certificates; connections that are open go on`);
    this.warnedOn = -1;
    this.warnOfEnds();
  }

  ends(): CertificateEnd[] {
    const { files } = this.options;
    const { ca, cert } = this.current;
    const endOf = (file: string, pem: Buffer): CertificateEnd => ({
      file,
      endsAt: Math.min(...certificatesIn(pem).map((one) => Date.parse(one.validTo))),
    });
    return [endOf(files.cert, cert), ...(ca && files.ca !== undefined ? [endOf(files.ca, ca)] : [])];
  }

  private use(material: TlsMaterial): void {
    this.current = material;
    this.noteAuthorityExpiry();
    for (const follower of this.followers) follower(material);
  }

  private noteAuthorityExpiry(): void {
    const now = this.options.now();
    const times = certificatesIn(this.current.ca ?? NONE).map((one) => Date.parse(one.validTo));
    this.nextAuthorityExpiry = Math.min(...times.filter((time) => time > now));
  }

  private settle(): void {
    this.suspected = '';
    this.told = '';
  }

  private complain(message: string): void {
    if (message === this.told) return;
    if (message !== this.suspected) {
      this.suspected = message;
      return;
    }
    this.told = message;
    this.options.events.warn({}, `new certificates are not taken, the old ones stay in use: ${message}`);
  }

  /** Once a day. */
  private warnOfEnds(): void {
    const now = this.options.now();
    const today = Math.floor(now / DAY_MS);
    if (today === this.warnedOn) return;
    this.warnedOn = today;
    for (const { endsAt, file } of this.ends()) {
      const days = Math.floor((endsAt - now) / DAY_MS);
      if (days >= WARN_DAYS) continue;
      const when = endsAt <= now ? 'has expired' : `expires in ${days} days`;
      this.options.events.warn(
        { file, ends: new Date(endsAt).toISOString() },
        `a certificate ${when}: replace the file; the node takes it without a restart`,
      );
    }
  }
}

function isSame(a: TlsMaterial, b: TlsMaterial): boolean {
  return a.cert.equals(b.cert) && a.key.equals(b.key) && (a.ca ?? NONE).equals(b.ca ?? NONE);
}

const NONE = Buffer.alloc(0);
