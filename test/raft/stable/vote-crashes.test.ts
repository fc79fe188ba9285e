import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NodeFiles } from '../../../src/platform/node-files';
import type { HardState } from '../../../src/raft/core/types';
import { LevelStableStore } from '../../../src/raft/stable';
import { BreakingFiles, BreakingKeyValues, Power, PowerCut, type Cut } from './breaking-disk';
import { scratchFolder } from './scratch-folder';
import { IDENTITY, OTHER_ID } from './stable-store-contract';
import { testSeed } from '../../support/test-seed';

// Each crash opens a real database twice, and every sync is slow on a busy disk.
jest.setTimeout(600_000);

const NEW_ID = '00000000000000a9';

async function openOn(dataDir: string, power: Power): Promise<LevelStableStore> {
  const files = new BreakingFiles(power);
  return LevelStableStore.open({ dataDir, files, openKeyValues: (dir) => BreakingKeyValues.open(dir, power) });
}

interface Progress {
  /** The last state that was acknowledged, and the one that was in flight. */
  answered: HardState | undefined;
  underWay: HardState | undefined;
  reborn: boolean;
}

/** Runs a short life cycle: creates a directory, votes, starts a new incarnation, and votes again. */
async function live(dataDir: string, power: Power, progress: Progress): Promise<void> {
  const store = await openOn(dataDir, power);
  const save = async (hardState: HardState) => {
    progress.underWay = hardState;
    await store.saveHardState(0, hardState);
    progress.answered = hardState;
  };
  try {
    await store.initialise(IDENTITY);
    await store.createGroup(0);
    for (let term = 2; term <= 3; term++) await save({ term, vote: OTHER_ID });
    progress.underWay = { term: 3, vote: '' };
    await store.reincarnate(NEW_ID);
    progress.answered = { term: 3, vote: '' };
    progress.reborn = true;
    await save({ term: 4, vote: OTHER_ID });
  } finally {
    await store.close();
  }
}

/** Counts the disk operations of an uninterrupted life cycle. */
async function operationsOfALife(): Promise<number> {
  const power = new Power();
  await live(scratchFolder(), power, { answered: undefined, underWay: undefined, reborn: false });
  return power.operations;
}

async function crashAt(operation: number, cut: Cut): Promise<void> {
  const dataDir = scratchFolder();
  const progress: Progress = { answered: undefined, underWay: undefined, reborn: false };
  await expect(live(dataDir, new Power(operation, cut), progress)).rejects.toThrow(/power/);
  const store = await LevelStableStore.open({ dataDir, files: new NodeFiles() });
  try {
    if (progress.answered === undefined && !store.groups().includes(0)) return;
    const state = store.voteState(0);
    const where = `operation ${operation}, ${cut}`;
    expect([where, state.kind]).toEqual([where, 'ok']);
    if (state.kind !== 'ok') return;
    const allowed = [progress.answered ?? { term: 0, vote: '' }, progress.underWay];
    expect(allowed).toContainEqual(state.hardState);
    // The old incarnation's vote must not be attributed to the new one, nor the other way round.
    if (progress.reborn) expect(store.identity?.nodeId).toBe(NEW_ID);
    if (store.identity?.nodeId === IDENTITY.nodeId) expect(state.hardState).not.toEqual({ term: 3, vote: '' });
    await store.saveHardState(0, { term: 9, vote: OTHER_ID });
    expect(store.voteState(0)).toEqual({ kind: 'ok', hardState: { term: 9, vote: OTHER_ID } });
  } finally {
    await store.close();
  }
}

describe('a power loss at every operation of a short run', () => {
  test.each<Cut>(['not done', 'half done', 'done'])('that is left %s keeps every acknowledged save', async (cut) => {
    const operations = await operationsOfALife();
    expect(operations).toBeGreaterThan(25);
    for (let operation = 1; operation <= operations; operation++) await crashAt(operation, cut);
  });

  test('and no save is acknowledged after it', async () => {
    const dataDir = scratchFolder();
    const power = new Power(12, 'not done');
    const store = await openOn(dataDir, power);
    const failures: unknown[] = [];
    await store.initialise(IDENTITY).catch((error: unknown) => failures.push(error));
    await store.createGroup(0).catch((error: unknown) => failures.push(error));
    for (let term = 1; term <= 9; term++) {
      await store.saveHardState(0, { term, vote: '' }).catch((error: unknown) => failures.push(error));
    }
    expect(failures.length).toBeGreaterThan(1);
    expect(failures.every((error) => (error as { code?: string }).code === 'FAILED')).toBe(true);
    expect((failures[0] as Error).cause).toBeInstanceOf(PowerCut);
    await store.close();
  });
});

