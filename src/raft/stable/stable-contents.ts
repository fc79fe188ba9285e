import type { LogPosition } from '../core/types';
import type { z } from 'zod';
import {
  decodeRecord,
  IDENTITY_KEY,
  identitySchema,
  parseGroupKey,
  PEERS_KEY,
  peersSchema,
  positionSchema,
  snapshotSchema,
  STABLE_FORMAT_VERSION,
  voteSchema,
  type IdentityRecord,
} from './stable-records';
import { StableStoreError, type SnapshotPointer } from './stable-store';
import type { VoteCopies } from './vote-recovery';

type Entries = readonly (readonly [key: string, value: Buffer])[];

/** The decoded records of the database. They are small and stay in memory. */
export class StableContents {
  identity: IdentityRecord | undefined;
  readonly votes = new Map<number, Exclude<VoteCopies['level'], 'missing'>>();
  readonly snapshots = new Map<number, SnapshotPointer>();
  readonly losses = new Map<number, LogPosition>();
  /**
   * The groups whose loss mark (the record of possibly lost log entries) is corrupt. These groups may have lost
   * entries, but it is unknown up to which index.
   */
  readonly damagedLosses = new Set<number>();
  readonly ends = new Map<number, LogPosition>();
  /** Deleted groups whose folder may still exist. */
  readonly deleted = new Set<number>();
  peers: readonly string[] = [];
  readonly damage: string[] = [];

  /** Throws StableStoreError if a damaged record cannot be skipped. */
  static read(entries: Entries): StableContents {
    const contents = new StableContents();
    for (const [key, value] of entries) contents.addRecord(key, value);
    return contents;
  }

  forget(group: number): void {
    for (const records of [this.votes, this.snapshots, this.losses, this.damagedLosses, this.ends])
      records.delete(group);
  }

  private addRecord(key: string, value: Buffer): void {
    if (key === IDENTITY_KEY) {
      this.identity = this.decodeRequired(key, value, identitySchema);
      this.refuseNewerFormat(this.identity.formatVersion);
      return;
    }
    if (key === PEERS_KEY) {
      this.peers = this.decodeOptional(key, value, peersSchema) ?? [];
      return;
    }
    const groupRecord = parseGroupKey(key);
    if (groupRecord?.name === 'vote') {
      this.votes.set(groupRecord.group, decodeRecord(key, value, voteSchema) ?? 'damaged');
    } else if (groupRecord?.name === 'snapshot') {
      const pointer = this.decodeOptional(key, value, snapshotSchema);
      if (pointer) this.snapshots.set(groupRecord.group, pointer);
    } else if (groupRecord?.name === 'loss') {
      const loss = decodeRecord(key, value, positionSchema);
      if (loss) this.losses.set(groupRecord.group, loss);
      else this.damagedLosses.add(groupRecord.group);
    } else if (groupRecord?.name === 'end') {
      const end = this.decodeOptional(key, value, positionSchema);
      if (end) this.ends.set(groupRecord.group, end);
    } else if (groupRecord?.name === 'deleted') {
      this.deleted.add(groupRecord.group);
    } else this.damage.push(`the key "${key}" is unknown`);
  }

  private decodeRequired<T>(key: string, value: Buffer, schema: z.ZodType<T>): T {
    const record = decodeRecord(key, value, schema);
    if (record !== undefined) return record;
    const message =
      `The record "${key}" of this data directory is damaged. Restore the directory from a backup, or remove it; then` +
      ' this node returns as a new one.';
    throw new StableStoreError('UNREADABLE', message);
  }

  /**
   * Decodes a record that may be skipped if it is corrupt, because its information is available elsewhere. Snapshots
   * can be found from their files, and peers can be found through gossip.
   */
  private decodeOptional<T>(key: string, value: Buffer, schema: z.ZodType<T>): T | undefined {
    const record = decodeRecord(key, value, schema);
    if (record === undefined) this.damage.push(`the record "${key}" is damaged and was skipped`);
    return record;
  }

  private refuseNewerFormat(version: number): void {
    if (version <= STABLE_FORMAT_VERSION) return;
    const message =
      `This data directory was written in format ${version}; this program knows formats up to ${STABLE_FORMAT_VERSION}.` +
      ' Use the program that wrote it, or a newer one.';
    throw new StableStoreError('NEWER_FORMAT', message);
  }
}
