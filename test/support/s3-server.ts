/** A real S3 server for tests: SeaweedFS, on loopback only, with its telemetry off. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { CreateBucketCommand, PutObjectCommand, PutObjectLockConfigurationCommand, S3Client } from '@aws-sdk/client-s3';
import { freePorts } from '../../src/bench/free-ports';
import { missingProgram } from './optional-tests';

export const S3_MISSING = missingProgram('weed');

/** The environment with which a node or a command reaches the server. */
export const S3_ENVIRONMENT = {
  AWS_ACCESS_KEY_ID: 'archive-test',
  AWS_SECRET_ACCESS_KEY: 'archive-test-secret',
  AWS_SESSION_TOKEN: '',
  AWS_EC2_METADATA_DISABLED: 'true',
} as const;

const BUCKET = 'ledger';
const SERVICES = ['s3', 'master', 'volume', 'filer'];
const START_ATTEMPTS = 900;

export class S3Server {
  private child: ChildProcess | undefined;

  private constructor(
    private readonly folder: string,
    private readonly ports: readonly number[],
  ) {}

  static async start(): Promise<S3Server> {
    const folder = mkdtempSync(join(tmpdir(), 'ledger-s3-'));
    const credentials = [
      { accessKey: S3_ENVIRONMENT.AWS_ACCESS_KEY_ID, secretKey: S3_ENVIRONMENT.AWS_SECRET_ACCESS_KEY },
    ];
    const identities = [{ name: 'test', credentials, actions: ['Admin', 'Read', 'Write', 'List'] }];
    writeFileSync(join(folder, 's3.json'), JSON.stringify({ identities }));
    const server = new S3Server(folder, await freePorts(2 * SERVICES.length));
    await server.restart();
    return server;
  }

  /** The value of `--archive-url` for a prefix in the bucket. */
  url(prefix: string): string {
    return `s3://${BUCKET}/${prefix}?endpoint=${this.endpoint}`;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${this.ports[0]}`;
  }

  /** Starts the server with its old data and ports, and waits until it stores objects. */
  async restart(): Promise<void> {
    const { folder, ports } = this;
    const flags = [
      ...SERVICES.flatMap((name, i) => [`-${name}.port=${ports[2 * i]}`, `-${name}.port.grpc=${ports[2 * i + 1]}`]),
      '-ip=127.0.0.1',
      '-ip.bind=127.0.0.1',
      '-master.telemetry=false',
      // After a restart, the only master waits for this long before it elects itself.
      '-master.electionTimeout=500ms',
      '-master.heartbeatInterval=100ms',
      '-s3.port.iceberg=0',
      '-master.volumeSizeLimitMB=256',
      '-volume.max=64',
      '-volume.minFreeSpace=0',
      `-dir=${folder}`,
      '-s3',
      `-s3.config=${join(folder, 's3.json')}`,
      ...['s3', 'filer'].map((name) => `-${name}.localSocket=${join(folder, `${name}.sock`)}`),
    ];
    const output = openSync(join(folder, 'output'), 'a');
    this.child = spawn('weed', ['server', ...flags], { cwd: folder, stdio: ['ignore', output, output] });
    closeSync(output);
    await this.untilWritable();
  }

  async kill9(): Promise<void> {
    const { child } = this;
    this.child = undefined;
    if (child?.exitCode === null && child.kill('SIGKILL')) await once(child, 'exit');
  }

  async close(): Promise<void> {
    await this.kill9();
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Creates a bucket in which Object Lock protects every version of an object for a day. */
  async createLockedBucket(Bucket: string): Promise<void> {
    const client = this.connect();
    const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const;
    await client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: true }));
    await client.send(
      new PutObjectLockConfigurationCommand({
        Bucket,
        ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled', Rule },
      }),
    );
    client.destroy();
  }

  private connect(): S3Client {
    return new S3Client({
      credentials: {
        accessKeyId: S3_ENVIRONMENT.AWS_ACCESS_KEY_ID,
        secretAccessKey: S3_ENVIRONMENT.AWS_SECRET_ACCESS_KEY,
      },
      endpoint: this.endpoint,
      region: 'us-east-1',
      defaultsMode: 'standard',
      forcePathStyle: true,
      maxAttempts: 1,
    });
  }

  private async untilWritable(): Promise<void> {
    const client = this.connect();
    let failure: unknown;
    for (let attempt = 0; attempt < START_ATTEMPTS && this.child?.exitCode === null; attempt++) {
      // After a restart the bucket exists, so only the second request has to succeed.
      await Promise.allSettled([client.send(new CreateBucketCommand({ Bucket: BUCKET }))]);
      const [put] = await Promise.allSettled([
        client.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'ready', Body: 'yes' })),
      ]);
      if (put.status === 'fulfilled') return client.destroy();
      failure = put.reason;
      await setTimeout(200);
    }
    const output = readFileSync(join(this.folder, 'output'), 'utf8').slice(-2_000);
    await this.close();
    throw new Error(`SeaweedFS did not start:\n${output}`, { cause: failure });
  }
}
