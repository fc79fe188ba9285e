import 'reflect-metadata';
import { webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';

/** The key algorithm. Every client accepts P-256 keys, whereas some refuse Ed25519 server certificates. */
const KEY_ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256' };
const SIGNATURE_ALGORITHM = { name: 'ECDSA', hash: 'SHA-256' };
const DAY_MS = 86_400_000;
/** How far certificates are backdated, because the clocks of other machines may be behind this one. */
const BACKDATED_MS = 3_600_000;
const SERIAL_BYTES = 16;

/** A certificate and its private key, in PEM. */
export interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateRequest {
  readonly commonName: string;
  /** The extended key usages: the roles that the certificate's holder may take in a TLS connection. */
  readonly uses: readonly ('serverAuth' | 'clientAuth')[];
  /** Host names and IP addresses. */
  readonly hosts?: readonly string[];
  readonly days: number;
  /** Start of the validity period, in milliseconds since the Unix epoch. Defaults to now. */
  readonly from?: number;
}

/** A certificate authority that signs certificates with its own key. */
export class Authority {
  private constructor(
    readonly pair: KeyPair,
    private readonly certificate: x509.X509Certificate,
    private readonly signingKey: webcrypto.CryptoKey,
  ) {}

  static async create(name: string, days: number): Promise<Authority> {
    const keys = await newKeys();
    const certificate = await x509.X509CertificateGenerator.createSelfSigned(
      {
        serialNumber: newSerial(),
        name: nameOf(name),
        ...validity(days),
        signingAlgorithm: SIGNATURE_ALGORITHM,
        keys,
        extensions: [
          new x509.BasicConstraintsExtension(true, 0, true),
          new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
          await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
        ],
      },
      webcrypto,
    );
    return new Authority({ cert: pem(certificate), key: await privatePem(keys) }, certificate, keys.privateKey);
  }

  /** Loads an authority. Throws if the certificate or the key is malformed. */
  static async load(pair: KeyPair): Promise<Authority> {
    const der = x509.PemConverter.decodeFirst(pair.key);
    const key = await webcrypto.subtle.importKey('pkcs8', der, KEY_ALGORITHM, true, ['sign']);
    return new Authority(pair, new x509.X509Certificate(pair.cert), key);
  }

  async issue(request: CertificateRequest): Promise<KeyPair> {
    const { commonName, days, from, hosts = [], uses } = request;
    const keys = await newKeys();
    const names = hosts.map((host) => ({ type: isIP(host) === 0 ? 'dns' : 'ip', value: host }) as const);
    const certificate = await x509.X509CertificateGenerator.create(
      {
        serialNumber: newSerial(),
        subject: nameOf(commonName),
        // Copy the name byte for byte, because Go does not find an issuer whose name is encoded differently.
        issuer: this.certificate.subjectName,
        ...validity(days, from),
        signingAlgorithm: SIGNATURE_ALGORITHM,
        publicKey: keys.publicKey,
        signingKey: this.signingKey,
        extensions: [
          new x509.BasicConstraintsExtension(false, undefined, true),
          new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
          new x509.ExtendedKeyUsageExtension(uses.map((use) => x509.ExtendedKeyUsage[use])),
          await x509.AuthorityKeyIdentifierExtension.create(this.certificate.publicKey, false, webcrypto),
          await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
          ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
        ],
      },
      webcrypto,
    );
    return { cert: pem(certificate), key: await privatePem(keys) };
  }
}

function nameOf(commonName: string): x509.Name {
  return new x509.Name([{ CN: [{ utf8String: commonName }] }]);
}

function validity(days: number, from = Date.now()): { readonly notBefore: Date; readonly notAfter: Date } {
  return { notBefore: new Date(from - BACKDATED_MS), notAfter: new Date(from + days * DAY_MS) };
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(KEY_ALGORITHM, true, ['sign', 'verify']);
}

function newSerial(): string {
  const bytes = webcrypto.getRandomValues(new Uint8Array(SERIAL_BYTES));
  // Make the serial number positive, and make sure that its DER encoding has the full length.
  bytes[0] = (bytes[0]! & 0x3f) | 0x40;
  return Buffer.from(bytes).toString('hex');
}

function pem(certificate: x509.X509Certificate): string {
  return `${certificate.toString('pem')}\n`;
}

async function privatePem(keys: webcrypto.CryptoKeyPair): Promise<string> {
  const der = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey);
  return `${x509.PemConverter.encode(der, 'PRIVATE KEY')}\n`;
}
