/**
 * An archive has one folder of objects for each cluster. Every object is checksummed or encrypted, and begins with
 *
 *   0 u32 magic "LNAR"   4 u16 format version = 1   6 u16 1 if it is encrypted, else 0
 *
 * A plain object continues with its content, and a CRC-32 over those 8 bytes, its key and its content. An encrypted one
 * continues with a 12-byte nonce, and its content and tag in AES-256-GCM, with those 8 bytes and its key as associated
 * data. The object's key, which is its name, is covered by both checks, so a renamed object is rejected. Batches,
 * snapshots and runs also have SHA-256 hashes of their own, which a restore verifies.
 */
import { randomBytes } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { type z } from 'zod';
import { type Keyring, NONCE_BYTES } from '../discovery/keyring';
import { assertPackagesInstalled } from '../platform/optional-packages';
import { StartupError } from '../platform/startup-error';
import { yieldToEventLoop } from '../platform/waiting';
import { ArchiveError, MissingKeyError } from './archive-error';
import { ArchiveKeys } from './archive-keys';
import { type ArchiveLocation, describeLocation, isEndpoint } from './store/archive-url';
import { FolderStore } from './store/folder-store';
import { LIST_PAGE_SIZE, type ObjectStore } from './store/object-store';
import type { AccessKey } from './store/s3-store';

export interface ArchiveSettings {
  readonly location: ArchiveLocation;
  /** The file with the encryption keys, or undefined if the archive is not encrypted. */
  readonly keyFile: string | undefined;
}

const MAGIC_NUMBER = 0x52414e4c;
const FORMAT_VERSION = 1;
const PREFACE_BYTES = 8;
const CHECKSUM_BYTES = 4;
const CLUSTER_ID_PATTERN = /^[0-9a-f]{32}$/;
/** Most listings need only their first few names. */
const FIRST_PAGE_SIZE = 8;
const DEFAULT_REGION = 'us-east-1';

/** Reads and writes the objects of an archive. All methods reject with ArchiveError. */
export class Archive {
  constructor(
    readonly store: ObjectStore,
    /** The URL or path of the root, with a trailing slash. */
    readonly url: string,
    readonly keys: ArchiveKeys | undefined,
    /** Like `url`, but it also tells buckets of the same name on different servers apart. */
    readonly address = url,
  ) {}

  /**
   * Opens the archive without sending a request, so that a node can start while the archive is down. Rejects with
   * StartupError.
   */
  static async open(settings: ArchiveSettings, environment: NodeJS.ProcessEnv): Promise<Archive> {
    const { keyFile } = settings;
    const location = withConfiguredEndpoint(settings.location, environment);
    const keys = keyFile === undefined ? undefined : await ArchiveKeys.fromFile(keyFile);
    const url = describeLocation(location);
    const server = location.kind === 's3' && location.endpoint ? `?endpoint=${new URL(location.endpoint).href}` : '';
    return new Archive(await openStore(location, environment), url, keys, url + server);
  }

  /**
   * In a folder, a listing takes longer as the archive grows, but other requests are free. In a bucket, every request
   * costs money, and an overwritten object may leave a version behind.
   */
  get isFolder(): boolean {
    return this.store.scan !== undefined;
  }

  async clusters(): Promise<readonly string[]> {
    return (await this.store.folders('')).filter((name) => CLUSTER_ID_PATTERN.test(name));
  }

  async groups(clusterId: string): Promise<readonly number[]> {
    const names = await this.store.folders(`${clusterId}/`);
    return names
      .filter((name) => /^\d+$/.test(name))
      .map(Number)
      .sort((a, b) => a - b);
  }

  /** Yields the names in a folder that are greater than `after`, in ascending order. */
  async *names(folder: string, after = ''): AsyncGenerator<string, void, undefined> {
    if (this.store.scan) {
      let count = 0;
      for (const name of await this.store.scan(folder, after)) {
        yield name;
        if (++count % LIST_PAGE_SIZE === 0) await yieldToEventLoop();
      }
      return;
    }
    let lastListedName: string | undefined = after;
    for (let limit = FIRST_PAGE_SIZE; lastListedName !== undefined; limit = LIST_PAGE_SIZE) {
      const page: readonly string[] = await this.store.list(folder, lastListedName, limit);
      yield* page;
      lastListedName = page.length < limit ? undefined : page.at(-1);
    }
  }

  /**
   * Stores an object.
   * @returns the size of the stored object
   */
  async write(key: string, content: readonly Buffer[]): Promise<number> {
    const keyring = await this.keys?.current();
    const preface = Buffer.alloc(PREFACE_BYTES);
    preface.writeUInt32LE(MAGIC_NUMBER, 0);
    preface.writeUInt16LE(FORMAT_VERSION, 4);
    preface.writeUInt16LE(keyring ? 1 : 0, 6);
    const associatedData = associatedDataOf(preface, key);
    const nonce = randomBytes(NONCE_BYTES);
    const sealed = keyring
      ? [nonce, keyring.encrypt(nonce, associatedData, Buffer.concat(content))]
      : [...content, checksumOf([associatedData, ...content])];
    await this.store.put(key, [preface, ...sealed]);
    return sealed.reduce((sum, { length }) => sum + length, PREFACE_BYTES);
  }

