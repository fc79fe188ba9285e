import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { createSecureContext, type PeerCertificate } from 'node:tls';
import { StartupError } from '../platform/startup-error';
import { commonNameOf, identifiesNode, uriOf } from './certificate-names';
import {
  parsePemCertificates,
  CLIENT_AUTH,
  isIssuedBy,
  SERVER_AUTH,
  withTrustAnchors,
} from '../platform/trust-anchors';

/**
 * The purpose of a set of certificate, key and CA files. The value is also the prefix of the flags for these files, as
 * in `--server-tls-cert-file`.
 */
export type TlsUse = 'server' | 'peer';

export interface TlsFiles {
  readonly cert: string;
  readonly key: string;
  readonly ca?: string;
}

/** The contents of the files, in PEM. */
export interface TlsMaterial {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca?: Buffer;
}

const MAX_FILE_BYTES = 1 << 20;
/** Caches the TLS options, because every connection to a peer needs them. */
const tlsOptionsCache = new WeakMap<TlsMaterial, TlsMaterial>();

/** Thrown if certificates or a key cannot be used. The message names the file and says what to do. */
export class TlsFileError extends StartupError {
  constructor(use: TlsUse, part: keyof TlsFiles, file: string, message: string) {
    super(`--${use}-tls-${part}-file ${file}: ${message}`, 2);
  }
}

/** Reads the server or peer files. Rejects with TlsFileError if one of them cannot be read. */
export async function readTlsFiles(use: TlsUse, files: TlsFiles): Promise<TlsMaterial> {
  const read = async (part: keyof TlsFiles, file: string): Promise<Buffer> => {
    try {
      const bytes = await readFile(file);
      if (bytes.length > MAX_FILE_BYTES) throw new Error('it is larger than 1 MiB');
      return bytes;
    } catch (error) {
      throw new TlsFileError(use, part, file, `cannot be read: ${(error as Error).message}`);
    }
  };
  // The files are read in order, so that the error always names the same file if several are unreadable.
  const cert = await read('cert', files.cert);
  const key = await read('key', files.key);
  return files.ca === undefined ? { cert, key } : { cert, key, ca: await read('ca', files.ca) };
}

/** The options for a TLS server or client. The material must have passed `checkTlsMaterial`. */
export function tlsOptionsOf(material: TlsMaterial): TlsMaterial {
  if (material.ca === undefined) return material;
  const options = tlsOptionsCache.get(material) ?? { ...material, ca: withTrustAnchors(material.ca) };
  tlsOptionsCache.set(material, options);
  return options;
}

export interface TlsExpectations {
  readonly use: TlsUse;
  readonly files: TlsFiles;
  readonly nodeName: string;
  /** Milliseconds since the Unix epoch. */
  readonly now: number;
}

