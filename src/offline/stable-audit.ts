/**
 * Reads a directory's identity, votes and snapshot pointers. LevelDB modifies a database even when just opening it, so
 * this module opens a copy and leaves the original files unchanged.
 */

import { copyFile, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type FileSystem, listIfExists, readFileStart } from '../platform/files';
import { type Configuration, END_OF_TERM, isAtLeastAsUpToDate, type LogPosition } from '../raft/core';
import {
  LevelStableStore,
  type NodeIdentity,
  type SnapshotPointer,
  StableStoreError,
  type VoteState,
} from '../raft/stable';
import { groupFolder } from '../raft/stable/group-folders';
import { decodeSlot, SLOT_BYTES } from '../raft/stable/vote-slot';
import { NodeFiles } from '../platform/node-files';
import { recordedLoss } from '../log/lost-entries';
import { FIRST_GROUP } from '../node/data/data-directory';
import type { OnFinding } from './finding';
import { auditLevel } from '../raft/stable/level-audit';

export interface StableRecords {
  readonly identity: NodeIdentity | undefined;
  readonly groups: readonly number[];
  readonly vote: VoteState | undefined;
  readonly pointer: SnapshotPointer | undefined;
  /** This node may have lost acknowledged entries up to this position. */
  readonly loss: LogPosition | undefined;
  /** The end of the log when it was last closed. */
  readonly logEnd: LogPosition | undefined;
}

const NO_RECORDS: StableRecords = {
  identity: undefined,
  groups: [],
  vote: undefined,
  pointer: undefined,
  loss: undefined,
  logEnd: undefined,
};
const STABLE_DIRECTORY = 'stable';
const LEVEL_LOCK = 'LOCK';

/** Reads the records of one group. Unreadable records are reported and omitted. */
export async function auditStable(
  files: FileSystem,
  dataDir: string,
  group: number,
  report: OnFinding,
): Promise<StableRecords> {
  await auditDatabaseFiles(files, join(dataDir, STABLE_DIRECTORY), report);
  const voteFile = join(groupFolder(dataDir, group), 'vote');
  const copyDirectory = await mkdtemp(join(tmpdir(), 'ledger-stable-'));
  try {
    await copyStableStore(files, dataDir, copyDirectory, voteFile);
    const records = await readCopy(dataDir, copyDirectory, group, report);
    await auditVote(files, voteFile, records.vote, report);
    return records;
  } finally {
    await rm(copyDirectory, { recursive: true, force: true });
  }
}

async function auditDatabaseFiles(files: FileSystem, directory: string, report: OnFinding): Promise<void> {
  for (const { kind, file, position, description } of await auditLevel(files, directory)) {
    if (kind === 'damage')
      report({ kind: 'damage', file, position, what: `${description} It is a file of the database.` });
    else
      report({ kind: 'torn', file, position, what: `${description} If no crash interrupted a write, it is damaged.` });
  }
}

async function copyStableStore(
  files: FileSystem,
  dataDir: string,
  copyDirectory: string,
  voteFile: string,
): Promise<void> {
  const from = join(dataDir, STABLE_DIRECTORY);
  await mkdir(join(copyDirectory, STABLE_DIRECTORY));
  for (const name of await listIfExists(files, from)) {
    if (name !== LEVEL_LOCK) await copyFile(join(from, name), join(copyDirectory, STABLE_DIRECTORY, name));
  }
  const target = join(copyDirectory, voteFile.slice(dataDir.length));
  await mkdir(dirname(target), { recursive: true });
  if (await files.exists(voteFile)) await copyFile(voteFile, target);
}

