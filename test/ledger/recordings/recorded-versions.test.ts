/**
 * If this fails for a released version, the change alters how old logs replay, and needs a new rules version. If it
 * fails for an unreleased version whose rules you meant to change, run `./scripts/record-rules VERSION`.
 */
import { RULES_VERSIONS } from '../../../src/ledger/rules-versions';
import { LedgerState } from '../../../src/ledger/state';
import { showEntry } from '../../partitions/races/trace';
import { missingResults } from './missing-results';
import { type EntryResult, type LogEntry, readRecording } from './recording';
import { applyEntry, CURRENT_BUILD, eventsOf } from './replay';

const ENTRIES_PER_SNAPSHOT = 90;

function expectSameResults(log: readonly LogEntry[], recorded: readonly EntryResult[]): void {
  let state = new LedgerState();
  for (const [index, entry] of log.entries()) {
    const batch = { ...entry, baseOffset: state.nextOffset };
    const readable = (result: EntryResult) => {
      const [payload, outcomes] = [Buffer.from(entry.payload, 'hex'), Buffer.from(result.outcomes, 'hex')];
      return { ...result, records: showEntry({ batch, payload, outcomes }) };
    };
    const actual = applyEntry(CURRENT_BUILD, state, entry);
    if (JSON.stringify(actual) !== JSON.stringify(recorded[index]))
      expect(readable(actual)).toEqual(readable(recorded[index]!));
    if ((index + 1) % ENTRIES_PER_SNAPSHOT === 0) state = LedgerState.restore(state.snapshot());
  }
  state.assertInvariants();
}

function testRecording(version: number): void {
  const recording = readRecording(version);

  test('has every result that the version can give', () => {
    expect(missingResults(version, recording)).toEqual([]);
  });

  test.each(recording.histories)("gives the same outcomes, states and consumers' values: $title", (history) => {
    history.logs.forEach((log, partition) => expectSameResults(log, history.results[partition]!));
  });

  test.each(recording.histories.filter(({ hasEvents }) => hasEvents))(
    'gives the same events, which may have gained fields: $title',
    async (history) => {
      const events = await eventsOf(CURRENT_BUILD, history);
      expect(Object.keys(events).sort()).toEqual(Object.keys(history.events).sort());
      for (const [id, event] of Object.entries(history.events)) expect(events[id]).toMatchObject(event);
    },
  );
}

describe.each(RULES_VERSIONS.map(({ version }) => version))('the recording of rules version %i', testRecording);
