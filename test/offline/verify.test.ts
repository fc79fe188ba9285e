import { createHash } from 'node:crypto';
import { readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { BATCH_MAGIC, readHeader } from '../../src/log/batch';
import { SCRUB_PROGRESS_FILE } from '../../src/log/repair/scrub-progress';
import { FLUSH_MARK_BYTES, FLUSH_MARK_MAGIC, SECTOR_BYTES } from '../../src/log/flush-mark';
import { FRAME_HEADER_BYTES, FrameKind } from '../../src/ledger/snapshot/snapshot-format';
import { NodeFiles } from '../../src/platform/node-files';
import { firstIndexOf } from '../../src/log/segment-header';
import { MerkleTree } from '../../src/proof/merkle-tree';
import type { Finding } from '../../src/offline/finding';
import { verifyDirectory, type VerifyReport } from '../../src/offline/verify';
import { SnapshotReader } from '../../src/raft/snapshot';
import { writeSnapshot } from '../../src/raft/snapshot/snapshot-writer';
import { SeededRandom } from '../support/seeded-random';
import { filesBelow, flipBit, writeAt, WrittenDirectory } from './written-directory';
import { testSize } from '../support/test-size';

/** An account row has 64 bytes, and its opening time starts 24 bytes before the end of the row. */
const OPENED_AT_FROM_END = 24;

let written: WrittenDirectory;
let killed: WrittenDirectory;

beforeAll(async () => {
  [written, killed] = await Promise.all([WrittenDirectory.make(), WrittenDirectory.make('killed')]);
}, 240_000);

afterAll(() => {
  written?.remove();
  killed?.remove();
});

async function verify(dataDir: string): Promise<{ report: VerifyReport; findings: Finding[] }> {
  const findings: Finding[] = [];
  const report = await verifyDirectory({
    dataDir,
    files: new NodeFiles(),
    onFinding: (finding) => findings.push(finding),
    onProgress: (done, total) => expect(done).toBeLessThanOrEqual(total),
  });
  return { report, findings };
}

const log = (dataDir: string): string => join(dataDir, 'groups', '0', 'log');
const segments = (dataDir: string): string[] =>
  readdirSync(log(dataDir))
    .filter((name) => firstIndexOf(name) !== undefined)
    .map((name) => join(log(dataDir), name));
const snapshots = (dataDir: string): string[] =>
  readdirSync(join(dataDir, 'groups', '0', 'snapshots'))
    .sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))
    .map((name) => join(dataDir, 'groups', '0', 'snapshots', name));

/** Returns the positions of a segment's batches, in file order. */
function batchesIn(path: string): { position: number; length: number; index: number }[] {
  const bytes = readFileSync(path);
  const found = [];
  for (let at = 512; at + 160 <= bytes.length;) {
    if (bytes.readUInt32LE(at) === BATCH_MAGIC) {
      const { length, index } = readHeader(bytes, at);
      found.push({ position: at, length, index });
      at += length;
    } else at += 8;
  }
  return found;
}

function marksIn(path: string): number[] {
  const bytes = readFileSync(path);
  const marks = [];
  for (let at = 512; at + FLUSH_MARK_BYTES <= bytes.length; at += FLUSH_MARK_BYTES) {
    if (bytes.readUInt32LE(at) === FLUSH_MARK_MAGIC) marks.push(at);
  }
  return marks;
}

function fingerprint(dataDir: string): [string, number, string][] {
  return filesBelow(dataDir).map((name) => {
    const path = join(dataDir, name);
    return [name, statSync(path).mtimeMs, createHash('sha256').update(readFileSync(path)).digest('hex')];
  });
}

describe('an intact directory', () => {
  test('is replayed from its first entry, and matches each snapshot on the way', async () => {
    const { report, findings } = await verify(written.dataDir);
    expect(findings).toEqual([]);
    expect(report).toMatchObject({ clean: true, damaged: 0, torn: 0, nodeName: 'node-1', firstIndex: 1, snapshots: 2 });
    expect(report.segments).toBeGreaterThan(2);
    expect(report.records).toBe(2 + 60 * 21);
    expect(report.batches).toBe(report.lastIndex);
    expect(report.replayed).toMatchObject({ from: 0, to: report.committed });
    expect(report.committed).toBeGreaterThanOrEqual(report.lastIndex - 1);
  });

  test('without its first segments it is replayed from the oldest snapshot', async () => {
    const dataDir = written.copy();
    const [first, second] = segments(dataDir) as [string, string];
    for (const path of [first, `${first}.outcomes`]) rmSync(path);
    const { report, findings } = await verify(dataDir);
    expect(findings).toEqual([]);
    expect(report.firstIndex).toBe(firstIndexOf(basename(second)));
    expect(report.replayed).toMatchObject({ from: Number.parseInt(basename(snapshots(dataDir)[0]!), 10) });
  });

  test('is not modified, not even where startup would clean up or truncate', async () => {
    const dataDir = killed.copy();
    // Leave a partial flush at the end. Starting a node would truncate it, remove the spare file and complete a vote.
    tearLastFlush(dataDir);
    const before = fingerprint(dataDir);
    expect(before.some(([name]) => name.endsWith('.spare'))).toBe(true);
    expect((await verify(dataDir)).findings).toHaveLength(1);
    expect(fingerprint(dataDir)).toEqual(before);
  });
});

