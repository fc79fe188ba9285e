import { describeNameFlag, isCopy } from '../platform/cluster-identity';
import { type Archive } from './archive';
import { ArchiveError } from './archive-error';
import { ArchiveIdentity } from './archive-identity';
import { type Head } from './archived-heads';
import { ArchivedLog } from './archived-log';
import { type KnownArchive, type KnownArchives } from './known-archives';
import { WriterWatch } from './writer-watch';

/** What the other members remember about the archive at an address. */
export interface PeerAnswers {
  readonly ids: readonly string[];
  /** Whether a majority of the voters has answered, including this node. */
  readonly isMajority: boolean;
  /** Whether one of them may write to the archive with this id. */
  readonly hasWriterOf: (id: string) => boolean;
}

export interface ArchiveGuardOptions {
  readonly archive: Archive;
  readonly clusterId: string;
  readonly clusterName: string;
  /** The value of `--archive-renamed-to`. */
  readonly renamedTo: string | undefined;
  /** Whether a cluster on other machines may continue an archive to which nobody writes. */
  readonly mayTakeOver: boolean;
  /** Returns a value that differs on a cloned machine, and in a copy of the data directory. */
  readonly machine: () => Promise<string>;
  readonly knownArchives: KnownArchives;
  readonly askPeers: () => Promise<PeerAnswers>;
  readonly leadsFirstGroup: () => boolean;
  readonly intervalMs: number;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

/**
 * Keeps a node from using anything but its cluster's archive, and keeps a clone from writing to the original's.
 * The archive's id is stored on every node rather than in the log, so it also protects a half-upgraded cluster, and a
 * restored cluster does not inherit it. All methods reject with ArchiveError.
 */
export class ArchiveGuard {
  /** Whether this cluster is a copy that reads its older history from the original's archive. */
  isReadOnly = false;
  private readonly identity: ArchiveIdentity;
  private admittedId: string | undefined;
  private watch: WriterWatch | undefined;

  constructor(private readonly options: ArchiveGuardOptions) {
    this.identity = new ArchiveIdentity(options.archive, options.clusterId);
  }

  /** Whether `check` has found the archive, and has allowed this node to write to it. */
  get isAdmitted(): boolean {
    return this.admittedId !== undefined;
  }

  /** Undefined until this node is admitted. */
  get archiveId(): string | undefined {
    return this.admittedId;
  }

  /** Whether this node is on another machine than before, and waits to see whether the original still writes. */
  get isWatching(): boolean {
    return !this.isAdmitted && this.watch !== undefined;
  }

  /** Finds or begins the archive, and later checks that it is still there. Calls must not overlap. */
  async check(): Promise<void> {
    this.admittedId ??= await this.admit();
    if (this.admittedId === undefined) return;
    await this.assertPresent();
    // This is the oldest object, so it cannot be read if a rotation has dropped the first key.
    await this.identity.read(this.admittedId);
  }

  /** Rejects if this node expects an archive that is not there. */
  async assertPresent(): Promise<void> {
    const { archive, knownArchives } = this.options;
    const { id, restoredFrom }: Partial<KnownArchive> = this.isAdmitted
      ? { id: this.admittedId }
      : await knownArchives.at(archive.address);
    if (id !== undefined) {
      if (!(await this.identity.has(id))) throw this.wrongArchiveError(this.identity.folder + id);
    } else if (restoredFrom !== undefined && !(await archive.clusters()).includes(restoredFrom)) {
      throw this.wrongArchiveError(`${restoredFrom}/, from which this cluster was restored,`);
    }
  }

