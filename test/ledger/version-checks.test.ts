/** The checks of a rules version that no recording shows. Most affect only what a node tells other nodes or callers. */
import { type Command } from '../../src/ledger/commands/commands';
import { versionOf } from '../../src/ledger/commands/definitions';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { copyAccount, copyTransfer } from '../../src/ledger/participant/row-copies';
import { decodeSwitchFacts, encodeRulesVersion } from '../../src/ledger/rules-versions';
import { LedgerState } from '../../src/ledger/state';
import { LedgerUnderTest, transfer } from './ledger-under-test';
import { HOLD_ENDED_UNDER_RULES_5, INCOMING_HOLD, PRODUCED } from './recordings/short-histories';
import { chunkOf, entriesOf, type ShortHistory } from './recordings/short-log';

function ledgerAfter(history: ShortHistory, version: number): LedgerUnderTest {
  const ledger = new LedgerUnderTest(undefined, 1);
  for (const { rules, facts, payload } of entriesOf(history, version)) {
    if (facts) ledger.state.switchRules(rules, facts);
    ledger.apply(Buffer.from(payload, 'hex'));
  }
  return ledger;
}

const readerUnder = (version: number) => LedgerUnderTest.underRules(version).state.reader;

test('ids can be claimed from version 4 on', () => {
  expect([3, 4].map((version) => readerUnder(version).inFlight.supportsClaims)).toEqual([false, true]);
});

// No node logs this under version 4. That version's release would also count the record, so its state hash would differ.
test('a stream can have its own retention from version 5 on', () => {
  const create = { kind: 'create_stream', name: 'mail', partitions: 1, retentionMs: 60_000 } as const;
  const rows = [4, 5].flatMap((version) => LedgerUnderTest.underRules(version).apply(chunkOf(create), 'system'));
  expect(rows.map(({ result }) => result)).toEqual([ResultCode.MALFORMED_RECORD, ResultCode.OK]);
});

test('a snapshot has the digests of produced records from version 4 on', () => {
  const areKnown = [3, 4].map((version) => {
    const ledger = LedgerUnderTest.underRules(version);
    ledger.apply(PRODUCED);
    return LedgerState.restore(ledger.state.snapshot()).reader.producers.keys.digestOf('once') !== 0;
  });
  expect(areKnown).toEqual([false, true]);
});

test('a transfer needs version 4 for labels and version 5 for controls', () => {
  const plain = transfer({ id: 'x', from: 'a', to: 'b', amount: '1' });
  const commands = [{}, { labels: { a: 'b' } }, { force: true }].map((fields): Command => ({ ...plain, ...fields }));
  expect(commands.map(versionOf)).toEqual([1, 4, 5]);
});

test("the coordinator learns a partition's version from version 6 on", () => {
  expect([5, 6, 7].map((version) => readerUnder(version).rounds.status().setup)).toEqual(['1 0', '1 0 6', '1 0 7']);
});

test('the coordinator learns of incoming holds from version 6 on', () => {
  const rooms = [5, 6].map((version) => {
    const ledger = ledgerAfter(INCOMING_HOLD, version);
    return copyAccount(ledger.tables, ledger.handle('b')).heldCredits?.room;
  });
  expect(rooms).toEqual([undefined, 200n]);
});

test('the coordinator learns which holds ended under version 5', () => {
  const { tables } = ledgerAfter(HOLD_ENDED_UNDER_RULES_5, 7);
  const copies = ['x', 'y'].map((text) => copyTransfer(tables, tables.transfers.findId({ kind: 'text', text })));
  expect(copies.map(({ hasOldEnd }) => hasOldEnd)).toEqual([true, false]);
});

test('a version entry has facts from version 7 on', () => {
  const facts = { isPartitioned: true, unheldPostsFrom: 9 };
  expect(encodeRulesVersion(6, facts).toString('hex')).toBe('06000000');
  expect(decodeSwitchFacts(encodeRulesVersion(7, facts))).toMatchObject(facts);
});
