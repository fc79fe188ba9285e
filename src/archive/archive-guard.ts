import { isCopy } from '../platform/cluster-identity';
import { type Archive } from './archive';
import { ArchiveError } from './archive-error';
import { ArchiveIdentity } from './archive-identity';
import { type Head } from './archived-heads';
import { ArchivedLog } from './archived-log';
import { type KnownArchive, type KnownArchives } from './known-archives';

/** What the other members remember about the archive at an address. */
export interface PeerAnswers {
  readonly ids: readonly string[];
  /** Whether a majority of the voters has answered, including this node. */
  readonly isMajority: boolean;
}

/** Where a node was when it was allowed to write. */
export type ArchiveWriter = Pick<NonNullable<KnownArchive['writer']>, 'clusterName' | 'machine' | 'directory'>;

/** The newest sign of this cluster in the archive, and the interval at which its writer renews it. */
export interface ArchiveActivity {
  readonly head: Head;
  readonly intervalMs: number;
}

export interface ArchiveGuardOptions {
  readonly archive: Archive;
  readonly clusterId: string;
  /** The node's check of whether it may be a copy. */
  readonly copyCheck: {
    step(): Promise<void>;
    readonly isOriginal: boolean;
    readonly request: { readonly message: string; readonly advice: string } | undefined;
    readonly writer: ArchiveWriter;
  };
  readonly knownArchives: KnownArchives;
  readonly askPeers: () => Promise<PeerAnswers>;
  readonly leadsFirstGroup: () => boolean;
  readonly intervalMs: number;
}

/**
 * Keeps a node from using anything but its cluster's archive, and a possible copy from writing to it.
 * The archive's id is stored on every node rather than in the log, so it also protects a half-upgraded cluster, and a
 * restored cluster does not inherit it. All methods reject with ArchiveError.
 */
export class ArchiveGuard {
  /** Whether this cluster is a copy that reads its older history from the original's archive. */
  isReadOnly = false;
  private readonly identity: ArchiveIdentity;
  private admittedId: string | undefined;

  constructor(private readonly options: ArchiveGuardOptions) {
    this.identity = new ArchiveIdentity(options.archive, options.clusterId);
  }

  /** Whether `check` has found the archive, and has allowed this node to write to it. */
  get isAdmitted(): boolean {
    return this.admittedId !== undefined;
  }

  /** Whether this node has yet to find out that it is no copy. */
  get isWatching(): boolean {
    return !this.options.copyCheck.isOriginal;
  }

  /** Resolves to undefined if this cluster has stored nothing in the archive yet. */
  async activity(): Promise<ArchiveActivity | undefined> {
    const { archive, knownArchives, intervalMs } = this.options;
    await this.assertPresent();
    const head = await this.newestHead();
    return head && { head, intervalMs: (await knownArchives.at(archive.address)).writer?.intervalMs ?? intervalMs };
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
    const { archive, clusterId, copyCheck, knownArchives, askPeers, leadsFirstGroup, intervalMs } = this.options;
    let known = await knownArchives.at(archive.address);
    this.isReadOnly = isCopy(clusterId) && (await this.belongsToOriginal(known));
    if (this.isReadOnly) return this.assertPresent().then(() => undefined);
    const peers = known.id === undefined ? await askPeers() : undefined;
    if (peers?.ids[0] !== undefined) {
      known = { ...known, id: peers.ids[0] };
      await knownArchives.save(known);
    }
    await this.assertPresent();
    const head = await this.newestHead();
    await copyCheck.step();
    if (copyCheck.request) throw new ArchiveError(`${copyCheck.request.message} ${copyCheck.request.advice}`);
    if (!copyCheck.isOriginal) return undefined;
    let id = known.id ?? (await this.identity.ids())[0];
    // An archive with a head but no id was written by an older release. A new archive is begun by only one node, so
    // that the others notice if they don't share its folder.
    if (head || (leadsFirstGroup() && peers?.isMajority === true)) id ??= await this.identity.create();
    const { address, restoredFrom } = known;
    const writer = { ...copyCheck.writer, intervalMs };
    if (id !== undefined) await knownArchives.save({ address, restoredFrom, id, writer });
    return id;
  }

  private newestHead(): Promise<Head | undefined> {
    const { archive, clusterId } = this.options;
    return new ArchivedLog(archive, clusterId, 0).heads.newest();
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

  private wrongArchiveError(missing: string): ArchiveError {
    return new ArchiveError(
      `${this.options.archive.url} is not this cluster's archive: ${missing} is missing. Mount the archive on every ` +
        'node. If it is lost, begin a new one with another --archive-url.',
    );
  }
}