/**
 * Tears the last flush that is longer than two sectors by erasing its last sectors and everything after it.
 * @returns the segment's path
 */
function tearLastFlush(dataDir: string): string {
  const path = segments(dataDir).at(-1)!;
  const last = batchesIn(path)
    .filter(({ length }) => length > 3 * SECTOR_BYTES)
    .at(-1)!;
  const from = Math.ceil(last.position / SECTOR_BYTES) * SECTOR_BYTES + SECTOR_BYTES;
  writeAt(path, from, Buffer.alloc(statSync(path).size - from));
  return path;
}

describe('the effects of a crash', () => {
  test('a torn tail is reported, but not as damage', async () => {
    const dataDir = killed.copy();
    const path = tearLastFlush(dataDir);
    const { report, findings } = await verify(dataDir);
    expect(report).toMatchObject({ clean: true, torn: 1 });
    expect(findings).toMatchObject([{ kind: 'torn', file: path }]);
    expect(batchesIn(path).map(({ position }) => position)).toContain(findings[0]!.position);
  });

  test('outcomes above the newest snapshot may be missing, those below it may not', async () => {
    const dataDir = written.copy();
    const above = `${segments(dataDir).at(-1)!}.outcomes`;
    writeAt(above, statSync(above).size - 64, Buffer.alloc(64));
    expect((await verify(dataDir)).findings).toEqual([]);
    const below = `${segments(dataDir)[0]!}.outcomes`;
    writeAt(below, 64, Buffer.alloc(64));
    const { findings } = await verify(dataDir);
    expect(findings).toMatchObject([{ kind: 'damage', file: below, position: 64 }]);
    expect(findings[0]!.what).toContain('offset 1 ');
  });
});

