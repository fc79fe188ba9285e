import { join } from 'node:path';
import { BatchKind, type BatchHeader, payloadOf } from '../log/batch';
import { ChunkFormatError, iterateChunks, RecordType } from '../log/chunk';
import { decodeProducedRecord, type ProducedRecord } from '../log/produced-record';
import type { FileSystem } from '../platform/files';
import { decodeCommand } from '../ledger/codecs/command-codec';
import {
  decodeOutcomeRow,
  firstCorruptOutcome,
  isOutcomeRowSet,
  OUTCOME_ROW_BYTES,
} from '../ledger/records/outcome-row';
import { commandValue, recordValue } from '../ledger/records/record-value';
import { FIRST_GROUP } from '../node/data/data-directory';
import { ConfigurationFormatError, decodeConfiguration, type Configuration } from '../raft/core';
import { groupFolder } from '../raft/stable/group-folders';
import type { Finding } from './finding';
import { LedgerCodeMap } from './ledger-codes';
import { auditLog, listSegments, type SegmentStart, type SegmentFileInfo } from './log-audit';
import { OutcomeFileReader } from './outcome-file-reader';
import { ReadOnlyFiles } from './read-only-files';
import { listSnapshotFiles } from './snapshot-audit';

interface DumpOptions {
  /** The caller must hold the lock on this directory: see withDirectoryLock. */
  readonly dataDir: string;
  readonly files: FileSystem;
  /** Group 0 by default. */
  readonly group?: number;
  /** Offset of the first record to dump. Earlier entries are skipped. */
  readonly from: number;
}

export interface DumpedEntry {
  readonly kind: 'entry';
  readonly header: BatchHeader;
  readonly file: string;
  readonly position: number;
  readonly configuration?: Configuration;
  /** The new rules version, if the entry changes it. */
  readonly version?: number;
}

export interface DumpedRecord {
  readonly kind: 'record';
  readonly index: number;
  /** Undefined for system records, which have no offset. */
  readonly offset: number | undefined;
  readonly type: number;
  /**
   * The produced value. For record type 1, this is a ledger.v1.LogRecord, which includes the outcome if the outcome is
   * known.
   */
  readonly value: Buffer;
  /** The authenticated subject that wrote the record; empty if the write was not authenticated. */
  readonly subject: string;
  /** The record's other fields, if it was written by a producer. */
  readonly produced?: Omit<ProducedRecord, 'value'>;
}

export type DumpItem = SegmentStart | DumpedEntry | DumpedRecord | Finding;

const VERSION_BYTES = 4;

/** Reads all records and their outcomes from the log of a stopped node, without changing the log. */
export async function* dumpLog(options: DumpOptions): AsyncGenerator<DumpItem, void, undefined> {
  yield* new Dump(options).items();
}

class Dump {
  private readonly files: FileSystem;
  private readonly outcomes: OutcomeFileReader;
  private readonly codes = new LedgerCodeMap();
  private readonly group: number;
  private file = '';

  constructor(private readonly options: DumpOptions) {
    this.files = new ReadOnlyFiles(options.files);
    this.group = options.group ?? FIRST_GROUP;
    this.outcomes = new OutcomeFileReader(this.files);
  }

  async *items(): AsyncGenerator<DumpItem, void, undefined> {
    const folder = groupFolder(this.options.dataDir, this.group);
    await this.codes.loadFromSnapshots(this.files, await listSnapshotFiles(this.files, join(folder, 'snapshots')));
    const { segments, findings } = await listSegments(this.files, join(folder, 'log'));
    yield* findings;
    try {
      const selectedSegments = await this.segmentsFrom(segments);
      for await (const item of auditLog({ files: this.files, group: this.group, segments: selectedSegments })) {
        if (item.kind === 'segment') {
          this.file = item.path;
          await this.outcomes.openSegment(item.path, item.before?.nextOffset);
          yield item;
        } else if (item.kind === 'batch') yield* this.entry(item.header, item.bytes, item.position);
        else yield item;
      }
    } finally {
      await this.outcomes.close();
    }
  }

  /** Skips the segments that end before the first record to dump. */
  private async segmentsFrom(segments: readonly SegmentFileInfo[]): Promise<readonly SegmentFileInfo[]> {
    let first = 0;
    for (let i = 1; i < segments.length; i++) {
      const singleSegment = auditLog({ files: this.files, group: this.group, segments: [segments[i]!] });
      const head = await singleSegment.next();
      await singleSegment.return();
      if (head.done === true || head.value.kind !== 'segment') continue;
      if ((head.value.before?.nextOffset ?? Infinity) <= this.options.from) first = i;
    }
    return segments.slice(first);
  }

