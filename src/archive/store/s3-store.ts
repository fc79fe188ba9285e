/** This module is loaded on demand, because loading the AWS SDK takes time and memory, and most nodes do not use S3. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  NoSuchKey,
  PutObjectCommand,
  S3Client,
  type S3ClientConfig,
} from '@aws-sdk/client-s3';
import { errorText } from '../../platform/error-text';
import { OutboundAgent } from '../../platform/outbound-agent';
import { copyInto } from '../../platform/tuning/rarely-counted-memory';
import { sleep, yieldToEventLoop } from '../../platform/waiting';
import { ArchiveUnavailableError } from '../archive-error';
import { type BucketLocation, describeLocation } from './archive-url';
import { LIST_PAGE_SIZE, type ObjectStore } from './object-store';
import { S3_RETRY_STRATEGY } from './s3-retries';

export interface AccessKey {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string | undefined;
}

/** Without a key, the SDK's credential chain looks for one in the environment of the process. */
export type BucketAccess = { readonly region: string } | (AccessKey & { readonly region: string });

/** Timeout of a request. It includes the retries and the transfer of the body, which can be a few MiB. */
const REQUEST_TIMEOUT_MS = 60_000;
const CONNECT_TIMEOUT_MS = 5_000;
/** The SDK's own settings. */
const AGENT_OPTIONS = { keepAlive: true, maxSockets: 50 };
const DOWNLOAD_ATTEMPTS = 5;
const RETRY_STEP_MS = 200;
/**
 * Request bodies in this size range are assembled in reused buffers, because allocating a new buffer for each body
 * causes garbage collections.
 */
const POOLED_BODY_SIZE_RANGE = { min: 256 << 10, max: 6 << 20 };
/** Hashing this many bytes blocks the event loop for about a millisecond. */
const HASH_STEP_BYTES = 512 << 10;

class BrokenDownloadError extends Error {}

function throwBrokenDownload(cause?: unknown): never {
  throw new BrokenDownloadError('the connection ended within the object', { cause });
}

/** Stores objects in an S3-compatible bucket. */
export class S3Store implements ObjectStore {
  private readonly client: S3Client;
  private readonly requests = new Set<AbortController>();
  private readonly closed = new AbortController();
  private readonly freeBuffers: Buffer[] = [];

  constructor(
    private readonly location: BucketLocation,
    access: BucketAccess,
  ) {
    const { endpoint } = location;
    // Turn off the SDK's warning that future SDK versions need a newer Node.js. The SDK version is pinned, so operators
    // cannot act on the warning.
    process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
    // The region and the defaults mode are explicit, so only the credential chain may ask an instance metadata service.
    this.client = new S3Client({
      ...('accessKeyId' in access && { credentials: credentialsOf(access), ignoreConfiguredEndpointUrls: true }),
      region: access.region,
      defaultsMode: 'standard',
      retryStrategy: S3_RETRY_STRATEGY,
      ...(endpoint !== undefined && { endpoint, forcePathStyle: true }),
      // Uploads have a Content-MD5 header, because not every compatible server knows the SDK's newer checksum headers.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
      // The chain's own requests use this handler too, and no signal aborts them.
      requestHandler: {
        connectionTimeout: CONNECT_TIMEOUT_MS,
        socketTimeout: REQUEST_TIMEOUT_MS,
        httpAgent: new OutboundAgent('http:', AGENT_OPTIONS),
        httpsAgent: new OutboundAgent('https:', AGENT_OPTIONS),
      },
      // The SDK does not wait for `100 Continue` on the connections of these agents.
      expectContinueHeader: false,
    });
  }

  put(key: string, parts: readonly Buffer[]): Promise<void> {
    return this.request(key, 'written', async (abortSignal) => {
      const bytes = parts.reduce((sum, { length }) => sum + length, 0);
      const { min, max } = POOLED_BODY_SIZE_RANGE;
      const usesPooledBuffer = bytes >= min && bytes <= max;
      const buffer = usesPooledBuffer ? (this.freeBuffers.pop() ?? Buffer.allocUnsafe(max)) : Buffer.allocUnsafe(bytes);
      parts.reduce((at, part) => at + copyInto(buffer, at, part), 0);
      const Body = buffer.subarray(0, bytes);
      // A bucket with Object Lock refuses an upload without a checksum (S3 API reference, PutObject).
      const command = new PutObjectCommand({ ...this.objectLocation(key), Body, ContentMD5: await md5Of(Body) });
      await this.client.send(command, { abortSignal });
      // The buffer is reused only after a success, because after a failure a socket may still be sending from it.
      if (usesPooledBuffer) this.freeBuffers.push(buffer);
    });
  }

