/** Replays random histories with numbers that leap to 2^31, 2^32 and beyond, and compares them with those from zero. */
import '../../support/small-tables';
import { allIdsOf } from '../../../src/ledger/commands/access-set';
import { decodeCommands } from '../../../src/ledger/codecs/command-codec';
import { accessOf } from '../../../src/ledger/commands/definitions';
import { formatId, type TransferId } from '../../../src/ledger/commands/identifiers';
import type { LedgerReader } from '../../../src/ledger/reader';
import { iterateChunks } from '../../../src/log/chunk';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { ControlHistory } from '../controls/control-history';
import { CreditHistory } from '../credits/credit-history';
import { EvictingState } from '../evicting-state';
import { decodeRows, LedgerUnderTest } from '../ledger-under-test';
import { Operations } from '../long-history/operations';
import { BOUNDARIES } from './boundaries';

const SEED = testSeed('LEDGER_SEED');
const SEEDS = Array.from({ length: testSize(1, 20) }, (_, i) => SEED + i);
const FIRST_OFFSET = 2 ** 32 - 100;

/** Applies the batches of a ledger that counts from zero, and translates its answers. */
class WideReplay {
  private state = new EvictingState(true);
  /** For each leap, newest first: the holds from zero before it, and what is added to the numbers of later ones. */
  private readonly leaps = [{ holds: 0, added: 0 }];

  constructor(private readonly fromZero: LedgerUnderTest) {
    this.state.ownTables.nextOffset = FIRST_OFFSET;
    this.state.switchRules(fromZero.state.rulesVersion);
  }

  run(keptRows: number): void {
    const { batches } = this.fromZero;
    const batchesPerLeap = Math.ceil(batches.length / (BOUNDARIES.length + 1));
    this.state.keptRows = keptRows;
    for (const [i, { payload, outcomes, time, baseOffset, kind }] of batches.entries()) {
      if (i > 0 && i % batchesPerLeap === 0) this.leap(BOUNDARIES[i / batchesPerLeap - 1]!);
      const rows = this.state.apply({ time, baseOffset: FIRST_OFFSET + baseOffset, kind }, payload);
      expect(decodeRows(rows)).toEqual(decodeRows(outcomes).map((row) => this.translated(row)));
      if (i % 5 === 4) this.restart();
    }
    expect(this.state.transfers.count).toBeGreaterThanOrEqual(BOUNDARIES.at(-1)!);
    expect(this.lookUpAll(this.state.reader)).toEqual(this.translated(this.lookUpAll(this.fromZero.state.reader)));
  }

  private leap(boundary: number): void {
    const { holds } = this.state.ownTables;
    const before = holds.count - this.leaps[0]!.added;
    this.state.leapBefore(boundary);
    this.leaps.unshift({ holds: before, added: holds.count - before });
  }

  private restart(): void {
    const hash = this.state.hash();
    this.state = this.state.restarted();
    expect(this.state.hash()).toBe(hash);
  }

  private lookUpAll(reader: LedgerReader): unknown[] {
    const ids = new Map<string, TransferId>();
    for (const { body } of this.fromZero.batches.flatMap(({ payload }) => iterateChunks(payload)))
      for (const command of decodeCommands(body))
        for (const id of command ? allIdsOf(accessOf([command])) : []) ids.set(formatId(id), id);
    const accounts = reader.accountsFrom(1, 1_000).map(({ handle }) => {
      const { transfers } = reader.openHolds(handle, { after: 0, limit: 1_000 });
      return [reader.balance(handle), transfers];
    });
    const byId = Array.from(ids.values(), (id) => [
      reader.transferById(id),
      reader.transactionById(id, { oldestPosts: 3 }),
    ]);
    return [accounts, byId, reader.nextExpiry()];
  }

  /** Replaces the offsets and the numbers of holds in an answer. */
  private translated(value: unknown, name = '', parent = ''): unknown {
    if (typeof value === 'number' && /offset$/i.test(name) && value >= 0) return FIRST_OFFSET + value;
    if (typeof value === 'number' && value > 0 && (name === 'hold' || (name === 'number' && parent === 'hold')))
      return value + this.leaps.find(({ holds }) => value > holds)!.added;
    if (Array.isArray(value)) return value.map((item) => this.translated(item));
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.translated(item, key, name)]));
  }
}

describe.each(SEEDS)('LEDGER_SEED=%i npm test -- wide-numbers/one-partition', (seed) => {
  const replay = (ledger: LedgerUnderTest): void => {
    for (const keptRows of [0, 256]) new WideReplay(ledger).run(keptRows);
  };

  test('transfers, holds, reversals and transactions in large batches', () => {
    const [ledger, operations] = [new LedgerUnderTest(), new Operations(seed)];
    ledger.do(...operations.start());
    for (let i = 0; i < 39; i++) ledger.do(...operations.batch(100));
    replay(ledger);
  });

  test('sends, refunds, forced posts, spending limits and labels', async () => {
    const history = new ControlHistory(seed, false);
    await history.run(400);
    replay(history.one);
  });

  test('grants and settlements', async () => {
    const history = new CreditHistory(seed, false);
    await history.run(200);
    replay(history.one);
  });
});
