/** The format of the files in this folder. Each has logs of one rules version, and what its release made of them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { type LedgerBatch } from '../../../src/ledger/state';
import { type SwitchFacts } from '../../../src/ledger/tables/tables';

/** The commit that first released each rules version. */
export const RELEASES: Readonly<Record<number, string>> = {
  1: '60a31dd',
  2: '60a31dd',
  3: 'f0ce82c',
  4: '7baa989',
  5: 'ebdb59c',
  6: '46b5804',
  7: 'a57be4b',
  8: '28866f8',
  9: '41288894',
};

/** The release of this version was the first with events, so it supplies the events of older logs too. */
export const EVENTS_VERSION = 5;

/** Bytes are hexadecimal. */
export interface LogEntry {
  /** What the version entry says, if one precedes this entry. */
  readonly facts?: SwitchFacts;
  readonly rules: number;
  readonly time: number;
  readonly kind: LedgerBatch['kind'];
  readonly payload: string;
}

export interface EntryResult {
  readonly outcomes: string;
  /** The beginning of the state's hash after the entry. */
  readonly hash: string;
  /** The beginning of a hash of the values that consumers get. */
  readonly values: string;
}

export interface History {
  readonly title: string;
  /** One log for each partition. */
  readonly logs: readonly (readonly LogEntry[])[];
  readonly hasEvents: boolean;
}

export interface RecordedHistory extends History {
  readonly results: readonly (readonly EntryResult[])[];
  readonly events: Record<string, object>;
}

export interface Recording {
  /** The result codes that the release defined. */
  readonly resultCodes: readonly number[];
  readonly histories: readonly RecordedHistory[];
}

export function recordingPath(version: number): string {
  return join(__dirname, `rules-${version}.json.br`);
}

const SHORT_LOGS_PATH = join(__dirname, 'short-histories.json.br');

function readJson(path: string): unknown {
  return JSON.parse(brotliDecompressSync(readFileSync(path)).toString());
}

function writeJson(path: string, value: object): void {
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  writeFileSync(path, brotliCompressSync(JSON.stringify(value), { params }));
}

export function readRecording(version: number): Recording {
  return readJson(recordingPath(version)) as Recording;
}

export function writeRecording(version: number, recording: Recording): void {
  writeJson(recordingPath(version), recording);
}

export interface RecordedLog {
  readonly title: string;
  readonly entries: readonly LogEntry[];
  readonly results: readonly EntryResult[];
}

/** Returns the log of each partition of each history. */
export function recordedLogs(version: number): RecordedLog[] {
  return readRecording(version).histories.flatMap(({ title, logs, results }) =>
    logs.map((entries, at) => ({ title: `${title}, under version ${version}`, entries, results: results[at]! })),
  );
}

export function readShortLogs(): RecordedLog[] {
  return readJson(SHORT_LOGS_PATH) as RecordedLog[];
}

export function writeShortLogs(logs: readonly RecordedLog[]): void {
  writeJson(SHORT_LOGS_PATH, logs);
}
