/**
 * What the writers of rules versions 3 and 4 have stored, as release 0.7.0 ran them. Those writers are gone, so these files
 * cannot be recorded again. README.md describes them.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { type Answer, type Call } from '../support/service-calls';
import { SingleNodePort } from '../support/single-node-port';

/** The payload is in base64, and the time in microseconds. */
export type OldEntry = [partition: number, kind: 'records' | 'system', count: number, payload: string, time: number];

export interface OldLog {
  readonly rules: number;
  readonly partitions: number;
  /** The entries of all partitions in the order of their commits, so every prefix is what a crash can leave. */
  readonly entries: readonly OldEntry[];
}

/** A call that was made after the upgrade, with the answer of 0.7.0. */
export interface Repeat {
  readonly call: Call;
  readonly answer: Answer;
}

export interface OldHistory extends OldLog {
  readonly title: string;
  readonly accounts: readonly string[];
  /** Retries of all calls, their dry runs, and other requests with the same ids. */
  readonly repeats: readonly Repeat[];
  /** The retry of the call that was in flight after this number of entries, and then a read of the balances. */
  readonly crashes: readonly { readonly entries: number; readonly repeats: readonly Repeat[] }[];
}

export function readOldData<T>(name: string): T {
  return JSON.parse(gunzipSync(readFileSync(join(__dirname, `${name}.json.gz`))).toString());
}

export function oldHistories(): OldHistory[] {
  return readOldData('histories');
}

export function oldLog(name: string): OldLog {
  return readOldData<Record<string, OldLog>>('logs')[name]!;
}

/**
 * Returns the arguments for InMemoryPartitions whose groups have the first entries of the log, and have then switched
 * their rules.
 */
export function upgraded({ rules, partitions, entries }: OldLog, count = entries.length, to = NEWEST_RULES_VERSION) {
  const newGroup = (number: number): SingleNodePort => {
    const group = new SingleNodePort(rules);
    group.isPartitioned = partitions > 1;
    for (const [partition, kind, records, payload] of entries.slice(0, count))
      if (partition === number)
        group['commit']({ type: 1, kind, count: records, chunk: Buffer.from(payload, 'base64'), subject: '' });
    group.switchRules(to);
    return group;
  };
  return [partitions, undefined, newGroup] as const;
}

/** The fields of an answer that depend on how many records a retry has written. */
const POSITIONS = ['consistency_token', 'token', 'position'];

/** Leaves out the fields that are not set, and the positions in the logs other than those of earlier attempts. */
export function comparable(answer: Answer): Answer {
  const text = JSON.stringify(answer, function (this: { replayed?: boolean }, key, value: unknown) {
    const isPosition = POSITIONS.includes(key) || (['offset', 'timestamp'].includes(key) && !this.replayed);
    const isUnset = value === null || value === '' || value === 0 || value === false;
    return isPosition || (isUnset && key !== 'replayed') ? undefined : value;
  });
  return JSON.parse(text);
}

export type Entry = [kind: number, payload: Buffer[], count?: number];

/** Returns the logs of two partitions with overlapping requests. The seed chooses one of three recordings. */
export function overlappingRequests(seed: number, { closesAccounts = true } = {}): Entry[][] {
  const recordings = readOldData<Record<string, [number, string, number][][][]>>('overlapping');
  const logs = recordings[closesAccounts ? 'closing' : 'open']![seed % 3]!;
  return logs.map((log) => log.map(([kind, payload, count]) => [kind, [Buffer.from(payload, 'base64')], count]));
}
