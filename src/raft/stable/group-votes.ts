import { join } from 'node:path';
import type { FileSystem } from '../../platform/files';
import type { HardState } from '../core/types';
import { writeFailedError, type StableDatabase } from './stable-database';
import { encodeRecord, groupKey } from './stable-records';
import { StableStoreError, type VoteState } from './stable-store';
import { VoteFile, type Slots } from './vote-file';
import { recoverVote, type LevelVote, type Owner, type Recovery, type VoteCopies } from './vote-recovery';
import { SLOT_BYTES, type SlotRecord } from './vote-slot';

const FILE_NAME = 'vote';

export interface VoteStorage {
  readonly files: FileSystem;
  /** The group's folder. */
  readonly directory: string;
  readonly database: StableDatabase;
  readonly owner: () => Owner;
}

type RecoveredVote = Extract<Recovery, { kind: 'ok' }>;

/**
 * Saves the term and vote of one group, first in the database and then in the group's vote file. vote-recovery.ts
 * explains why the order matters.
 */
export class GroupVotes {
  private lastSave: Promise<unknown> = Promise.resolve();
  private failure: StableStoreError | undefined;

  private constructor(
    private readonly storage: VoteStorage,
    private file: VoteFile | undefined,
    private recovery: Recovery,
    private readonly slots: Slots | undefined,
  ) {}

  /**
   * Creates the vote file for a new group, or for a new incarnation (a new node identity in the same data directory).
   * The first vote record must already be in the database.
   */
  static async create(storage: VoteStorage, hardState: HardState): Promise<GroupVotes> {
    await storage.files.makeDirectory(storage.directory);
    const initialVote: RecoveredVote = { kind: 'ok', hardState, sequence: 1, levelSequence: 1, finish: 'nothing' };
    const file = await VoteFile.create(
      storage.files,
      join(storage.directory, FILE_NAME),
      slotRecord(storage, initialVote),
    );
    return new GroupVotes(storage, file, initialVote, undefined);
  }

  /** Recovers the vote from disk and completes a write that a crash interrupted. */
  static async open(storage: VoteStorage, level: VoteCopies['level']): Promise<GroupVotes> {
    const openedFile = await VoteFile.open(storage.files, join(storage.directory, FILE_NAME));
    const recovery = recoverVote({ owner: storage.owner(), slots: openedFile?.slots ?? 'missing', level });
    if (recovery.kind === 'ok' && recovery.finish === 'file') {
      await openedFile?.file.close();
      return GroupVotes.create(storage, recovery.hardState);
    }
    if (recovery.kind === 'ok' && recovery.finish === 'slot')
      await openedFile?.file.write(slotRecord(storage, recovery));
    return new GroupVotes(storage, openedFile?.file, recovery, openedFile?.slots);
  }

  get state(): VoteState {
    const { recovery, storage, slots } = this;
    if (recovery.kind === 'ok') return { kind: 'ok', hardState: recovery.hardState };
    const damagedSlot = slots?.findIndex(({ kind }) => kind === 'damaged') ?? -1;
    return { ...recovery, file: join(storage.directory, FILE_NAME), position: Math.max(0, damagedSlot) * SLOT_BYTES };
  }

  /**
   * Saves the term and vote. Resolves when both the database and the vote file are durable. On a full disk, resolves
   * when the vote file alone is durable.
   */
  save(hardState: HardState): Promise<void> {
    return this.enqueue(() => this.saveNow(hardState));
  }

  /** Returns the path of the vote file if it differs from the votes in memory. */
  damagedFile(): Promise<string | undefined> {
    return this.enqueue(async () => {
      const isKnown = this.recovery.kind === 'ok' && !this.failure;
      return isKnown && (await this.file?.isIntact()) === false ? join(this.storage.directory, FILE_NAME) : undefined;
    });
  }

  /** Writes the vote file again. A running node knows how it voted, so this loses nothing. */
  restoreFile(): Promise<void> {
    return this.enqueue(async () => {
      if (this.failure) throw this.failure;
      await this.file?.restore();
    });
  }

  private enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.lastSave.then(work);
    this.lastSave = result.catch(() => undefined);
    return result;
  }

  async close(): Promise<void> {
    await this.lastSave;
    await this.file?.close();
    this.file = undefined;
  }

  private async saveNow(hardState: HardState): Promise<void> {
    if (this.failure) throw this.failure;
    const { recovery, file, storage } = this;
    if (recovery.kind === 'doubtful' || file === undefined) {
      const explanation = recovery.kind === 'doubtful' ? recovery.reason : 'the store is closed';
      throw new StableStoreError(
        'VOTE_DOUBTFUL',
        `This node must not vote: ${explanation}. It needs a new incarnation.`,
      );
    }
    assertValidTransition(recovery.hardState, hardState);
    if (hardState.term === recovery.hardState.term && hardState.vote === recovery.hardState.vote) return;
    const sequence = recovery.sequence + 1;
    const key = groupKey(storage.owner().group, 'vote');
    const record: LevelVote = { sequence, hardState };
    try {
      const outcome = await storage.database.write([[key, encodeRecord(key, record)]]);
      const levelSequence = outcome === 'durable' ? sequence : recovery.levelSequence;
      const savedVote: RecoveredVote = { kind: 'ok', hardState, sequence, levelSequence, finish: 'nothing' };
      await file.write(slotRecord(storage, savedVote));
      this.recovery = savedVote;
    } catch (error) {
      this.failure = error instanceof StableStoreError ? error : writeFailedError(error);
      throw this.failure;
    }
  }
}

function slotRecord(storage: VoteStorage, { hardState, sequence, levelSequence }: RecoveredVote): SlotRecord {
  return { ...storage.owner(), hardState, sequence, levelSequence };
}

/**
 * Throws if the new state lowers the term or changes a vote. Either would violate Raft's safety (figure 2 of the
 * paper), so the process must exit instead.
 */
function assertValidTransition(before: HardState, after: HardState): void {
  const isVoteChanged = after.term === before.term && before.vote !== '' && after.vote !== before.vote;
  if (after.term < before.term || isVoteChanged) {
    throw new RangeError(
      `Term ${after.term} with vote "${after.vote}" cannot follow term ${before.term} with vote "${before.vote}":` +
        ' a term never decreases, and a vote never changes within a term.',
    );
  }
}