  /** Returns the archive's id, or undefined while this node only reads or watches, or waits for the leader. */
  private async admit(): Promise<string | undefined> {
    const { archive, clusterId, clusterName, knownArchives, askPeers, leadsFirstGroup } = this.options;
    let known = await knownArchives.at(archive.address);
    this.isReadOnly = isCopy(clusterId) && (await this.belongsToOriginal(known));
    if (this.isReadOnly) return this.assertPresent().then(() => undefined);
    const peers = known.id === undefined ? await askPeers() : undefined;
    if (peers?.ids[0] !== undefined) await knownArchives.save((known = { ...known, id: peers.ids[0] }));
    await this.assertPresent();
    const head = await new ArchivedLog(archive, clusterId, 0).heads.newest();
    const writer = { clusterName, machine: await this.options.machine(), intervalMs: this.options.intervalMs };
    this.assertNotClone(known, head?.clusterName, writer.machine);
    const isOtherMachine = known.id !== undefined && known.writer?.machine !== writer.machine;
    if (isOtherMachine && !(await this.isSuccessor(known, head))) return undefined;
    let id = known.id ?? (await this.identity.ids())[0];
    // An archive with a head but no id was written by an older release. A new archive is begun by only one node, so
    // that the others notice if they don't share its folder.
    if (head || (leadsFirstGroup() && peers?.isMajority === true)) id ??= await this.identity.create();
    if (id !== undefined) await knownArchives.save({ ...known, id, writer, isClone: false });
    return id;
  }

  /** A node that has moved looks like a clone with the same name, except that no other cluster writes to its archive. */
  private async isSuccessor(known: KnownArchive, head: Head | undefined): Promise<boolean> {
    const { archive, knownArchives, askPeers, intervalMs, mayTakeOver, now } = this.options;
    const readAt = now();
    if ((await askPeers()).hasWriterOf(known.id!)) return true;
    if (!known.isClone) {
      if (!mayTakeOver) {
        throw new ArchiveError(
          `This node has moved to another machine, and reaches no member that writes to ${archive.url}. If this is a ` +
            'clone, give it another --archive-url. If it replaces the original, restart one voter with --archive-takeover auto.',
        );
      }
      const use = (this.watch ??= new WriterWatch()).observe(head, known.writer?.intervalMs ?? intervalMs, readAt);
      if (use !== 'in use') return use === 'unused';
      await knownArchives.save({ ...known, isClone: true });
    }
    throw new ArchiveError(
      `${archive.url} is used by nodes that this node cannot reach. If this is a clone, give it another --archive-url. ` +
        `If it replaces the original, stop both, delete ${knownArchives.path} on all of its nodes, and start it again.`,
    );
  }

  /** Rejects if this copy was archived here before, because its operator then relies on that. */
  private async belongsToOriginal(known: KnownArchive): Promise<boolean> {
    const { archive } = this.options;
    const owner = (await archive.clusters()).find((id) => !isCopy(id));
    if (owner === undefined) return false;
    if (known.id === undefined) return true;
    throw new ArchiveError(
      `${archive.url} belongs to cluster ${owner}. This cluster was restored with --copy, so it only reads from ` +
        'there. To archive it, give it another --archive-url.',
    );
  }

  private assertNotClone({ writer }: KnownArchive, archivedName: string | undefined, machine: string): void {
    const { archive, clusterName, renamedTo } = this.options;
    const ownerName = archivedName ?? writer?.clusterName ?? clusterName;
    if ([ownerName, writer?.clusterName, renamedTo].includes(clusterName)) return;
    // A cluster is renamed by removing its name in one rolling restart, and adding the new name in another.
    if (renamedTo !== undefined && clusterName === '') return;
    if (writer?.machine === machine && (clusterName === '' || writer.clusterName === '')) return;
    throw new ArchiveError(
      `${archive.url} belongs to a cluster with ${describeNameFlag(ownerName)}, but this node has ` +
        `${describeNameFlag(clusterName)}. If this is a clone, give it another --archive-url. If you are renaming ` +
        `the original, add --archive-renamed-to ${clusterName || 'NAME'}.`,
    );
  }

  private wrongArchiveError(missing: string): ArchiveError {
    return new ArchiveError(
      `${this.options.archive.url} is not this cluster's archive: ${missing} is missing. Mount the archive on every ` +
        'node. If it is lost, begin a new one with another --archive-url.',
    );
  }
}
