import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { NO_HASH } from '../../src/log/batch';
import { type Command } from '../../src/ledger/codecs/command-codec';
import { ACCOUNT_BYTES, AccountCache } from '../../src/projection/rows/account-cache';
import { ChangeSet } from '../../src/projection/rows/change-set';
import { CrossTransferCache } from '../../src/projection/rows/cross-transfer-cache';
import { LedgerCache } from '../../src/projection/rows/ledger-cache';
import { type Checkpoint } from '../../src/projection/checkpoint';
import { History } from './history';
import { account, ledger, uuid } from './random-history';

const ACCOUNTS = 50_000;
const PER_BATCH = 1_000;
const MIB = 1024 * 1024;

setFlagsFromString('--expose-gc');
const collectGarbage: () => void = runInNewContext('gc');

async function liveHeapBytes(): Promise<number> {
  await nextTurn();
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

function appendInBatches(history: History, count: number, commandOf: (n: number) => Command): void {
  for (let first = 0; first < count; first += PER_BATCH) {
    history.appendCommands(...Array.from({ length: PER_BATCH }, (_, i) => commandOf(first + i)));
  }
}

function datedTransfer(n: number): Command {
  return {
    kind: 'transfer',
    id: { kind: 'uuid', bytes: uuid(n + 1) },
    debit: { handle: 2 * n + 1 },
    credit: { handle: 2 * n + 2 },
    amount: { minor: 1n },
    ledger: '',
    code: 0,
    userData: 0n,
    metadata: Buffer.alloc(0),
    flags: 0,
    effectiveTime: 1_600_000_000_000_000 + n,
  };
}

test('change sets end at a bounded heap, and only the cached accounts stay in memory afterwards', async () => {
  const history = new History();
  history.appendCommands(ledger('USD', 2, {}));
  appendInBatches(history, ACCOUNTS, (n) => account(`users:${n}`, 'USD', 'none'));
  // Each of these transfers changes two accounts and twelve dated totals.
  appendInBatches(history, ACCOUNTS / 4, datedTransfer);
  const accounts = new AccountCache();
  const caches = { ledgers: new LedgerCache(), accounts, crossTransfers: new CrossTransferCache() };
  const start = await liveHeapBytes();
  const ended: WeakRef<object>[] = [];
  const fold = async (from: Checkpoint): Promise<Checkpoint> => {
    const changeSet = new ChangeSet(from, 0, caches);
    for (const { batch, outcomes } of history.batches.slice(from.index)) {
      if (!changeSet.isFull) changeSet.add(batch, outcomes);
    }
    const end = changeSet.end();
    expect((await liveHeapBytes()) - start).toBeLessThan(ACCOUNTS * ACCOUNT_BYTES + 20 * MIB);
    ended.push(new WeakRef(changeSet.accounts));
    return end;
  };
  for (let at: Checkpoint = { index: 0, offset: -1, hash: NO_HASH }; at.index < history.lastIndex;) at = await fold(at);
  expect(ended.length).toBeGreaterThan(4);
  expect((await liveHeapBytes()) - start).toBeLessThan(ACCOUNTS * ACCOUNT_BYTES);
  // V8 itself may still refer to an object that recently passed through optimized code.
  expect(ended.filter((changes) => changes.deref() !== undefined).length).toBeLessThan(3);
  expect(accounts.get(1).debits).toBe(1);
});
