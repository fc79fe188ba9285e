/** Both ends of the channel are in one thread here, so nothing is answered before a test awaits something. */
import { once } from 'node:events';
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { CHECK_INTERVAL_ENTRIES, LogTree } from '../../src/group/integrity/log-tree';
import { BatchKind, type BatchHeader } from '../../src/log/batch';
import { encodeValues } from '../../src/log/chunk';
import {
  DIGEST_SLOTS,
  MIN_DIGEST_BYTES,
  serveHashes,
  SLOT_BYTES,
  ThreadHasher,
} from '../../src/platform/thread-hasher';
import { sha256 } from '../../src/proof/merkle-tree';
import { InThreadRunMaker } from '../../src/row-store/run-maker';
import { formatted, type StorageFlags, StorageKit } from '../group/storage-kit';
import { until } from '../support/until';

let hasher: ThreadHasher;
let ownPort: MessagePort;
let threadPort: MessagePort;

beforeEach(() => {
  ({ port1: ownPort, port2: threadPort } = new MessageChannel());
  hasher = new ThreadHasher(ownPort);
  serveHashes(threadPort);
});
afterEach(() => threadPort.close());

/** The pattern has 31 bytes, so that no two slots have the same content. */
const bytesOf = (length: number, seed = 0): Buffer => Buffer.alloc(length, sha256(Buffer.from(`${seed}`)).subarray(1));

async function endThread(): Promise<void> {
  threadPort.close();
  await once(ownPort, 'close');
}

describe('a digest', () => {
  test.each([MIN_DIGEST_BYTES, SLOT_BYTES])('of %d bytes is that of the bytes at the start', async (length) => {
    const bytes = bytesOf(length);
    const [early, late] = [hasher.startDigest(bytes)!, hasher.startDigest(bytes)!];
    bytes.fill(0);
    expect([early.isReady, early.get()]).toEqual([false, sha256(bytesOf(length))]);
    await until('the digest', () => late.isReady);
    expect(late.get()).toEqual(early.get());
  });

  test.each([MIN_DIGEST_BYTES - 1, SLOT_BYTES + 1])('of %d bytes is left to the caller', (length) => {
    expect(hasher.startDigest(bytesOf(length))).toBeUndefined();
  });

  test('is left to the caller while the thread is behind, and keeps its value when its slot is reused', async () => {
    const start = (seed: number) => hasher.startDigest(bytesOf(MIN_DIGEST_BYTES, seed));
    const digests = Array.from({ length: DIGEST_SLOTS }, (_, seed) => start(seed)!);
    expect(start(0)).toBeUndefined();
    await until('the digests', () => digests.every(({ isReady }) => isReady));
    for (let i = 0; i < DIGEST_SLOTS; i++) digests.push(start(DIGEST_SLOTS + i)!);
    expect(digests.map((digest) => digest.get())).toEqual(digests.map((_, i) => sha256(bytesOf(MIN_DIGEST_BYTES, i))));
  });

  test('survives the end of the thread', async () => {
    const digest = hasher.startDigest(bytesOf(SLOT_BYTES))!;
    await endThread();
    expect(digest.get()).toEqual(sha256(bytesOf(SLOT_BYTES)));
    expect([hasher.startDigest(bytesOf(SLOT_BYTES)), hasher.openStream()]).toEqual([undefined, undefined]);
  });
});

describe('a stream', () => {
  test.each([[[]], [[0, 1]], [[SLOT_BYTES]], [[SLOT_BYTES - 1, 2]], [[7, 5 * SLOT_BYTES, 0, 2 * SLOT_BYTES - 7, 1]]])(
    'of parts with %j bytes has their digest, also after an abandoned stream and between other digests',
    async (lengths: number[]) => {
      const abandoned = hasher.openStream()!;
      await abandoned.update(bytesOf(2 * SLOT_BYTES + 1));
      expect(hasher.openStream()).toBeUndefined();
      abandoned.close();
      let stream = hasher.openStream();
      await until('a new stream', () => (stream ??= hasher.openStream()) !== undefined);
      for (const [i, length] of lengths.entries()) {
        const part = bytesOf(length, i);
        await stream!.update(part);
        part.fill(0);
        hasher.startDigest(bytesOf(SLOT_BYTES));
      }
      expect(await stream!.digest()).toEqual(sha256(Buffer.concat(lengths.map(bytesOf))));
      stream!.close();
    },
  );

  test('fails if the thread ends, and can still be closed', async () => {
    threadPort.removeAllListeners('message');
    const stream = hasher.openStream()!;
    const failure = expect(stream.update(bytesOf(5 * SLOT_BYTES))).rejects.toThrow('has ended');
    await endThread();
    await failure;
    await expect(stream.digest()).rejects.toThrow('has ended');
    stream.close();
    await hasher.finish();
  });
});

test('the log tree has the same roots, checks and snapshots with and without the thread', async () => {
  const [direct, helped] = [new LogTree(), new LogTree()];
  const viewOf = (log: LogTree) => [Buffer.concat([...log.capture()]), log.tree.size, log.tree.root(), log.checks];
  const started = jest.spyOn(hasher, 'startDigest');
  for (let index = 1; index <= CHECK_INTERVAL_ENTRIES + 30; index++) {
    const kind = index % 11 === 0 ? BatchKind.System : BatchKind.Records;
    const header = { index, kind, count: 1, hash: bytesOf(32, index) } as BatchHeader;
    const outcomes = bytesOf(index % 3 === 0 ? 64 : MIN_DIGEST_BYTES, index);
    direct.append(header, outcomes, () => bytesOf(32, index));
    helped.append(header, outcomes, () => bytesOf(32, index), hasher);
    expect(() => helped.append(header, outcomes, () => outcomes, hasher)).toThrow(`instead of entry ${index + 1}`);
    outcomes.fill(0);
    header.hash.fill(0);
    if (index % 17 === 0) {
      const digests = started.mock.results.flatMap(({ value }) => value ?? []);
      await until('the digests', () => digests.every(({ isReady }) => isReady));
    }
    if (index % 47 === 0) expect(viewOf(helped)).toEqual(viewOf(direct));
  }
  expect(viewOf(helped)).toEqual(viewOf(direct));
  expect(started.mock.results.filter(({ value }) => value).length).toBeGreaterThan(DIGEST_SLOTS);
});

test("a group leaves its large outcomes and its snapshots to its run maker's thread, and stores the same bytes", async () => {
  const values = Array.from({ length: 2_000 }, (_, i) => Buffer.from(`value ${i}`));
  const snapshotWith = async (flags: StorageFlags): Promise<Buffer> => {
    const kit = await StorageKit.open(await formatted(), { ...flags, segmentBytes: 1 << 20 });
    kit.append({ count: values.length, payload: encodeValues(0, values) });
    await kit.commit();
    await kit.storage.snapshotter.take();
    const { bytes } = await kit.newestSnapshot();
    await kit.close();
    return bytes;
  };
  const roles: string[] = [];
  threadPort.on('message', ({ role }) => roles.push(role));
  const helped = await snapshotWith({
    ids: { maker: (folder) => Object.assign(new InThreadRunMaker(folder), { hasher }) },
  });
  expect(roles).toEqual(['whole', 'last part']);
  expect(helped).toEqual(await snapshotWith({}));
});
