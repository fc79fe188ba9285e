/** Replays logs with the current sources or with those of a release. */
import { createHash } from 'node:crypto';
import { OUTCOME_ROW_BYTES } from '../../../src/ledger/records/outcome-row';
import { recordValue } from '../../../src/ledger/records/record-value';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { decidedRecord } from '../../../src/ledger/splits/leg-records';
import { LedgerState } from '../../../src/ledger/state';
import { iterateChunks, RecordType } from '../../../src/log/chunk';
import { EventLedger } from '../../events/event-ledger';
import { EVENTS_VERSION, type EntryResult, type History, type LogEntry } from './recording';
import { Deadline } from '../../../src/platform/deadline';

export const CURRENT_BUILD = { LedgerState, EventLedger, ResultCode, decidedRecord, recordValue };
export type Build = typeof CURRENT_BUILD;

/** Earlier releases gave consumers the handles of accounts without their names. */
const ACCOUNT_NAMES_VERSION = 4;
const HASH_DIGITS = 8;

export function applyEntry(build: Build, state: LedgerState, entry: LogEntry): EntryResult {
  const { rules, time, kind } = entry;
  const payload = Buffer.from(entry.payload, 'hex');
  if (rules > state.rulesVersion || entry.facts) state.switchRules(rules, entry.facts);
  const outcomes = state.apply({ time, kind, baseOffset: state.nextOffset }, payload);
  const { reader } = state;
  const values = createHash('sha256');
  let at = 0;
  // A payload that the rules cannot read has no outcomes.
  for (const chunk of kind === 'records' && outcomes.length > 0 ? iterateChunks(payload) : []) {
    for (let i = 0; i < chunk.count; i++, at += OUTCOME_ROW_BYTES) {
      if (chunk.type === RecordType.Produced) continue;
      const value = build.recordValue(
        chunk.type,
        chunk.width,
        build.decidedRecord(chunk, i, outcomes, at),
        outcomes,
        at,
        (number) => reader.ledgerByNumber(number)?.code,
        (number) => reader.hold(number),
        rules < ACCOUNT_NAMES_VERSION ? undefined : (handle) => reader.accountByHandle(handle)?.name,
      );
      values.update(value);
    }
  }
  return {
    outcomes: outcomes.toString('hex'),
    hash: state.hash().slice(0, HASH_DIGITS),
    values: values.digest('hex').slice(0, HASH_DIGITS),
  };
}

/** Returns the events by their ids, without what depends on the delivery: the order and the cursors. */
export async function eventsOf(build: Build, { logs }: Pick<History, 'logs'>): Promise<Record<string, object>> {
  const ledger = new build.EventLedger(logs.length, 1);
  ledger.stop();
  for (const [partition, group] of ledger.groups.entries()) {
    for (const { rules, time, kind, payload } of logs[partition]!) {
      group.switchRules(rules);
      // The group advances its clock by a millisecond before each batch.
      group['time'] = time - 1000;
      await group.submit(
        { type: 1, kind, chunk: Buffer.from(payload, 'hex'), count: 0, subject: '' },
        new Deadline(performance, 60_000),
      );
    }
    group.switchRules(EVENTS_VERSION);
  }
  const events = await ledger.events();
  return Object.fromEntries(events.map(({ id, cursor: _cursor, ...event }) => [id, event]));
}