  private async *entry(
    header: BatchHeader,
    bytes: Buffer,
    position: number,
  ): AsyncGenerator<DumpItem, void, undefined> {
    const { from } = this.options;
    if (from > 0 && header.baseOffset + header.count <= from) return;
    const payload = payloadOf(bytes);
    yield { kind: 'entry', header, file: this.file, position, ...this.decodeControlPayload(header, payload) };
    if (header.kind !== BatchKind.Records && header.kind !== BatchKind.System) return;
    try {
      yield* await this.records(header, bytes);
    } catch (error) {
      if (!(error instanceof ChunkFormatError)) throw error;
      const description = `The payload of entry ${header.index} is not a sequence of records: ${error.message}`;
      yield { kind: 'note', file: this.file, position, what: description };
    }
  }

  private decodeControlPayload({ kind }: BatchHeader, payload: Buffer): Pick<DumpedEntry, 'configuration' | 'version'> {
    if (kind === BatchKind.Version && payload.length >= VERSION_BYTES) return { version: payload.readUInt32LE(0) };
    if (kind !== BatchKind.Configuration) return {};
    try {
      return { configuration: decodeConfiguration(payload) };
    } catch (error) {
      if (error instanceof ConfigurationFormatError) return {};
      throw error;
    }
  }

  private async records(header: BatchHeader, batch: Buffer): Promise<(DumpedRecord | Finding)[]> {
    const hasOffsets = header.kind === BatchKind.Records;
    const rows = hasOffsets ? await this.outcomes.read(batch) : undefined;
    const records: (DumpedRecord | Finding)[] = [];
    if (rows) records.push(...this.clearDamagedOutcomes(rows, header.baseOffset));
    let ordinal = 0;
    for (const chunk of iterateChunks(payloadOf(batch))) {
      for (let i = 0; i < chunk.count; i++, ordinal++) {
        const offset = hasOffsets ? header.baseOffset + ordinal : undefined;
        if (offset !== undefined && offset < this.options.from) continue;
        const commonFields = { kind: 'record', index: header.index, offset, subject: chunk.subject } as const;
        if (chunk.type === RecordType.Produced) {
          const { value, ...produced } = decodeProducedRecord(chunk.record(i));
          records.push({ ...commonFields, type: RecordType.Value, value, produced });
          continue;
        }
        const value = this.decodeValue(chunk.type, chunk.width, chunk.record(i), rows, ordinal * OUTCOME_ROW_BYTES);
        records.push({ ...commonFields, type: chunk.type, value });
      }
    }
    return records;
  }

  /** Reports damaged outcomes and clears them, so that they are not shown as decisions. */
  private clearDamagedOutcomes(rows: Buffer, firstOffset: number): Finding[] {
    const findings: Finding[] = [];
    for (let next = firstCorruptOutcome(rows, firstOffset); next >= 0; next = firstCorruptOutcome(rows, firstOffset)) {
      rows.fill(0, next * OUTCOME_ROW_BYTES, (next + 1) * OUTCOME_ROW_BYTES);
      const offset = firstOffset + next;
      const description = `The outcome of the record at offset ${offset} is damaged.`;
      findings.push({ kind: 'damage', ...this.outcomes.locate(offset), what: description });
    }
    return findings;
  }

  private decodeValue(type: number, width: number, bytes: Buffer, rows: Buffer | undefined, at: number): Buffer {
    if (type !== RecordType.Ledger) return bytes;
    if (!rows || at + OUTCOME_ROW_BYTES > rows.length || !isOutcomeRowSet(rows, at)) {
      this.trackLedgerCode(bytes, undefined);
      return commandValue(width, bytes);
    }
    this.trackLedgerCode(bytes, decodeOutcomeRow(rows, at).ledgerNumber);
    return recordValue(type, width, bytes, rows, at, (number) => this.codes.codeOf(number));
  }

  private trackLedgerCode(bytes: Buffer, number: number | undefined): void {
    const command = decodeCommand(bytes);
    if (command?.kind === 'create_ledger' && number !== 0) this.codes.add(command.code, number);
  }
}
