import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface FolderLocation {
  readonly kind: 'folder';
  readonly path: string;
}

export interface BucketLocation {
  readonly kind: 's3';
  readonly bucket: string;
  /** The prefix of all object keys. It is either empty or ends with a slash. */
  readonly prefix: string;
  /** The URL of the server, or undefined for Amazon S3. */
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  /** Set if the AWS SDK finds the credentials. Otherwise they come from three environment variables. */
  readonly credentials?: 'chain';
}

export type ArchiveLocation = FolderLocation | BucketLocation;

const USAGE_HINT = 'write a folder, or s3://bucket/prefix with an optional ?endpoint=URL&region=NAME&credentials=chain';
const PARAMETERS = ['endpoint', 'region', 'credentials'];
const BUCKET_PATTERN = /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/;
const PREFIX_PATTERN = /^([\w-][\w.-]*\/)*$/;

/** Whether the text begins with a URL scheme. If it does not, the text is a path. */
export function hasScheme(text: string): boolean {
  return /^[a-z][a-z0-9+.-]+:\/\//i.test(text);
}

/**
 * Parses an archive URL. Returns the location or an error message. The message never quotes the URL, because the URL
 * may contain a secret.
 */
export function parseArchiveUrl(text: string): ArchiveLocation | string {
  if (text.trim() === '') return USAGE_HINT;
  if (!hasScheme(text)) return { kind: 'folder', path: resolve(text) };
  if (!URL.canParse(text)) return `it is not a URL: ${USAGE_HINT}`;
  const url = new URL(text);
  if (url.protocol === 's3:') return parseBucketUrl(url);
  if (url.protocol !== 'file:') return `the scheme ${url.protocol} is not supported: ${USAGE_HINT}`;
  if (url.host !== '' || url.search !== '' || url.hash !== '') return 'a folder is written file:///path/to/folder';
  return { kind: 'folder', path: resolve(fileURLToPath(url)) };
}

function parseBucketUrl(url: URL): BucketLocation | string {
  if (url.username !== '' || url.password !== '') {
    return 'credentials do not belong in the URL: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY';
  }
  if (!BUCKET_PATTERN.test(url.host) || url.hash !== '') return `it does not name a bucket: ${USAGE_HINT}`;
  const path = url.pathname.replace(/^\/|\/$/g, '');
  const prefix = path === '' ? '' : `${path}/`;
  if (!PREFIX_PATTERN.test(prefix)) return 'the prefix may have letters, digits, "_", "-", "." and "/"';
  const unknownParameter = [...url.searchParams.keys()].find((name) => !PARAMETERS.includes(name));
  if (unknownParameter !== undefined) return `the parameter "${unknownParameter}" is unknown: ${USAGE_HINT}`;
  const endpoint = url.searchParams.get('endpoint') ?? undefined;
  if (endpoint !== undefined && !isEndpoint(endpoint)) {
    return 'the endpoint must be a URL such as https://s3.example.com';
  }
  const credentials = url.searchParams.get('credentials');
  if (credentials !== null && credentials !== 'chain') return 'the parameter "credentials" can only be "chain"';
  const region = url.searchParams.get('region') || undefined;
  return { kind: 's3', bucket: url.host, prefix, endpoint, region, ...(credentials && { credentials }) };
}

export function isEndpoint(text: string): boolean {
  return /^https?:\/\/[^@]+$/.test(text) && URL.canParse(text);
}

/** Returns the URL or path of the archive's root, with a trailing slash, for messages. */
export function describeLocation(location: ArchiveLocation): string {
  return location.kind === 'folder' ? `${location.path}/` : `s3://${location.bucket}/${location.prefix}`;
}
