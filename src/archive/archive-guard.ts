import { randomBytes } from 'node:crypto';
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
  /** Whether this node is the cluster's only member. */
  readonly isAlone: boolean;
  /** Whether one of them may write to the archive with this id. */
  readonly hasWriterOf: (id: string) => boolean;
}

/** Where a node runs. */
export interface NodeLocation {
  /** Differs on another machine, and in a new container. */
  readonly machine: string;
  /** Differs in a copy of the data directory's files, but not in an image of its disk. */
  readonly directory: string;
}

export interface ArchiveGuardOptions {
  readonly archive: Archive;
  readonly clusterId: string;
  readonly clusterName: string;
  /** The value of `--archive-renamed-to`. */
  readonly renamedTo: string | undefined;
  /** The value of `--archive-takeover`: `auto`, `off`, or the code with which an operator confirms a takeover. */
  readonly takeover: string;
  readonly location: () => Promise<NodeLocation>;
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
  private ownedId: string | undefined;
  private watch: WriterWatch | undefined;

  constructor(private readonly options: ArchiveGuardOptions) {
    this.identity = new ArchiveIdentity(options.archive, options.clusterId);
  }

  /** Whether `check` has found the archive, and has allowed this node to write to it. */
  get isAdmitted(): boolean {
    return this.admittedId !== undefined;
  }

  /**
   * The id of the archive for which this node vouches to members that have moved. It does so even while the archive is
   * unreachable, so that a rolling restart during an outage needs no confirmation.
   */
  get archiveId(): string | undefined {
    return this.admittedId ?? this.ownedId;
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
    const { archive, clusterId, clusterName, knownArchives, askPeers, leadsFirstGroup, intervalMs } = this.options;
    let known = await knownArchives.at(archive.address);
    this.isReadOnly = isCopy(clusterId) && (await this.belongsToOriginal(known));
    if (this.isReadOnly) return this.assertPresent().then(() => undefined);
    const location = await this.options.location();
    const peers = isAt(known, location) ? undefined : await askPeers();
    if (peers) known = await this.learnFromPeers(known, peers, location);
    this.ownedId = isAt(known, location) ? known.id : undefined;
    await this.assertPresent();
    const head = await new ArchivedLog(archive, clusterId, 0).heads.newest();
    let id = known.id ?? (await this.identity.ids())[0];
    // A clone may have the original's archive under another path.
    if (id !== undefined && !known.writer) known = { ...(await knownArchives.withId(id)), ...known };
    this.assertNotClone(known, head?.clusterName, location.machine);
    const isStranger = id !== undefined && (known.id !== undefined || head !== undefined) && !isAt(known, location);
    if (isStranger && peers && !peers.hasWriterOf(id!)) {
      const isSameNode = peers.isAlone && known.writer?.directory === location.directory;
      if (!(await this.mayTakeOver(known, head, { isSameNode, isAlone: peers.isAlone }))) return undefined;
    }
    // An archive with a head but no id was written by an older release. A new archive is begun by only one node, so
    // that the others notice if they don't share its folder.
    if (head || (leadsFirstGroup() && peers?.isMajority === true)) id ??= await this.identity.create();
    const { address, restoredFrom } = known;
    const writer = { clusterName, ...location, intervalMs };
    if (id !== undefined) await knownArchives.save({ address, restoredFrom, id, writer });
    return id;
  }

  private async learnFromPeers(known: KnownArchive, peers: PeerAnswers, location: NodeLocation): Promise<KnownArchive> {
    const id = known.id ?? peers.ids[0];
    if (id === undefined) return known;
    const isVouchedFor = peers.hasWriterOf(id);
    const learned = { ...known, id, ...(isVouchedFor && { vouchedAt: location }) };
    if (isVouchedFor || known.id === undefined) await this.options.knownArchives.save(learned);
    return learned;
  }

  /**
   * A cluster that has moved looks exactly like a clone whose original is down, so an operator must decide. The exception
   * is a single node on its own data directory, because every new container would otherwise stop its archive. Returns
   * false while this node waits, and rejects if it needs a confirmation.
   */
  private async mayTakeOver(
    known: KnownArchive,
    head: Head | undefined,
    { isSameNode, isAlone }: { readonly isSameNode: boolean; readonly isAlone: boolean },
  ): Promise<boolean> {
    const { archive, knownArchives, intervalMs, takeover, now } = this.options;
    const use = (this.watch ??= new WriterWatch()).observe(head, known.writer?.intervalMs ?? intervalMs, now());
    const isConfirmed = takeover === known.takeoverCode;
    const isAllowed = isConfirmed || (isSameNode && takeover !== 'off' && !known.isClone);
    if (isAllowed && use !== 'in use') return use === 'unused';
    // The members that can vouch for this node may still be starting.
    if (use === 'unknown' && !isAlone && known.takeoverCode === undefined) return false;
    const isClone = known.isClone === true || use === 'in use';
    // A confirmation that was given while the original ran must not take effect at the original's next stop.
    const takeoverCode = isConfirmed ? newTakeoverCode() : (known.takeoverCode ?? newTakeoverCode());
    if (takeoverCode !== known.takeoverCode || isClone !== known.isClone)
      await knownArchives.save({ ...known, isClone, takeoverCode });
    const problem = isClone
      ? `${archive.url} is used by nodes that this node cannot reach.`
      : `This node runs on another machine or a copied data directory, and reaches no member that writes to ${archive.url}.`;
    throw new ArchiveError(
      `${problem} If this is a clone, give it another --archive-url. If it replaces the original for good, confirm ` +
        `the takeover: restart this node with --archive-takeover ${takeoverCode}.`,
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

/** Whether this node was allowed to write, or was vouched for, where it is now. Older releases stored no directory. */
function isAt({ writer, vouchedAt }: KnownArchive, { machine, directory }: NodeLocation): boolean {
  return [writer, vouchedAt].some((at) => at?.machine === machine && (at.directory ?? directory) === directory);
}

/** The code has only letters, so that a YAML file cannot read it as a number. */
function newTakeoverCode(): string {
  return Array.from(randomBytes(10), (byte) => String.fromCharCode(97 + (byte % 26))).join('');
}
