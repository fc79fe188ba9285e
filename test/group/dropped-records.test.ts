import { ChangeSignal } from '../../src/platform/change-signal';
import { LedgerMachine } from '../../src/group/ledger-machine';
import { OutcomeManager, type OutcomeDamageError } from '../../src/group/storage/outcome-manager';
import { ProjectionFeed } from '../../src/group/projection-feed';
import { RecordReader } from '../../src/group/storage/record-reader';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { readHeader } from '../../src/log/batch';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { OutcomeStore } from '../../src/log/outcomes';
import { SegmentedLog } from '../../src/log/segmented-log';
import { openAccount } from '../ledger/ledger-under-test';
import { recordedEvents } from '../node/recorded-events';
import { BatchChain } from '../support/batch-chain';
import { FaultyFiles } from '../support/faulty-files';

const BATCHES = 12;
const ALL = 1 << 20;

/**
 * Creates a node with several log segments, which drops all but the last while outcomes of the first are being read.
 */
async function nodeThatDrops() {
  const files = new FaultyFiles();
  const onFatal = (error: unknown): never => {
    throw error;
  };
  const small = { segmentBytes: 1_024, cacheBytes: 0 };
  const log = await SegmentedLog.open({ dir: '/log', files, group: 0, ...small, onFatal });
  const outcomes = await OutcomeStore.open({ log, files });
  const machine = new LedgerMachine(outcomes, 1);
  const chain = new BatchChain();
  for (let at = 0; at < BATCHES; at++) {
    const commands = ['a', 'b', 'c'].map((name) => encodeCommand(openAccount(`${name}${at}`)));
    const batch = chain.next({ count: commands.length, payload: encodeValues(RecordType.Ledger, commands) });
    log.append(batch);
    machine.apply(batch, readHeader(batch));
  }
  await log.sync();
  await outcomes.sync();
  const events = recordedEvents();
  const askedPeers: number[] = [];
  const batchesFromPeers = async (fromIndex: number) => {
    askedPeers.push(fromIndex);
    return [];
  };
  const manager = new OutcomeManager({ log, outcomes, fromPeers: batchesFromPeers, events });
  const shared = {
    log,
    readOutcomes: async (offset: number, count: number, batches: readonly Buffer[]) => {
      await log.truncatePrefix(log.lastIndex);
      return manager.read(offset, count, batches);
    },
    repairOutcomes: (damage: OutcomeDamageError) => manager.repair(damage),
    damageAt: (offset: number) => manager.damageAt(offset),
    appliedIndex: () => log.lastIndex,
    nextOffset: () => log.nextOffset,
  };
  const records = new RecordReader({
    ...shared,
    ledgerCodes: () => 'USD',
    holds: () => undefined,
    fromPeers: async () => undefined,
  });
  const feed = new ProjectionFeed({ ...shared, signal: new ChangeSignal(), fromPeers: batchesFromPeers });
  return { log, keeper: manager, records, feed, events, askedPeers };
}

test('records that are dropped while they are read are answered like those that were dropped earlier', async () => {
  const { log, records, events } = await nodeThatDrops();
  const during = await records.readLocal(0, ALL);
  expect(during.firstOffset).toBeGreaterThan(0);
  expect(during).toEqual({ records: [], firstOffset: log.firstOffset, nextOffset: log.nextOffset });
  expect(await records.readLocal(0, ALL)).toEqual(during);
  expect(events.of('warn')).toEqual([]);
});

test('a caller is told where the log begins now', async () => {
  const { log, records } = await nodeThatDrops();
  const page = await records.page(0, ALL, 1_000);
  expect(page).toEqual({ records: [], firstOffset: log.firstOffset, nextOffset: log.nextOffset });
});

test('batches that are dropped while they are read are fetched from peers', async () => {
  const { log, feed, events, askedPeers } = await nodeThatDrops();
  expect(await feed.localBatches(1, ALL)).toEqual([]);
  expect(log.firstIndex).toBeGreaterThan(1);
  const other = await nodeThatDrops();
  expect(await other.feed.fetch(1, ALL)).toMatchObject({ batches: [] });
  expect([askedPeers, other.askedPeers]).toEqual([[], [1]]);
  expect([...events.of('warn'), ...other.events.of('warn')]).toEqual([]);
});

test('damage that was found before its record was dropped needs no repair', async () => {
  const { log, keeper: manager, events } = await nodeThatDrops();
  const damage = manager.damageAt(1);
  const read = jest.spyOn(log, 'indexOfOffset').mockImplementationOnce(async (offset) => {
    const index = await SegmentedLog.prototype.indexOfOffset.call(log, offset);
    await log.truncatePrefix(log.lastIndex);
    return index;
  });
  expect(await manager.repair(damage)).toBe(false);
  expect(read).toHaveBeenCalledTimes(1);
  expect(events.errors()).toEqual([]);
});