/** Throws TlsFileError if the material is unusable: malformed, expired, mismatched, or issued to another node. */
export function checkTlsMaterial(material: TlsMaterial, expected: TlsExpectations): void {
  const { files, nodeName, now, use } = expected;
  const fail = (part: keyof TlsFiles, message: string): never => {
    throw new TlsFileError(use, part, files[part] ?? '', message);
  };
  const renewalAdvice = `Make a new one, for example with "ledger-node certs node ${nodeName}"`;
  const chain = parseCertificates(material.cert, (reason) => fail('cert', reason));
  const leaf = chain[0]!;
  if (Date.parse(leaf.validTo) <= now) fail('cert', `it expired on ${leaf.validTo}. ${renewalAdvice}`);
  if (Date.parse(leaf.validFrom) > now) {
    fail('cert', `it is not valid before ${leaf.validFrom}. Check the clock of this machine`);
  }
  checkKey(leaf, material.key, (reason) => fail('key', reason));
  try {
    createSecureContext(material);
  } catch (error) {
    fail('cert', `OpenSSL rejects it: ${(error as Error).message}`);
  }
  if (material.ca === undefined) return;
  const authorities = parseCertificates(material.ca, (reason) => fail('ca', reason));
  if (authorities.every((certificate) => Date.parse(certificate.validTo) <= now)) {
    fail('ca', `every authority in it has expired, the last one on ${authorities.at(-1)!.validTo}`);
  }
  if (!authorities.some((certificate) => certificate.ca || certificate.subject === certificate.issuer)) {
    fail('ca', 'it contains no authority (CA:TRUE). Give the certificate of the issuer, not one that it has issued');
  }
  if (use !== 'peer') return;
  const leafFields = leaf.toLegacyObject();
  const problem = peerCertificateProblem(leafFields, nodeName, leafFields);
  if (problem !== undefined) fail('cert', `${problem}. ${renewalAdvice}`);
  if (!isSignedBy(leaf, chain.slice(1), authorities)) {
    const advice = 'If an intermediate authority signed it, append its certificate to this file';
    fail('cert', `no authority in ${files.ca} has signed it, so the other nodes would refuse it. ${advice}`);
  }
  const isCurrent = (certificate: X509Certificate): boolean => Date.parse(certificate.validTo) > now;
  if (!isSignedBy(leaf, chain.slice(1).filter(isCurrent), authorities.filter(isCurrent))) {
    fail('cert', 'an authority in its chain has expired, so the other nodes would refuse it');
  }
}

function parseCertificates(pem: Buffer, fail: (reason: string) => never): readonly X509Certificate[] {
  let parsedCertificates: X509Certificate[] = [];
  try {
    parsedCertificates = parsePemCertificates(pem);
  } catch (error) {
    fail(`it contains a damaged certificate: ${(error as Error).message}`);
  }
  return parsedCertificates.length > 0
    ? parsedCertificates
    : fail('there is no certificate in PEM format in it ("-----BEGIN CERTIFICATE-----")');
}

function checkKey(leaf: X509Certificate, pem: Buffer, fail: (reason: string) => never): void {
  let key: KeyObject;
  try {
    key = createPrivateKey(pem);
  } catch {
    return fail('there is no private key in PEM format in it; keys with a passphrase are not supported');
  }
  if (!leaf.checkPrivateKey(key))
    fail('this key does not belong to the certificate. Use the key and certificate that were generated together');
}

/**
 * Returns why a certificate does not authenticate its holder as the named node, or undefined if there is no problem.
 * The certificate must name the node and allow both server and client authentication. A client certificate allows only
 * client authentication, so it is never accepted from a peer, even if one authority signs both kinds.
 * @param ownCertificate this node's own certificate
 */
export function peerCertificateProblem(
  certificate: PeerCertificate,
  nodeName: string,
  ownCertificate: PeerCertificate,
): string | undefined {
  if (!identifiesNode(certificate, nodeName, ownCertificate)) {
    const name = commonNameOf(certificate);
    const uri = name === undefined ? uriOf(certificate) : undefined;
    const rule = uri === undefined ? '' : ' (the URIs of nodes differ only in their last segment, which is the name)';
    return `it names "${name ?? uri ?? ''}", not the node "${nodeName}"${rule}`;
  }
  // Node.js omits this field if the certificate has no extended key usage.
  const usages = certificate.ext_key_usage;
  if (usages?.includes(SERVER_AUTH) === true && usages.includes(CLIENT_AUTH)) return undefined;
  return 'it is not for peers: its extended key usage must have both serverAuth and clientAuth';
}

export function isSignedBy(
  leaf: X509Certificate,
  intermediates: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): boolean {
  let current = leaf;
  for (let depth = 0; depth <= intermediates.length; depth += 1) {
    if (authorities.some((certificate) => isIssuedBy(current, certificate))) return true;
    const nextIssuer = intermediates.find((certificate) => isIssuedBy(current, certificate));
    if (nextIssuer === undefined) return false;
    current = nextIssuer;
  }
  return false;
}
