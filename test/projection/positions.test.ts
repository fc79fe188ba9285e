/** Rows are written only in the order of the log, and read only from a database that has reached the reader's position. */
import { BatchKind, NO_HASH } from '../../src/log/batch';
import { encodeValues } from '../../src/log/chunk';
import { OUTCOME_ROW_BYTES } from '../../src/log/outcome-size';
import { HistoryNotReadyError } from '../../src/projection/history/history-database';
import { PositionCheck } from '../../src/projection/history/position-check';
import { AccountCache } from '../../src/projection/rows/account-cache';
import { ChangeSet } from '../../src/projection/rows/change-set';
import { CrossTransferCache } from '../../src/projection/rows/cross-transfer-cache';
import { LedgerCache } from '../../src/projection/rows/ledger-cache';
import { BatchChain } from '../support/batch-chain';

test('a change set takes only the next batch of its own history, with all its outcomes', () => {
  const caches = { ledgers: new LedgerCache(), accounts: new AccountCache(), crossTransfers: new CrossTransferCache() };
  const changes = new ChangeSet({ index: 0, offset: -1, hash: NO_HASH }, 0, caches);
  const chain = new BatchChain();
  const records = { count: 2, payload: encodeValues(0, [Buffer.of(1), Buffer.of(2)]) };
  const rows = (count: number) => Buffer.alloc(count * OUTCOME_ROW_BYTES);
  changes.add(chain.next({ kind: BatchKind.NoOp, payload: Buffer.alloc(0) }), rows(0));
  changes.add(chain.next(records), rows(2));
  const adding =
    (difference: object, group = 0, outcomes = 2) =>
    () =>
      changes.add(new BatchChain({ ...chain.end, ...difference }, group).next(records), rows(outcomes));
  for (const add of [adding({ index: 1 }), adding({ index: 3 }), adding({}, 1)]) expect(add).toThrow('was asked for');
  for (const difference of [{ nextOffset: 1 }, { nextOffset: 3 }, { hash: NO_HASH }])
    expect(adding(difference)).toThrow('another history');
  for (const outcomes of [1, 3]) expect(adding({}, 0, outcomes)).toThrow('bytes of outcomes');
  adding({})();
  expect(changes.end()).toMatchObject({ index: 3, offset: 3 });
});

test('a query checks each connection, also against the position that an earlier statement has read', async () => {
  const check = new PositionCheck({ clusterId: 'own', group: 0 }, { index: 5, offset: 9 });
  const statement = { name: 'rows', sql: '' };
  const read = (index: number, offset: number, cluster = 'own', readsCheckpoint = false) =>
    check.run({}, [{ statement: { ...statement, readsCheckpoint }, parameters: [] }], async (calls) => {
      const checkpoint = { cluster_id: cluster, raft_index: String(index), log_offset: String(offset) };
      return calls.map((call) => (call.statement.name === 'rows' && !readsCheckpoint ? [] : [checkpoint]));
    });
  expect(await read(5, 9)).toEqual([[]]);
  await expect(read(4, 9)).rejects.toThrow(HistoryNotReadyError);
  await expect(read(5, 8)).rejects.toThrow(HistoryNotReadyError);
  await expect(read(5, 9, 'other')).rejects.toThrow(HistoryNotReadyError);
  await read(6, 9, 'own', true);
  await expect(read(5, 9)).rejects.toThrow(HistoryNotReadyError);
});