  /** The SDK retries a request only until the headers of its response arrive, so a broken body is retried here. */
  async get(key: string): Promise<Buffer | undefined> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.request(key, 'read', (abortSignal) => this.download(key, abortSignal));
      } catch (error) {
        const isBroken = error instanceof ArchiveUnavailableError && error.cause instanceof BrokenDownloadError;
        if (!isBroken || attempt === DOWNLOAD_ATTEMPTS) throw error;
        await sleep(attempt * RETRY_STEP_MS, this.closed.signal);
        if (this.closed.signal.aborted) throw error;
      }
    }
  }

  private async download(key: string, abortSignal: AbortSignal): Promise<Buffer | undefined> {
    try {
      const { Body, ContentLength = 0 } = await this.client.send(new GetObjectCommand(this.objectLocation(key)), {
        abortSignal,
      });
      const bytes = (await Body?.transformToByteArray().catch(throwBrokenDownload)) ?? new Uint8Array();
      if (bytes.length < ContentLength) throwBrokenDownload();
      return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    } catch (error) {
      if (error instanceof NoSuchKey) return undefined;
      throw error;
    }
  }

  async list(folder: string, after: string, limit = LIST_PAGE_SIZE): Promise<readonly string[]> {
    const names: string[] = [];
    for await (const page of this.pages(folder, after, limit)) {
      names.push(...page.objects);
      if (names.length >= limit) break;
    }
    return names.slice(0, limit);
  }

  async folders(folder: string): Promise<readonly string[]> {
    return (await Array.fromAsync(this.pages(folder, ''), (page) => page.folders)).flat();
  }

  async delete(key: string): Promise<void> {
    const command = new DeleteObjectCommand(this.objectLocation(key));
    await this.request(key, 'deleted', (abortSignal) => this.client.send(command, { abortSignal }));
  }

  close(): void {
    this.closed.abort();
    for (const request of this.requests) request.abort();
    this.client.destroy();
  }

  private async *pages(
    folder: string,
    after: string,
    MaxKeys = LIST_PAGE_SIZE,
  ): AsyncGenerator<Record<'objects' | 'folders', string[]>> {
    const { Bucket, Key: Prefix } = this.objectLocation(folder);
    const query = { Bucket, Prefix, MaxKeys, Delimiter: '/', StartAfter: after === '' ? undefined : Prefix + after };
    let ContinuationToken: string | undefined;
    do {
      const command = new ListObjectsV2Command({ ...query, ContinuationToken });
      const page = await this.request(folder, 'listed', async (abortSignal) => {
        const answer = await this.client.send(command, { abortSignal });
        // The SDK reads a proxy's page or an empty body as a listing without objects.
        if ((answer.IsTruncated ?? answer.Name ?? answer.Contents ?? answer.CommonPrefixes) === undefined)
          throw new Error('the answer is not a listing');
        if (answer.Contents?.some(({ Key = '' }) => Key !== Prefix && Key < (query.StartAfter ?? '')))
          throw new Error('the server ignores StartAfter, which the archive needs. Use another kind of bucket');
        return answer;
      });
      yield {
        objects: (page.Contents ?? []).map(({ Key = '' }) => Key.slice(Prefix.length)).filter((name) => name !== ''),
        folders: (page.CommonPrefixes ?? []).map((found) => (found.Prefix ?? '').slice(Prefix.length, -1)),
      };
      ContinuationToken = page.IsTruncated === true ? page.NextContinuationToken : undefined;
    } while (ContinuationToken !== undefined);
  }

  private objectLocation(key: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.location.bucket, Key: this.location.prefix + key };
  }

  private async request<T>(key: string, verb: string, send: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const request = new AbortController();
    const timer = setTimeout(() => request.abort(), REQUEST_TIMEOUT_MS);
    this.requests.add(request);
    try {
      // The SDK ignores the signal while it waits for credentials.
      const aborted = once(request.signal, 'abort').then(() => Promise.reject(new Error('The request was aborted.')));
      return await Promise.race([send(request.signal), aborted]);
    } catch (cause) {
      const reason = request.signal.aborted ? 'there was no answer in time' : errorText(cause).replace(/\.$/, '');
      throw new ArchiveUnavailableError(`${describeLocation(this.location)}${key} cannot be ${verb}: ${reason}.`, {
        cause,
      });
    } finally {
      clearTimeout(timer);
      this.requests.delete(request);
    }
  }
}

function credentialsOf({
  accessKeyId,
  secretAccessKey,
  sessionToken,
}: AccessKey): NonNullable<S3ClientConfig['credentials']> {
  return { accessKeyId, secretAccessKey, ...(sessionToken !== undefined && { sessionToken }) };
}

async function md5Of(body: Buffer): Promise<string> {
  const hash = createHash('md5');
  for (let at = 0; at < body.length; at += HASH_STEP_BYTES) {
    if (at > 0) await yieldToEventLoop();
    hash.update(body.subarray(at, at + HASH_STEP_BYTES));
  }
  return hash.digest('base64');
}