  /** Reads an object. Resolves to undefined if there is no such object. */
  async find(key: string): Promise<Buffer | undefined> {
    const bytes = await this.store.get(key);
    return bytes && this.unseal(key, bytes, await this.keys?.current());
  }

  async read(key: string): Promise<Buffer> {
    const content = await this.find(key);
    if (!content) throw this.error(key, 'is missing');
    return content;
  }

  parseJson<T>(key: string, content: Buffer, schema: z.ZodType<T>): T {
    try {
      return schema.parse(JSON.parse(content.toString('utf8')));
    } catch (cause) {
      throw this.error(key, 'does not have the content that its name promises', cause);
    }
  }

  error(key: string, problem: string, cause?: unknown): ArchiveError {
    return new ArchiveError(`${this.url}${key} ${problem}.`, { cause });
  }

  close(): void {
    this.store.close();
  }

  private unseal(key: string, bytes: Buffer, keyring: Keyring | undefined): Buffer {
    if (bytes.length < PREFACE_BYTES + CHECKSUM_BYTES || bytes.readUInt32LE(0) !== MAGIC_NUMBER) {
      throw this.error(key, 'is truncated, or is not an object of an archive');
    }
    const version = bytes.readUInt16LE(4);
    if (version !== FORMAT_VERSION)
      throw this.error(key, `has format ${version}; it is damaged, or needs a newer program`);
    const isEncrypted = bytes.readUInt16LE(6) !== 0;
    if (isEncrypted && !keyring) {
      throw new MissingKeyError(`${this.url}${key} is encrypted; give its key with --archive-key-file.`);
    }
    // Refuse an unencrypted object. Otherwise anyone who can write to the store could replace an encrypted object with
    // a forged one.
    if (!isEncrypted && keyring) throw this.error(key, 'is not encrypted, although --archive-key-file is given');
    const associatedData = associatedDataOf(bytes.subarray(0, PREFACE_BYTES), key);
    const sealed = bytes.subarray(PREFACE_BYTES);
    if (keyring) {
      const plaintext = keyring.decrypt(sealed.subarray(0, NONCE_BYTES), associatedData, sealed.subarray(NONCE_BYTES));
      if (!plaintext)
        throw this.error(
          key,
          'is truncated or altered, or was encrypted with another key than those in --archive-key-file',
        );
      return plaintext;
    }
    const content = sealed.subarray(0, -CHECKSUM_BYTES);
    if (!checksumOf([associatedData, content]).equals(sealed.subarray(-CHECKSUM_BYTES))) {
      throw this.error(key, 'is truncated or altered: its checksum does not match');
    }
    return content;
  }
}

function associatedDataOf(preface: Buffer, key: string): Buffer {
  return Buffer.concat([preface, Buffer.from(`${key}\n`)]);
}

function checksumOf(parts: readonly Buffer[]): Buffer {
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32LE(parts.reduce((crc, part) => crc32(part, crc), 0));
  return checksum;
}

/** The endpoint is part of the archive's address, so it is resolved here and not by the SDK. */
function withConfiguredEndpoint(location: ArchiveLocation, environment: NodeJS.ProcessEnv): ArchiveLocation {
  if (location.kind === 'folder' || location.credentials !== 'chain' || location.endpoint !== undefined)
    return location;
  const variable = ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'].find((name) => environment[name]);
  if (variable === undefined || environment['AWS_IGNORE_CONFIGURED_ENDPOINT_URLS'] === 'true') return location;
  const endpoint = environment[variable] ?? '';
  if (!isEndpoint(endpoint)) throw new StartupError(`${variable} must be a URL such as https://s3.example.com`, 2);
  return { ...location, endpoint };
}

async function openStore(location: ArchiveLocation, environment: NodeJS.ProcessEnv): Promise<ObjectStore> {
  if (location.kind === 'folder') return new FolderStore(location.path);
  const region = location.region ?? (environment['AWS_REGION'] || DEFAULT_REGION);
  const access = location.credentials === 'chain' ? { region } : { ...accessKeyOf(location, environment), region };
  assertPackagesInstalled('an archive in S3', ['@aws-sdk/client-s3']);
  const { S3Store } = await import('./store/s3-store.js');
  return new S3Store(location, access);
}

function accessKeyOf(location: ArchiveLocation, environment: NodeJS.ProcessEnv): AccessKey {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = environment;
  if (accessKeyId && secretAccessKey)
    return { accessKeyId, secretAccessKey, sessionToken: environment['AWS_SESSION_TOKEN'] || undefined };
  const advice = 'set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add credentials=chain to the URL to use a role';
  throw new StartupError(`${describeLocation(location)} needs credentials: ${advice}`, 2);
}
