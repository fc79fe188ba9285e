/**
 * The one place in which a node decides whether it may be a copy. A moved directory looks exactly like a copy whose
 * original is down, so an operator must decide between them. Until then, the node affects nothing outside itself.
 */
import { createHash, randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import { ArchiveError } from '../../archive/archive-error';
import type { ArchiveActivity, ArchiveWriter } from '../../archive/archive-guard';
import { WriterWatch } from '../../archive/writer-watch';
import { describeNameFlag } from '../../platform/cluster-identity';
import type { EventLog } from '../../platform/environment';
import { type FileSystem, FileSystemError } from '../../platform/files';
import { shellWord } from '../data/confirmation-file';
import { type DoubtKind, isSameDirectory, moveBetween, type Place, PlaceFiles, type PlaceRecord } from './place';

export interface CopyCheckOptions {
  readonly data: { readonly files: FileSystem; readonly path: string; readonly clusterId: string };
  readonly place: Place;
  readonly clusterName: string;
  /** The host in `--advertise-rpc-addr`. */
  readonly advertisedHost: string | undefined;
  /** The value of `--archive-renamed-to`. */
  readonly renamedTo: string | undefined;
  /** The values of `--confirm` and `--archive-takeover`. */
  readonly codes: readonly string[];
  /** Whether even a new container needs a confirmation, unless a member vouches for it. */
  readonly doubtsEveryHost: boolean;
  /** Omitted without an archive. Rejects with ArchiveError. */
  readonly archiveActivity?: (() => Promise<ArchiveActivity | undefined>) | undefined;
  /** Whether a member that is known to be an original answers. */
  readonly isVouchedFor: () => Promise<boolean>;
  /** Called when `mayUseDatabase` may have changed. */
  readonly onChange: () => void;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
  readonly events: EventLog;
}

/** What the log and health say while the node waits for an operator. */
export interface ConfirmationRequest {
  readonly message: string;
  readonly advice: string;
}

/** With these doubts, the real cluster would take this node for one of its members. */
const ISOLATING: ReadonlySet<DoubtKind | undefined> = new Set(['directory', 'machine', 'domain', 'duplicate']);
/** These doubts concern the whole cluster, so they end when the node reaches a member that has none. */
const VOUCHABLE: ReadonlySet<DoubtKind | undefined> = new Set(['name', 'host', 'archive']);
/** The evidence for these doubts vanishes when the original stops, which is when a copy does the most harm. */
const LASTING: ReadonlySet<DoubtKind | undefined> = new Set(['duplicate', 'archive']);
const CODE_LETTERS = 10;

export class CopyCheck {
  private readonly files: PlaceFiles;
  private readonly domain: string;
  private record: PlaceRecord;
  private savedText = '';
  /** Whether the directory has a known past. Without one, nothing suggests a move, and only the archive waits. */
  private hasPast = false;
  private isRestoreMarked = false;
  private watch = new WriterWatch();
  private running: Promise<void> | undefined;
  private loggedCode: string | undefined;
  private hasDiskFailed = false;

  private constructor(private readonly options: CopyCheckOptions) {
    const { data, advertisedHost = '' } = options;
    this.files = new PlaceFiles(data.files, data.path);
    this.domain = isIP(advertisedHost) === 0 ? advertisedHost.toLowerCase().split('.').slice(1).join('.') : '';
    this.record = this.recordHere({ isCertain: false });
  }

  /** Compares the node's place with the recorded one. Call this before the node contacts anything. */
  static async open(options: CopyCheckOptions): Promise<CopyCheck> {
    const check = new CopyCheck(options);
    await check.compareWithRecord();
    await check.onDisk(() => check.takeConfirmation());
    await check.save();
    return check;
  }

  /** Whether nothing is left to find out. Only such a node writes to the archive, and vouches for other members. */
  get isOriginal(): boolean {
    return !this.record.doubt && this.record.place.host !== '';
  }

  get mayContactPeers(): boolean {
    return !ISOLATING.has(this.record.doubt?.kind);
  }

  /** A new member would know nothing of the doubt, and would act as an original. */
  get mayChangeMembers(): boolean {
    return !this.record.doubt;
  }

  /** History must not wait for the watch of the archive. An original that runs meanwhile holds the projector's lock. */
  get mayUseDatabase(): boolean {
    return !this.record.doubt;
  }

  get mayPostWebhooks(): boolean {
    return this.hasPast ? this.isOriginal : !this.record.doubt;
  }

  /** Whether the keys and the policy come from a restore that cannot know of later revocations. */
  get allowsOnlyAdministration(): boolean {
    return this.isRestoreMarked;
  }

  /** Undefined unless the node waits for an operator. */
  get request(): ConfirmationRequest | undefined {
    const { doubt } = this.record;
    if (!doubt) return undefined;
    const how = `run "ledger-node confirm --data-dir ${shellWord(this.options.place.path)}" on its machine, or start it with --confirm ${doubt.code}`;
    const review =
      'Revoke the keys and permissions that were withdrawn after the restore point, and check "ledger token list" and "ledger policy get".';
    const effects = 'posts no webhooks, and writes to no archive or Postgres server';
    if (doubt.kind === 'restore') {
      return {
        message: `This node was restored with credentials that may have been revoked since, so it allows only administration, adds no members, ${effects}.`,
        advice: `${review} Then ${how}.`,
      };
    }
    const peers = this.mayContactPeers ? 'adds no members' : 'contacts no other node';
    return {
      message: `This node may be a copy, because ${this.evidenceFor(doubt.kind)}. It ${peers}, ${effects}.`,
      advice:
        `${this.isRestoreMarked ? `${review} ` : ''}If it replaces the original for good, ${how}. ` +
        'For a test system, use "ledger-node restore --copy" instead.',
    };
  }

  /** The place as release 0.8.0 records it with the archive, which it needs after a rollback. */
  get writer(): ArchiveWriter {
    const { clusterName, place } = this.options;
    return { clusterName, machine: place.host, directory: place.directory };
  }

  /** The place as release 0.8.0 records it with the addresses of its peers. */
  get addressOwner(): string {
    const { clusterName, place } = this.options;
    return `${place.directory.split(' ')[0]}@${clusterName}`;
  }

  /** Saved addresses would lead a copy to the original's peers. In a directory of 0.8.0, only their owner may show a move. */
  mayUseAddressesOf(owner: string): boolean {
    return this.hasPast ? this.mayContactPeers && this.record.doubt?.kind !== 'name' : owner === this.addressOwner;
  }

  /** Whether `step` has nothing to do. */
  get isSettled(): boolean {
    return this.isOriginal && this.savedText === JSON.stringify(this.record);
  }

  /** Looks once for a confirmation, for a member that vouches, and for another writer of the archive. */
  step(): Promise<void> {
    if (this.isSettled) return Promise.resolve();
    return (this.running ??= this.runStep().finally(() => (this.running = undefined)));
  }

  /** Resolves when no step is in progress. */
  async untilIdle(): Promise<void> {
    await this.running;
  }

  /** Records that another process runs with this node's id, so that this one cannot take its place later. */
  async noteDuplicate(): Promise<void> {
    await this.untilIdle();
    this.raise('duplicate');
    await this.step();
  }

  private async compareWithRecord(): Promise<void> {
    const { data, events, archiveActivity, place } = this.options;
    // A directory without a ledger has nothing that could be taken for the original.
    if (data.clusterId === '') return;
    const stored = await this.files.record();
    if (stored === 'damaged') events.warn({}, "the record of this node's place is damaged, and is written again");
    else if (stored) this.savedText = JSON.stringify(stored);
    const older = stored === undefined && archiveActivity ? await this.files.recordOfOlderRelease() : undefined;
    const before = typeof stored === 'object' ? stored : older;
    this.isRestoreMarked = await this.files.hasRestoreMark();
    this.hasPast = before !== undefined;
    const kind = (before && (await this.doubtSince(before))) ?? (this.isRestoreMarked ? 'restore' : undefined);
    if (kind === undefined) {
      this.record = this.recordHere({ isCertain: before !== undefined && isSameHost(before.place, place) });
      return;
    }
    this.record = before ?? this.record;
    // The first code of an older release's directory is known in advance, so that its move can be scripted.
    this.raise(kind, older && createHash('sha256').update(`${data.clusterId} ${older.place.directory}`).digest());
  }

  private async doubtSince(before: PlaceRecord): Promise<DoubtKind | undefined> {
    const { place, doubtsEveryHost } = this.options;
    const move = await moveBetween(before.place, place);
    if (move) return move;
    if (before.domain !== '' && this.domain !== '' && before.domain !== this.domain) return 'domain';
    if (LASTING.has(before.doubt?.kind)) return before.doubt?.kind;
    if (this.isRestoreMarked) return 'restore';
    if (!this.mayHaveName(before)) return 'name';
    return doubtsEveryHost && before.place.host !== '' && !isSameHost(before.place, place) ? 'host' : undefined;
  }

  /** A cluster is renamed by removing its name in one rolling restart, and adding the new name in another. */
  private mayHaveName(before: PlaceRecord): boolean {
    const { clusterName, renamedTo, place } = this.options;
    if (clusterName === before.clusterName || clusterName === renamedTo) return true;
    if (clusterName === '' && renamedTo !== undefined) return true;
    return (clusterName === '' || before.clusterName === '') && isSameHost(before.place, place);
  }

  /** The code is random, and ends with its doubt, so a flag that stays in a service file confirms no later copy. */
  private raise(kind: DoubtKind, seed = randomBytes(CODE_LETTERS)): void {
    const { directory } = this.options.place;
    const { doubt } = this.record;
    const isKnown = doubt?.kind === kind && doubt.code !== '' && isSameDirectory(doubt.directory, directory);
    // The code has only letters, so that a YAML file cannot read it as a number.
    const letters = Array.from(seed.subarray(0, CODE_LETTERS), (byte) => String.fromCharCode(97 + (byte % 26)));
    this.record = { ...this.record, doubt: { kind, directory, code: isKnown ? doubt.code : letters.join('') } };
  }

  /** @param isCertain false if an original may still be writing to the archive */
  private recordHere({ isCertain }: { readonly isCertain: boolean }): PlaceRecord {
    const { place, clusterName, archiveActivity } = this.options;
    const host = isCertain || !archiveActivity ? place.host : '';
    return { place: { ...place, host }, clusterName, domain: this.domain };
  }

  private async runStep(): Promise<void> {
    const { events, isVouchedFor, onChange } = this.options;
    if (this.record.doubt) await this.onDisk(() => this.takeConfirmation());
    const kind = this.record.doubt?.kind;
    if (!this.isOriginal && (kind === undefined || VOUCHABLE.has(kind))) {
      if (await isVouchedFor()) this.record = this.recordHere({ isCertain: true });
      else if (kind === undefined) await this.watchArchive();
    }
    await this.save();
    const { request, record } = this;
    if (request && record.doubt?.code !== this.loggedCode) events.warn({}, `${request.message} ${request.advice}`);
    this.loggedCode = record.doubt?.code;
    onChange();
  }

  private async takeConfirmation(): Promise<void> {
    const { place, codes, events } = this.options;
    const isCommanded = await this.files.takeConfirmation(place);
    const { doubt } = this.record;
    if (!doubt || !(isCommanded || codes.includes(doubt.code))) return;
    if (this.isRestoreMarked) await this.files.deleteRestoreMark();
    this.isRestoreMarked = false;
    // A confirmation that is given while the original still writes must not count, so the archive is watched again.
    this.record = this.recordHere({ isCertain: false });
    this.watch = new WriterWatch();
    events.info({ doubt: doubt.kind }, 'an operator has confirmed this node');
  }

  /** An image of a disk in a new container differs from a restart only in that its original may still be archiving. */
  private async watchArchive(): Promise<void> {
    const { archiveActivity, now } = this.options;
    let activity: ArchiveActivity | undefined;
    try {
      activity = await archiveActivity?.();
    } catch (error) {
      // The archiver meets the same error, and reports it. The watch goes on when the archive is back.
      if (!(error instanceof ArchiveError)) throw error;
      return;
    }
    const use = activity ? this.watch.observe(activity.head, activity.intervalMs, now()) : 'unused';
    if (use === 'unused') this.record = this.recordHere({ isCertain: true });
    else if (use === 'in use') this.raise('archive');
  }

  private async save(): Promise<void> {
    const { record } = this;
    const text = JSON.stringify(record);
    if (text === this.savedText) return;
    await this.onDisk(async () => {
      await this.files.save(record);
      this.savedText = text;
      this.hasDiskFailed = false;
    });
  }

  /** A node must start even on a full disk. The next step tries again. */
  private async onDisk(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!(error instanceof FileSystemError)) throw error;
      if (!this.hasDiskFailed) this.options.events.warn({ err: error }, "this node's place is not recorded yet");
      this.hasDiskFailed = true;
    }
  }

  private evidenceFor(kind: Exclude<DoubtKind, 'restore'>): string {
    const { record, domain, options } = this;
    return {
      directory: 'its files are not in the directory in which they were written',
      machine: 'its disk is in another machine',
      domain: `its advertised name has moved from ${record.domain} to ${domain}`,
      duplicate: 'it has met another process with its id',
      name: `it had ${describeNameFlag(record.clusterName)}, and now has ${describeNameFlag(options.clusterName)}`,
      host: 'it runs on another host with --archive-takeover off',
      archive: 'its archive is used by nodes that it cannot reach',
    }[kind];
  }
}

