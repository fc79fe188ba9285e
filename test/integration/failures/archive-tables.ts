import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Archive } from '../../../src/archive/archive';
import { ArchiveKeys } from '../../../src/archive/archive-keys';
import { ArchivedLog } from '../../../src/archive/archived-log';
import { KNOWN_ARCHIVES_FILE } from '../../../src/archive/known-archives';
import { planRestore } from '../../../src/archive/restore-source';
import { type ArchiveLocation, parseArchiveUrl } from '../../../src/archive/store/archive-url';
import { verifyArchive } from '../../../src/archive/verify-archive';
import { LedgerClient } from '../../../src/client';
import { Keyring } from '../../../src/discovery/keyring';
import {
  archiveSnapshot,
  fillLog,
  firstIndexes,
  restoreInto,
  SHORT_RETENTION,
  TIMEOUT_MS,
} from '../../archive/restored-node';
import { runOffline } from '../../offline/run-offline';
import { ClusterInProcess, STEADY } from '../../support/cluster-process';
import { S3Proxy } from '../../support/s3-proxy';
import { S3_ENVIRONMENT, S3_MISSING, S3Server } from '../../support/s3-server';
import { testSize } from '../../support/test-size';
import { eventually, type FailureTable } from './failure-table';
import { SLOW_HEARTBEATS } from '../../support/slow-heartbeats';

const PARTITIONS = testSize(2, 4);
const [OLD_KEY = '', NEW_KEY = ''] = [1, 2].map(() => randomBytes(32).toString('base64'));
const reported = (message: RegExp) => ({ cause: 'archive_failing', message, alert: 'LedgerArchiveIsBehind' });

let folder: string;
let url: string;
let cluster: ClusterInProcess;
let client: LedgerClient<'return'>;
let archive: Archive;
let payments: number;
const at = (name: string): string => join(folder, name);

