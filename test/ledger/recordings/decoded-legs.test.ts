/** Events are built from decoded legs on the node that has the log, and from bytes elsewhere. Both must say the same. */
import { isLegRow, OUTCOME_ROW_BYTES } from '../../../src/ledger/records/outcome-row';
import { payerSideOf } from '../../../src/ledger/records/payer-side';
import { decodeLogRecord, type RecordLookups, recordValue } from '../../../src/ledger/records/record-value';
import { RULES_VERSIONS } from '../../../src/ledger/rules-versions';
import { DecodedLeg } from '../../../src/ledger/splits/decoded-leg';
import { decidedRecord } from '../../../src/ledger/splits/leg-records';
import { LedgerState } from '../../../src/ledger/state';
import { iterateChunks } from '../../../src/log/chunk';
import { type EntryResult, type LogEntry, recordedLogs } from './recording';

/** Returns the legs of an entry with the consumers' values, and then overwrites the bytes that they were read from. */
function legsOf(state: LedgerState, { rules, facts, time, kind, payload: hex }: LogEntry): [DecodedLeg, Buffer][] {
  if (rules > state.rulesVersion) state.switchRules(rules, facts);
  const outcomes = Buffer.from(state.apply({ time, kind, baseOffset: state.nextOffset }, Buffer.from(hex, 'hex')));
  const payload = Buffer.from(hex, 'hex');
  const lookups: RecordLookups = {
    ledgerCodes: (number) => state.reader.ledgerByNumber(number)?.code,
    holds: (number) => state.reader.hold(number),
    accountNames: (handle) => state.reader.accountByHandle(handle)?.name,
  };
  const { ledgerCodes, holds, accountNames } = lookups;
  const legs: [DecodedLeg, Buffer][] = [];
  let at = 0;
  for (const chunk of kind === 'records' ? iterateChunks(payload) : []) {
    for (let ordinal = 0; ordinal < chunk.count; ordinal++, at += OUTCOME_ROW_BYTES) {
      if (!isLegRow(outcomes, at)) continue;
      const bytes = decidedRecord(chunk, ordinal, outcomes, at);
      const value = recordValue(chunk.type, chunk.width, bytes, outcomes, at, ledgerCodes, holds, accountNames);
      legs.push([new DecodedLeg(0, { term: 1, time }, { chunk, ordinal, outcomes, at }, lookups), value]);
    }
  }
  payload.fill(0);
  outcomes.fill(0);
  return legs;
}

function hasLeg({ outcomes }: EntryResult): boolean {
  const rows = Buffer.from(outcomes, 'hex');
  for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) if (isLegRow(rows, at)) return true;
  return false;
}

test("each recorded leg equals the consumers' value, and keeps nothing of its batch", () => {
  const logs = RULES_VERSIONS.flatMap(({ version }) => recordedLogs(version));
  const legs = logs.flatMap(({ entries, results }) => {
    const state = new LedgerState();
    // Most of a replay's time would go into logs without legs.
    return entries.slice(0, results.findLastIndex(hasLeg) + 1).flatMap((entry) => legsOf(state, entry));
  });
  expect(legs.length).toBeGreaterThan(100);
  for (const [leg, value] of legs) {
    const { estimatedBytes, ...decoded } = leg.decoded;
    const expected = decodeLogRecord(value)!;
    const transfer = payerSideOf(expected.command!);
    // The decoder leaves out a flag that is false.
    if (transfer?.kind === 'refer') Object.assign(transfer, { keepRest: transfer.keepRest === true });
    expect(decoded).toEqual(expected);
    expect(leg.value.equals(value)).toBe(true);
    expect(value.length).toBeLessThan(2 * estimatedBytes);
  }
});
