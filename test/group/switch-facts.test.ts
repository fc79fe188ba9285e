import { SwitchFactsFinder } from '../../src/group/switch-facts';
import { decodeSwitchFacts, encodeRulesVersion } from '../../src/ledger/rules-versions';
import { BatchKind } from '../../src/log/batch';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { BatchChain } from '../support/batch-chain';
import { MemoryLog } from '../support/memory-log';

const QUIET = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

/** Returns the facts for a log in which each number is a version entry, and each `record` a batch of one record. */
async function factsOf(active: number, entries: readonly (number | 'record')[]) {
  const [chain, log] = [new BatchChain(), new MemoryLog()];
  const record = { kind: BatchKind.Records, count: 1, payload: encodeValues(RecordType.Value, [Buffer.of(1)]) };
  for (const entry of entries)
    log.append(
      chain.next(entry === 'record' ? record : { kind: BatchKind.Version, payload: encodeRulesVersion(entry) }),
    );
  await log.sync();
  const options = {
    log,
    activeVersion: () => active,
    appliedIndex: () => log.lastIndex,
    isPartitioned: () => true,
    events: QUIET,
  };
  return decodeSwitchFacts(encodeRulesVersion(7, await new SwitchFactsFinder(options).find()));
}

test.each<[number, (number | 'record')[], number]>([
  [6, [5, 'record', 'record', 6, 'record', 6], 2],
  [6, [6, 'record'], 0],
  [6, ['record', 'record'], 0],
  [5, [5, 'record'], 0],
])('under rules version %i, the entries %j give the offset %i', async (active, entries, unheldPostsFrom) => {
  expect(await factsOf(active, entries)).toEqual({ isPartitioned: true, unheldPostsFrom });
});

test('the entries of older versions keep their four bytes', () => {
  expect(encodeRulesVersion(6, { isPartitioned: true })).toEqual(Buffer.of(6, 0, 0, 0));
});