describe('damage', () => {
  test('a torn tail after a clean stop is damage, because the end of the log is known', async () => {
    const dataDir = written.copy();
    const { lastIndex } = (await verify(dataDir)).report;
    tearLastFlush(dataDir);
    const { report, findings } = await verify(dataDir);
    expect(report.clean).toBe(false);
    expect(findings).toMatchObject([
      { kind: 'torn' },
      { kind: 'damage', fromIndex: report.lastIndex + 1, toIndex: lastIndex },
    ]);
  });

  test('every problem is reported with its file and position, not only the first', async () => {
    const dataDir = written.copy();
    const [first, second] = segments(dataDir) as [string, string];
    // Pick long batches, so that the flipped bits fall inside them however many short batches the node wrote first.
    const long = batchesIn(first).filter(({ length }) => length > SECTOR_BYTES);
    const [early, late] = [long[1]!, long[5]!];
    flipBit(first, early.position + 170);
    flipBit(first, late.position + 20);
    const mark = marksIn(second)[2]!;
    flipBit(second, mark + 33);
    const snapshot = snapshots(dataDir)[0]!;
    flipBit(snapshot, statSync(snapshot).size - 100);
    const vote = join(dataDir, 'groups', '0', 'vote');
    flipBit(vote, 4096 + 40);
    const level = filesBelow(join(dataDir, 'stable')).find((name) => /^\d+\.log$/.test(name))!;
    flipBit(join(dataDir, 'stable', level), 30);
    const { report, findings } = await verify(dataDir);
    const damage = findings.filter(({ kind }) => kind === 'damage');
    const of = (file: string): Finding[] => damage.filter((finding) => finding.file === file);
    expect(of(first)).toMatchObject([
      { position: early.position, fromIndex: early.index, toIndex: early.index },
      { position: late.position, fromIndex: late.index, toIndex: late.index },
    ]);
    expect(of(second)).toMatchObject([{ position: mark }]);
    expect(of(second)[0]).not.toHaveProperty('fromIndex');
    expect(of(snapshot)).toHaveLength(1);
    expect(of(snapshot)[0]!.position).toBeGreaterThan(0);
    expect(of(vote)).toMatchObject([{ position: 4096 }]);
    expect(of(join(dataDir, 'stable', level))).toMatchObject([{ position: 0 }]);
    expect(report).toMatchObject({ clean: false, damaged: damage.length });
  });

  test('a segment that is missing in the middle, and one whose header is gone', async () => {
    const dataDir = written.copy();
    const [first, second, third] = segments(dataDir) as [string, string, string];
    rmSync(second);
    flipBit(third, 40);
    const { findings } = await verify(dataDir);
    const damage = findings.filter(({ kind }) => kind === 'damage');
    const [from, to] = [second, third].map((path) => firstIndexOf(basename(path))!) as [number, number];
    expect(damage).toMatchObject([
      { file: first, fromIndex: from, toIndex: to - 1 },
      { file: third, position: 0 },
    ]);
    // The log after the damage is still verified, and is replayed from a snapshot if there is one.
    expect(findings.some(({ what }) => what.includes('the replay continues from the snapshot'))).toBe(true);
  });

  test.each(['an account', 'history'] as const)(
    'a snapshot whose state differs from a replay of the log: %s',
    async (what) => {
      const dataDir = written.copy();
      const newest = snapshots(dataDir).at(-1)!;
      // Change an account's opening time or the log's Merkle tree but keep all checksums valid, so only a replay can
      // tell.
      await forgeSnapshot(newest, what);
      const { findings } = await verify(dataDir);
      expect(findings).toMatchObject([{ kind: 'damage', file: newest, position: 0 }]);
      expect(findings[0]!.what).toContain('state differs from a replay of the log');
    },
  );

  test('any single bit of a log, an outcome, a snapshot or a vote is found', async () => {
    const seed = Number(process.env['VERIFY_SEED'] ?? 7);
    const random = new SeededRandom(seed);
    const dataDir = written.copy();
    // The scrub's progress is no data: if it is damaged, the scrub starts over.
    const files = filesBelow(join(dataDir, 'groups'))
      .filter((name) => !name.endsWith('.spare') && !name.endsWith(SCRUB_PROGRESS_FILE))
      .map((name) => join(dataDir, 'groups', name));
    for (let round = 0; round < testSize(15, 40); round += 1) {
      const path = files[random.below(files.length)]!;
      const used = path.endsWith('.log') ? batchesIn(path).at(-1)!.position : statSync(path).size;
      const position = random.below(used);
      const bit = random.below(8);
      flipBit(path, position, bit);
      const { findings } = await verify(dataDir);
      flipBit(path, position, bit);
      const named = findings.some(({ kind, file }) => kind !== 'note' && file === path);
      const last = path === `${segments(dataDir).at(-1)!}.outcomes` && position >= used - 64;
      // The last record is not known to be committed, so its outcome cannot be checked.
      if (!named && !last) {
        throw new Error(
          `Bit ${bit} of byte ${position} of ${path} was not found: VERIFY_SEED=${seed} npm test -- test/offline/verify`,
        );
      }
    }
    expect((await verify(dataDir)).findings).toEqual([]);
  }, 600_000);
});

/** Size of the fields that precede the Merkle tree's hashes at the start of a snapshot. */
const HISTORY_HEAD_BYTES = 16;

async function forgeSnapshot(path: string, what: 'an account' | 'history'): Promise<void> {
  const files = new NodeFiles();
  const original = await SnapshotReader.open(files, path);
  const forged = await files.open(`${path}.forged`, 'create');
  const { owner, meta } = original;
  const chunks: Buffer[] = [];
  for await (const chunk of original.chunks()) chunks.push(Buffer.from(chunk));
  const state = Buffer.concat(chunks);
  const begin = HISTORY_HEAD_BYTES + 32 * MerkleTree.capturedHashCount(Number(state.readBigUInt64LE(8)));
  if (what === 'history') state[HISTORY_HEAD_BYTES]! ^= 1;
  for (
    let at = what === 'history' ? state.length : begin;
    at < state.length;
    at += FRAME_HEADER_BYTES + state.readUInt32LE(at + 4)
  ) {
    if (state.readUInt32LE(at) !== FrameKind.COLD) continue;
    // The last bytes of the page belong to the most recently opened account.
    state[at + FRAME_HEADER_BYTES + state.readUInt32LE(at + 4) - OPENED_AT_FROM_END]! ^= 1;
  }
  await writeSnapshot(forged, owner, meta, [state]);
  await Promise.all([forged.close(), original.close()]);
  await files.rename(`${path}.forged`, path);
}
