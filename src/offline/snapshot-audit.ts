import { dirname, join } from 'node:path';
import { fileSize, type FileSystem, listIfExists } from '../platform/files';
import { SnapshotError, type SnapshotFileMeta, SnapshotReader } from '../raft/snapshot';
import { CHUNK_HEADER_BYTES } from '../raft/snapshot/snapshot-format';
import { InvariantViolation } from '../ledger/invariant';
import { SnapshotFormatError } from '../ledger/snapshot/snapshot-format';
import { IdFileDamageError } from '../row-store/run-format';
import type { LedgerMachine } from '../group/ledger-machine';
import type { Finding, OnFinding } from './finding';
import { inspectionMachine, scratchMachine } from './scratch-machine';

const SNAPSHOT_FILE_NAME = /^([0-9]+)-([0-9]+)\.snap$/;

export interface SnapshotFileInfo {
  readonly path: string;
  readonly index: number;
  readonly bytes: number;
}

/** An intact snapshot. */
export interface VerifiedSnapshot {
  readonly path: string;
  readonly meta: SnapshotFileMeta;
  /** Hash of the snapshot's state. */
  readonly stateHash: string;
  /** Root of the Merkle tree over the log entries that produced the state. */
  readonly logTreeRoot: string;
  /** The next offset that the state has seen in each other partition. Rules before version 4 do not record it. */
  readonly dependencies: ReadonlyMap<number, number>;
}

interface SnapshotOwnerId {
  /** Undefined if the cluster id cannot be read from the data directory. */
  readonly clusterId: string | undefined;
  readonly group: number;
}

/** Lists the snapshots in a directory, sorted by index, ascending. */
export async function listSnapshotFiles(files: FileSystem, directory: string): Promise<SnapshotFileInfo[]> {
  const snapshots: SnapshotFileInfo[] = [];
  for (const name of await listIfExists(files, directory)) {
    const index = SNAPSHOT_FILE_NAME.exec(name)?.[1];
    if (index === undefined) continue;
    const path = join(directory, name);
    snapshots.push({ path, index: Number(index), bytes: await fileSize(files, path) });
  }
  return snapshots.sort((a, b) => a.index - b.index);
}

/**
 * Verifies a whole snapshot and the state in it.
 * @param into an empty state machine that receives the state. The caller must then check the machine's invariants and
 *   close the machine.
 * @returns undefined, after reporting a finding, if the snapshot is damaged or belongs to another group or cluster
 */
export async function auditSnapshot(
  files: FileSystem,
  { path }: SnapshotFileInfo,
  owner: SnapshotOwnerId,
  report: OnFinding,
  into?: LedgerMachine,
): Promise<VerifiedSnapshot | undefined> {
  const verifier = new SnapshotVerifier(files, path);
  try {
    return { path, ...(await verifier.verify(owner, into)) };
  } catch (error) {
    const finding = verifier.findingFor(error);
    if (!finding) throw error;
    report(finding);
    return undefined;
  }
}

/** Tracks the read position in a snapshot, so that a finding can say where the damage is. */
class SnapshotVerifier {
  private at = 0;

  constructor(
    private readonly files: FileSystem,
    private readonly path: string,
  ) {}

  async verify(owner: SnapshotOwnerId, into: LedgerMachine | undefined): Promise<Omit<VerifiedSnapshot, 'path'>> {
    return SnapshotReader.use(this.files, this.path, async (reader) => {
      const { meta } = reader;
      this.assertBelongs(reader, owner);
      const machine = into ?? inspectionMachine(this.files, dirname(this.path));
      try {
        await machine.restore(this.trackedChunks(reader), meta);
        if (!into) machine.assertInvariants();
        const dependencies = new Map(machine.reader.inFlight.dependencies);
        return { meta, stateHash: machine.hash(), logTreeRoot: machine.logTreeRoot, dependencies };
      } finally {
        if (!into) await machine.close();
      }
    });
  }

  findingFor(error: unknown): Finding | undefined {
    if (error instanceof SnapshotError && error.cause instanceof IdFileDamageError) {
      const { file, position, message } = error.cause;
      return { kind: 'damage', file, position, what: `The snapshot ${this.path} needs this file, but ${message}` };
    }
    const isDamage =
      (error instanceof SnapshotError && error.code !== 'FAILED') ||
      error instanceof SnapshotFormatError ||
      error instanceof InvariantViolation;
    if (!isDamage) return undefined;
    return { kind: 'damage', file: this.path, position: this.at, what: error.message };
  }

  private assertBelongs({ owner, meta }: SnapshotReader, expected: SnapshotOwnerId): void {
    const [, index, term] = SNAPSHOT_FILE_NAME.exec(this.path.split(/[/\\]/).at(-1)!)!;
    if (meta.index !== Number(index) || meta.term !== Number(term)) {
      throw new SnapshotError('DAMAGED', `Its header says that it is the snapshot ${meta.index}-${meta.term}.`);
    }
    if (owner.group === expected.group && (expected.clusterId ?? owner.clusterId) === owner.clusterId) return;
    throw new SnapshotError('FOREIGN', `The snapshot belongs to group ${owner.group} of cluster ${owner.clusterId}.`);
  }

  private async *trackedChunks(reader: SnapshotReader): AsyncGenerator<Buffer, void, undefined> {
    this.at = reader.headerBytes;
    for await (const chunk of reader.chunks()) {
      this.at += CHUNK_HEADER_BYTES + chunk.length;
      yield chunk;
    }
  }
}

/** Restores a state machine from a verified snapshot. */
export function restoreMachine(files: FileSystem, path: string): Promise<LedgerMachine> {
  return SnapshotReader.use(files, path, async (reader) => {
    const machine = scratchMachine(files, dirname(path));
    await machine.restore(reader.chunks(), reader.meta);
    return machine;
  });
}
