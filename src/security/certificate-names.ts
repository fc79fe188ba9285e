import type { PeerCertificate } from 'node:tls';

/**
 * Matches a URI. The pattern is strict, so that an access key name or a common name such as `shop:till` is not mistaken
 * for a URI.
 */
const URI_PATTERN = /^(?:[a-z][a-z0-9+.-]*:\/\/|urn:)[!-~]+$/i;

/** Returns the certificate's common name. Returns undefined if the certificate has no common name or more than one. */
export function commonNameOf(certificate: PeerCertificate): string | undefined {
  // Node.js returns an array if there are several common names, and omits `subject` if the certificate has none.
  const name: unknown = (certificate as Partial<PeerCertificate>).subject?.CN;
  return typeof name === 'string' && name !== '' ? name : undefined;
}

/** The URI among the subject alternative names, such as a SPIFFE ID. Undefined if there is none, or several. */
export function uriOf({ subjectaltname = '' }: PeerCertificate): string | undefined {
  // Splitting at commas is safe: Node.js writes a name with a comma or a quote as a JSON string, and escapes the comma.
  const [name, ...extraUris] = subjectaltname.split(', ').filter((entry) => entry.startsWith('URI:'));
  if (name === undefined || extraUris.length > 0) return undefined;
  const text = name.slice('URI:'.length);
  const uri = text.startsWith('"') ? (JSON.parse(text) as string) : text;
  return URI_PATTERN.test(uri) ? uri : undefined;
}

/**
 * Whether the certificate identifies the given node, by its common name or by a URI that ends in `/NODE`. An authority
 * that issues URIs usually signs certificates for many services. The part of the URI before `/NODE` must therefore be
 * the same as in this node's own certificate.
 */
export function identifiesNode(
  certificate: PeerCertificate,
  nodeName: string,
  ownCertificate: PeerCertificate,
): boolean {
  if (commonNameOf(certificate) === nodeName) return true;
  const prefix = uriOf(ownCertificate)?.match(/^[^/]+\/\/[^/]+\/(?:.*\/)?/)?.[0];
  return prefix !== undefined && uriOf(certificate) === `${prefix}${nodeName}`;
}
