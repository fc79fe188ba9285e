import { randomBytes } from 'node:crypto';
import { Archive } from '../../src/archive/archive';
import { ArchiveKeys } from '../../src/archive/archive-keys';
import { type Head } from '../../src/archive/archived-heads';
import { ArchivedLog } from '../../src/archive/archived-log';
import { GroupUploader } from '../../src/archive/group-uploader';
import { withOutcomes } from '../../src/archive/log-object';
import { type ArchiveLocation, describeLocation, parseArchiveUrl } from '../../src/archive/store/archive-url';
import { LIST_PAGE_SIZE } from '../../src/archive/store/object-store';
import { Keyring } from '../../src/discovery/keyring';
import { rowsToStore } from '../../src/group/storage/derivable-outcomes';
import { INITIAL_BOUNDARY } from '../../src/log/continuity';
import { RandomHistory } from '../projection/random-history';
import { MemoryStore } from './memory-store';

const CLUSTER = 'c'.repeat(32);

async function upload(log: ArchivedLog, history: RandomHistory, lastIndex: number, head?: Head): Promise<void> {
  const unused = (): never => {
    throw new Error('The log is uploaded without snapshots.');
  };
  const uploader = new GroupUploader(
    log,
    {
      firstAvailableIndex: async () => 1,
      read: async (fromIndex, maxBytes) =>
        (await history.fetch(fromIndex, maxBytes)).batches.map(({ batch, outcomes }) => ({
          batch,
          runs: rowsToStore(batch, outcomes),
        })),
      snapshots: { newest: undefined, newestValid: unused, read: unused },
      attachments: { checkChecksums: unused, read: unused },
      streams: () => [],
    },
    {
      clusterName: '',
      nodeName: 'a',
      nodeId: '',
      partitions: 1,
      onStored: () => undefined,
      assertPresent: async () => undefined,
      signal: new AbortController().signal,
    },
  );
  for await (const index of uploader.uploadLog(head ?? (await log.heads.recent()), lastIndex, 0))
    expect(index).toBeLessThanOrEqual(lastIndex);
}

test('entries and outcomes come back unchanged, although a former leader continued from an old head', async () => {
  const history = new RandomHistory(1);
  history.grow(60);
  const store = new MemoryStore();
  const log = new ArchivedLog(new Archive(store, 'memory/', undefined), CLUSTER, 0);
  await upload(log, history, 10);
  const oldHead = await log.heads.newest();
  for (const lastIndex of [20, 30, 40]) await upload(log, history, lastIndex);
  await upload(log, history, 35, oldHead);
  await upload(log, history, history.lastIndex);
  const read: unknown[] = [];
  for await (const entry of log.entries(INITIAL_BOUNDARY, history.lastIndex)) read.push(await withOutcomes(entry));
  expect(read).toEqual(history.batches);
});

test('a late write of the head hides nothing, even in the archive of an older release', async () => {
  const history = new RandomHistory(1);
  history.grow(30);
  const store = new MemoryStore();
  const log = new ArchivedLog(new Archive(store, 'memory/', undefined), CLUSTER, 0);
  await upload(log, history, 10);
  await log.heads.writeCopy();
  for (const lastIndex of [20, 30]) await upload(log, history, lastIndex);
  expect((await log.heads.newest())?.last.index).toBe(30);
  expect(log.heads.isCopyStale).toBe(true);
  for (const key of await log.heads.usedKeys()) store.objects.delete(key);
  expect((await log.heads.recent())?.last.index).toBe(10);
  expect((await log.extent())?.last.index).toBe(30);
});

test('an object is found among many with a few listings', async () => {
  const store = new MemoryStore();
  const log = new ArchivedLog(new Archive(store, 'memory/', undefined), CLUSTER, 0);
  const count = 20 * LIST_PAGE_SIZE;
  for (let n = 1; n <= count; n++) {
    store.objects.set(
      log.keyOf({ firstIndex: 3 * n - 2, lastIndex: 3 * n, nextOffset: 10 * n, lastTime: n }),
      Buffer.alloc(0),
    );
  }
  for (const wanted of [1, 2, 1_000, 1_001, 1_002, 9_999, 10_000, 10_001, 13_579, count, count + 1]) {
    store.listings = 0;
    const found = await log.firstObject(3 * count, ({ lastTime }) => lastTime >= wanted);
    expect([wanted, found?.lastTime]).toEqual([wanted, wanted > count ? undefined : wanted]);
    expect(store.listings).toBeLessThan(20);
  }
});

describe('an encrypted archive', () => {
  const [first, second] = [1, 2].map(() => randomBytes(32).toString('base64'));
  const store = new MemoryStore();
  const open = (...keys: unknown[]): Archive =>
    new Archive(store, 'memory/', keys.length > 0 ? new ArchiveKeys(Keyring.parse(keys.join('\n'))) : undefined);
  beforeAll(() => open(first).write('a', [Buffer.from('a secret payment')]));

  test('hides its content, and is read after a new key was added', async () => {
    expect(store.objects.get('a')?.includes('secret')).toBe(false);
    expect(String(await open(second, first).read('a'))).toBe('a secret payment');
  });

  test('refuses a missing or wrong key, a moved object and a plain one', async () => {
    await expect(open().read('a')).rejects.toThrow('memory/a is encrypted');
    await expect(open(second).read('a')).rejects.toThrow('was encrypted with another key');
    store.objects.set('moved', store.objects.get('a')!);
    await expect(open(first).read('moved')).rejects.toThrow('memory/moved is truncated or altered');
    await open().write('plain', [Buffer.from('forged')]);
    await expect(open(first).read('plain')).rejects.toThrow('memory/plain is not encrypted');
  });
});

describe('the URL of an archive', () => {
  test.each([
    ['/mnt/archive', { kind: 'folder', path: '/mnt/archive' }],
    ['file:///mnt/my%20archive', { kind: 'folder', path: '/mnt/my archive' }],
    ['s3://books', { bucket: 'books', prefix: '', endpoint: undefined }],
    [
      's3://books/a/b/?endpoint=http://127.0.0.1:1&region=r',
      { prefix: 'a/b/', endpoint: 'http://127.0.0.1:1', region: 'r' },
    ],
  ])('%s is understood', (text, location) => expect(parseArchiveUrl(text)).toMatchObject(location));

  test.each([
    '',
    'gs://secret',
    's3://key:secret@books',
    's3://books?token=secret',
    's3://books?endpoint=secret',
    's3:///secret',
  ])('"%s" is refused without being repeated', (text) => expect(parseArchiveUrl(text)).toMatch(/^(?!.*secret)/));

  test.each(['/mnt/archive', 's3://books', 's3://books/a/b'])('%s is shown as it was given', (text) => {
    expect(describeLocation(parseArchiveUrl(text) as ArchiveLocation)).toBe(`${text}/`);
  });

  test('of a bucket needs explicit credentials', async () => {
    const location = { kind: 's3', bucket: 'books', prefix: '', endpoint: 'http://127.0.0.1:1', region: 'r' } as const;
    await expect(Archive.open({ location, keyFile: undefined }, {})).rejects.toThrow('set AWS_ACCESS_KEY_ID');
  });
});