describe('a power cut while a group is deleted', () => {
  /** Deletes a group that has voted, and creates it again. */
  async function deleteAndMakeAnew(dataDir: string, power: Power, done: string[]): Promise<void> {
    const store = await openOn(dataDir, power);
    try {
      await store.deleteGroup(7);
      done.push('deleted');
      await store.createGroup(7);
      done.push('made anew');
    } finally {
      await store.close();
    }
  }

  async function directoryWithGroups(): Promise<string> {
    const dataDir = scratchFolder();
    const store = await LevelStableStore.open({ dataDir, files: new NodeFiles() });
    await store.initialise(IDENTITY);
    for (const group of [0, 7]) await store.createGroup(group);
    for (let term = 1; term <= 3; term++) await store.saveHardState(7, { term, vote: OTHER_ID });
    await store.close();
    return dataDir;
  }

  test.each<Cut>(['not done', 'half done', 'done'])(
    'that is left %s leaves the whole group or nothing',
    async (cut) => {
      const whole = new Power();
      await deleteAndMakeAnew(await directoryWithGroups(), whole, []);
      expect(whole.operations).toBeGreaterThan(5);
      for (let operation = 1; operation <= whole.operations; operation++) {
        const dataDir = await directoryWithGroups();
        const done: string[] = [];
        await expect(deleteAndMakeAnew(dataDir, new Power(operation, cut), done)).rejects.toThrow(/power/);
        const store = await LevelStableStore.open({ dataDir, files: new NodeFiles() });
        const found = store.groups().includes(7) ? store.voteState(7) : 'gone';
        const before = { kind: 'ok', hardState: { term: 3, vote: OTHER_ID } };
        const anew = { kind: 'ok', hardState: { term: 0, vote: '' } };
        expect([operation, done.length === 0 ? [before, 'gone'] : [anew, 'gone']]).toEqual([
          operation,
          expect.arrayContaining([found]),
        ]);
        expect([operation, store.voteState(0).kind, store.damage]).toEqual([operation, 'ok', []]);
        await store.close();
      }
    },
  );
});

/** To reproduce a failure, use the seed that it prints: ROT_SEED=… npx jest test/raft/stable/vote-crashes */
const SEED = testSeed('ROT_SEED');
const SAMPLES = 120;

test(`a flipped bit in any file of level never brings back an older term silently (ROT_SEED=${SEED})`, async () => {
  const source = scratchFolder();
  const store = await openOn(source, new Power());
  await store.initialise(IDENTITY);
  await store.createGroup(0);
  for (let term = 1; term <= 6; term++) await store.saveHardState(0, { term, vote: OTHER_ID });
  await store.close();
  const names = readdirSync(join(source, 'stable')).filter((name) => name !== 'LOCK');
  const images = names.map((name) => [name, readFileSync(join(source, 'stable', name))] as const);
  const vote = readFileSync(join(source, 'groups', '0', 'vote'));
  const bits = images.reduce((sum, [, bytes]) => sum + bytes.length * 8, 0);
  const outcomes = { ok: 0, doubtful: 0, refused: 0 };
  for (let sample = 0; sample < SAMPLES; sample++) {
    // Spread the samples evenly over all bits, from a starting point that the seed determines.
    const bit = Math.floor((SEED + (sample * bits) / SAMPLES) % bits);
    const dataDir = scratchFolder();
    writeDamaged(dataDir, images, vote, bit);
    const outcome = await openDamaged(dataDir);
    outcomes[outcome] += 1;
  }
  // Check that LevelDB really brought back older records, since the test would otherwise prove nothing.
  expect(outcomes.doubtful + outcomes.refused).toBeGreaterThan(0);
});

function writeDamaged(
  dataDir: string,
  images: readonly (readonly [string, Buffer])[],
  vote: Buffer,
  bit: number,
): void {
  mkdirSync(join(dataDir, 'stable'));
  mkdirSync(join(dataDir, 'groups', '0'), { recursive: true });
  writeFileSync(join(dataDir, 'groups', '0', 'vote'), vote);
  let before = 0;
  for (const [name, image] of images) {
    const bytes = Buffer.from(image);
    const at = (bit >> 3) - before;
    if (at >= 0 && at < bytes.length) bytes.writeUInt8(bytes.readUInt8(at) ^ (1 << (bit & 7)), at);
    before += bytes.length;
    writeFileSync(join(dataDir, 'stable', name), bytes);
  }
}

async function openDamaged(dataDir: string): Promise<'ok' | 'doubtful' | 'refused'> {
  let store: LevelStableStore;
  try {
    store = await LevelStableStore.open({ dataDir, files: new NodeFiles() });
  } catch (error) {
    expect((error as { code?: string }).code).toMatch(/^(UNREADABLE|IDENTITY_LOST)$/);
    return 'refused';
  }
  const state = store.voteState(0);
  await store.close();
  if (state.kind === 'ok') expect(state.hardState).toEqual({ term: 6, vote: OTHER_ID });
  else expect(state.highestTermSeen).toBe(6);
  return state.kind;
}