async function start(nodes: number, partitions: number, keyFile?: string): Promise<ClusterInProcess> {
  const flags = [
    '--archive-url',
    url,
    '--archive-interval',
    '1s',
    '--partitions',
    `${partitions}`,
    ...SHORT_RETENTION,
    ...STEADY,
    ...SLOW_HEARTBEATS,
  ];
  cluster = await ClusterInProcess.start({
    nodes,
    // The only node of the table with a bucket is killed.
    processes: nodes === 1 ? [0] : [],
    flags: [...flags, ...(keyFile ? ['--archive-key-file', keyFile] : [])],
  });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
  archive = await Archive.open({ location: parseArchiveUrl(url) as ArchiveLocation, keyFile }, S3_ENVIRONMENT);
  await client.openAccounts(['a', 'b'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
  payments = 0;
  await checkAnswers(false);
  return cluster;
}

async function stop(): Promise<void> {
  archive?.close();
  await client?.close();
  await cluster?.close();
  rmSync(folder, { recursive: true, force: true });
}

/** Writes never wait for the archive. After the repair, the archive must have all of them. */
async function checkAnswers(isFailing: boolean): Promise<void> {
  const payment = { id: `payment ${++payments}`, debitAccount: 'a', creditAccount: 'b', amount: '1' };
  await eventually(async () => expect((await client.transfer(payment)).result).toBe('ok'));
  expect((await client.balance('b')).posted).toBe(`${payments}.00`);
  if (isFailing) return;
  const time = Date.now() * 1_000;
  await eventually(() => planRestore(archive, client.clusterId, { time }));
  const damage: string[] = [];
  await verifyArchive(archive, client.clusterId, {
    onDamage: (what) => damage.push(what),
    onProgress: () => undefined,
  });
  expect(damage).toEqual([]);
}

function writeKeys(...keys: string[]): void {
  writeFileSync(at('keys.new'), keys.join('\n'), { mode: 0o600 });
  renameSync(at('keys.new'), at('keys'));
}

/** Points the archive's path at a folder in one step, as mounting and unmounting do. */
function mount(name: string): void {
  mkdirSync(at(name), { recursive: true });
  symlinkSync(at(name), at('link'));
  renameSync(at('link'), url);
}

export const FOLDER_FAILURES: FailureTable = {
  start() {
    folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
    url = at('archive');
    mount('share');
    writeKeys(OLD_KEY);
    return start(3, PARTITIONS, at('keys'));
  },
  stop,
  checkAnswers,
  rows: [
    {
      failure: 'the mount point is empty',
      async inject() {
        await cluster.stop(0);
        mount('empty');
        // Like a new node, this one has to learn the archive's id from the others.
        rmSync(join(cluster.node(0).dataDir, KNOWN_ARCHIVES_FILE));
        await cluster.restart(0);
      },
      reported: reported(/is not this cluster's archive/),
      async meanwhile() {
        await fillLog(client, 4);
        await eventually(async () => {
          const states = (await client.status()).map(({ status }) => status?.archive);
          expect(states).toEqual(Array(3).fill(expect.stringContaining("is not this cluster's archive")));
          expect(await firstIndexes(client)).toEqual([1, 1, 1]);
        });
      },
      repair: () => mount('share'),
    },
    {
      failure: 'the key is rotated without restarts',
      inject: () => writeKeys(NEW_KEY, OLD_KEY),
      async meanwhile() {
        const withNewKey = new Archive(archive.store, archive.url, new ArchiveKeys(Keyring.parse(NEW_KEY)));
        for (let group = 0; group < PARTITIONS; group++)
          await eventually(() => new ArchivedLog(withNewKey, client.clusterId, group).heads.newest());
      },
    },
    {
      failure: 'the old key is removed',
      inject: () => writeKeys(NEW_KEY),
      reported: reported(/encrypted with another key/),
      repair: () => writeKeys(NEW_KEY, OLD_KEY),
    },
    {
      failure: 'the key file is damaged',
      inject: () => writeKeys('not a key'),
      reported: reported(/uses its previous keys/),
      meanwhile: () => checkAnswers(false),
      repair: () => writeKeys(NEW_KEY, OLD_KEY),
    },
  ],
};

let s3: S3Server;
let proxy: S3Proxy;
const command = (name: string, ...flags: string[]) => runOffline([name, '--from', url, ...flags]);
const readFirstRecord = () => client.consume(0, { timeoutMs: 2_000 });

export const BUCKET_FAILURES: FailureTable = {
  missing: S3_MISSING,
  async start() {
    Object.assign(process.env, S3_ENVIRONMENT);
    folder = mkdtempSync(join(tmpdir(), 'ledger-archive-'));
    s3 = await S3Server.start();
    await s3.createLockedBucket('locked');
    proxy = new S3Proxy(s3.endpoint);
    url = `s3://locked/books?endpoint=${await proxy.listen()}`;
    return start(1, 1);
  },
  async stop() {
    await stop();
    proxy?.close();
    await s3?.close();
  },
  checkAnswers,
  rows: [
    {
      failure: 'the connections to the server break',
      inject: () => (proxy.cut = /^GET/),
      reported: reported(/cannot be (read|listed)/),
      // The backlog needs several objects, which are then uploaded in quick succession.
      meanwhile: () => fillLog(client, 9),
      repair: () => (proxy.cut = undefined),
    },
    {
      failure: 'the dropped part of the log cannot be downloaded',
      async inject() {
        await eventually(async () => {
          await fillLog(client, 0.25);
          expect(await firstIndexes(client)).not.toEqual([1]);
        });
        proxy.cut = /^GET [^?]*\/log\//;
        await expect(readFirstRecord()).rejects.toThrow();
      },
      reported: reported(/offset 0 of group 0 could not be read/),
      async meanwhile() {
        expect(await command('verify')).toMatchObject({
          code: 1,
          stdout: '',
          stderr: expect.stringContaining('The check is incomplete'),
        });
      },
      repair: () => ((proxy.cut = undefined), eventually(readFirstRecord)),
    },
    {
      failure: 'snapshots expire and an old write of the head arrives late',
      async inject() {
        for (let i = 0; i < 2; i++) await archiveSnapshot(client, archive);
        expect(await command('expire-snapshots', '--older-than', '0s')).toMatchObject({
          stdout: expect.stringMatching(/^deleted [1-9]/m),
        });
      },
      async meanwhile() {
        await checkAnswers(false);
        const { nextOffset } = await client.logRange();
        expect(proxy.violations).toEqual([]);
        await cluster.kill9(0);
        expect(await proxy.firstWrites.get(`/locked/books/${client.clusterId}/0/head`)!()).toMatchObject({
          status: 200,
        });
        expect((await restoreInto(folder, 'restored', ['--from', url])).groups).toMatchObject([{ nextOffset }]);
        await cluster.restart(0);
      },
    },
  ],
};