async function readCopy(
  dataDir: string,
  copyDirectory: string,
  group: number,
  report: OnFinding,
): Promise<StableRecords> {
  const file = join(dataDir, STABLE_DIRECTORY);
  let store: LevelStableStore;
  try {
    store = await LevelStableStore.open({ dataDir: copyDirectory, files: new NodeFiles() });
  } catch (error) {
    if (!(error instanceof StableStoreError) || error.code === 'NEWER_FORMAT') throw error;
    report({ kind: 'damage', file, position: 0, what: error.message.replaceAll(copyDirectory, dataDir) });
    return NO_RECORDS;
  }
  try {
    for (const description of store.damage)
      report({ kind: 'damage', file, position: 0, what: `Damaged: ${description}.` });
    const groups = store.groups();
    const hasGroup = groups.includes(group);
    return {
      identity: store.identity,
      groups,
      vote: hasGroup ? store.voteState(group) : undefined,
      pointer: store.snapshot(group),
      loss: store.lossMark(group),
      logEnd: store.logEnd(group),
    };
  } finally {
    await store.close();
  }
}

/**
 * Checks the stored votes. Contradictory votes are reported as `damage`. A vote slot that a crash left half-written is
 * reported as `torn`.
 */
async function auditVote(
  files: FileSystem,
  path: string,
  vote: VoteState | undefined,
  report: OnFinding,
): Promise<void> {
  const position = await firstDamagedSlot(files, path);
  if (vote?.kind === 'doubtful') {
    const description = `This node no longer knows how it voted: ${vote.reason}.`;
    report({ kind: 'damage', file: path, position: position ?? 0, what: description });
  } else if (position !== undefined && vote === undefined) {
    report({ kind: 'damage', file: path, position, what: 'A slot of the vote file is damaged.' });
  } else if (position !== undefined) {
    const description =
      'A slot of the vote file is torn. The database has the vote that was being written, and the next start writes it again.';
    report({ kind: 'torn', file: path, position, what: description });
  }
}

async function firstDamagedSlot(files: FileSystem, path: string): Promise<number | undefined> {
  if (!(await files.exists(path))) return undefined;
  const bytes = await readFileStart(files, path, 2 * SLOT_BYTES);
  return [0, SLOT_BYTES].find((at) => decodeSlot(bytes.subarray(at, at + SLOT_BYTES)).kind === 'damaged');
}

/** Returns the cluster's initial configuration, which is not stored in any log entry or snapshot. */
export function firstConfiguration({ pointer }: StableRecords): Configuration | undefined {
  return pointer?.index === 0 ? pointer.configuration : undefined;
}

/**
 * Returns the groups that have a log here, in ascending order. A group that moved away leaves only its votes behind.
 */
export async function groupsWithLog(
  files: FileSystem,
  dataDir: string,
  groups: readonly number[],
): Promise<readonly number[]> {
  const groupsFound: number[] = [];
  for (const group of groups) if (await files.exists(join(groupFolder(dataDir, group), 'log'))) groupsFound.push(group);
  return groupsFound;
}

/**
 * Whether the directory has this group's log, or should have it. A group that has moved away leaves intact votes, an
 * empty snapshot pointer and no folders. It also leaves the recorded end of its log, which is therefore no sign of a loss.
 */
export async function belongsHere(files: FileSystem, dataDir: string, group: number): Promise<boolean> {
  const folder = groupFolder(dataDir, group);
  if (await files.exists(join(folder, 'log'))) return true;
  // The findings are reported when the group is read.
  const { vote, pointer } = await auditStable(files, dataDir, group, () => undefined);
  if (vote?.kind === 'doubtful' || (pointer?.configuration.servers.length ?? 0) > 0) return true;
  return files.exists(join(folder, 'snapshots'));
}

/**
 * Whether the node has opened the group with nothing but its old votes, and has not caught up yet. That happens when a
 * group moves back. The recorded end and the loss mark then describe the earlier copy, and not the present files.
 */
export async function isReceivingAgain(
  files: FileSystem,
  dataDir: string,
  group: number,
  { loss, logEnd, pointer }: StableRecords,
): Promise<boolean> {
  if (group === FIRST_GROUP || !loss || pointer?.configuration.servers.length !== 0) return false;
  // The leader may have narrowed the mark to its commit index. A shortened log gets its recorded end as the mark.
  if (loss.index !== END_OF_TERM && (!logEnd || isAtLeastAsUpToDate(logEnd, loss))) return false;
  // A quarantine clears the configuration too, but leaves a marker.
  return recordedLoss(await listIfExists(files, join(groupFolder(dataDir, group), 'log'))) === undefined;
}