/** Call this only for places between which `moveBetween` sees no move. */
function isSameHost(before: Place, now: Place): boolean {
  if (before.host === '') return false;
  return before.host === now.host || (before.machine !== undefined && now.machine !== undefined);
}

/** Whether an operator has anything to confirm in a directory, whether or not a node has started in it yet. */
export async function awaitsConfirmation(files: PlaceFiles, place: Place): Promise<boolean> {
  if (await files.hasRestoreMark()) return true;
  const record = (await files.record()) ?? (await files.recordOfOlderRelease());
  if (typeof record !== 'object') return false;
  return record.doubt !== undefined || (await moveBetween(record.place, place)) !== undefined;
}

/** Whether an offline command must treat a directory like its node: it awaits a confirmation, and has got none. */
export async function isUnconfirmed(files: PlaceFiles, place: Place): Promise<boolean> {
  return (await awaitsConfirmation(files, place)) && !(await files.hasConfirmation(place));
}

/** Returns the record of an unconfirmed possible copy. A directory that is made from it must keep that record. */
export async function recordOfPossibleCopy(files: PlaceFiles, place: Place): Promise<PlaceRecord | undefined> {
  const record = (await files.record()) ?? (await files.recordOfOlderRelease());
  if (typeof record !== 'object' || (await files.hasConfirmation(place))) return undefined;
  // The doubt about a restore has its own mark.
  const hasDoubt = record.doubt !== undefined && record.doubt.kind !== 'restore';
  return hasDoubt || (await moveBetween(record.place, place)) ? record : undefined;
}
