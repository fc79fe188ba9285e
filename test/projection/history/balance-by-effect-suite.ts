import { formatMinor } from '../../../src/ledger/commands/amounts';
import { type Command } from '../../../src/ledger/codecs/command-codec';
import { type AccountView } from '../../../src/ledger/reader';
import { MAX_OFFSET, balancesAtPlaces } from '../../../src/projection/history/balance-query';
import { type HistoryDatabase } from '../../../src/projection/history/history-database';
import { EmbeddedHistory } from '../../../src/projection/history/embedded-history';
import { ServerHistory } from '../../../src/projection/history/server-history';
import { readHeader } from '../../../src/log/batch';
import { makeTestDatabase, type TestDatabase, KINDS } from '../databases';
import { randomFrom, uuid } from '../random-history';
import { RunningProjector } from '../running-projector';
import { DatedHistory } from './dated-history';
import { inOrder, SlowPast } from './slow-history';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';

const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/history/queries.test.ts`;
const MINUTES = 600_000;
const BATCHES = 60;
/** Number of list positions at which each account's balance is checked. */
const SAMPLED_POSITIONS = testSize(50, 150);
/** A query for this time or later covers everything. A record with such a time is malformed. */
const INFINITE_TIME = 2 ** 53;
/** The latest effective time that a transfer can have. */
const LAST_TIME = INFINITE_TIME - 1;
const HOUR = 3_600_000_000;
/** Timestamp of the first batch in a history. */
const START = 1_700_000_000_000_000;

/**
 * A history in which many transfers share an effective time: the start of a day or hour, as in imported books, or the
 * latest possible time.
 */
class CrowdedHistory extends DatedHistory {
  private readonly draw: () => number;
  private nextCrowded = 2_000_000;

  constructor(seed: number) {
    super(seed);
    this.draw = randomFrom(seed + 2);
  }

  override grow(batches: number): void {
    for (let i = 0; i < batches; i++) {
      super.grow(1);
      if (this.draw() < 0.5) this.appendCommands(...Array.from({ length: 6 }, () => this.crowded()));
    }
  }

  oneOf<T>(values: readonly T[]): T {
    return values[Math.floor(this.draw() * values.length)]!;
  }

  private crowded(): Command {
    const hour = Math.floor(START / HOUR) * HOUR;
    const moment = this.oneOf([hour, hour - 24 * HOUR, hour + HOUR, hour - 400 * 24 * HOUR, LAST_TIME]);
    return {
      kind: 'transfer',
      id: { kind: 'uuid', bytes: uuid(this.nextCrowded++) },
      debit: { name: 'bank' },
      credit: { name: this.oneOf(['alice', 'bob']) },
      amount: { minor: BigInt(1 + Math.floor(this.draw() * 999)) },
      ledger: 'USD',
      code: 0,
      userData: 0n,
      metadata: Buffer.alloc(0),
      flags: 0,
      effectiveTime: moment,
    };
  }
}

describe.each(KINDS)(`a balance by effective time in %s (${REPEAT})`, (kind) => {
  let place: TestDatabase;
  let projector: RunningProjector;
  let database: HistoryDatabase;
  const history = new CrowdedHistory(SEED);

  beforeAll(async () => {
    place = await makeTestDatabase(kind);
    history.grow(BATCHES);
    const embedded = new EmbeddedHistory();
    database = place.target.kind === 'postgres' ? new ServerHistory(place.target.url) : embedded;
    const opened = async (): ReturnType<TestDatabase['open']> => {
      const own = await place.open();
      embedded.use(own);
      return own;
    };
    projector = new RunningProjector({ ...place, open: opened }, history);
    await projector.reaches(history.lastIndex);
  }, MINUTES);

  afterAll(async () => {
    await database.close();
    await projector.stop();
    await place.remove();
  }, MINUTES);

  /** Returns the last offset of each batch. A projection's checkpoint is always at one of these. */
  const ends = (): number[] =>
    history.batches.map(({ batch }) => readHeader(batch)).map(({ baseOffset, count }) => baseOffset + count - 1);

  test.each(['alice', 'bank', 'bob'])(
    'of %s sums the projected transfers that are effective up to the given point',
    async (name) => {
      const past = new SlowPast(history);
      const account = history.state.reader.account(name) as AccountView;
      const entries = inOrder(past.of(account.handle, 'effective'), 'effective');
      expect(entries.some(({ effectiveTime: counts }) => counts === LAST_TIME)).toBe(true);
      const last = ends().at(-1)!;
      for (let i = 0; i < SAMPLED_POSITIONS; i++) {
        const entry = history.oneOf(entries);
        const near = history.oneOf([
          entry.effectiveTime,
          entry.time,
          entry.effectiveTime - 1,
          entry.effectiveTime + 1,
          INFINITE_TIME,
          1,
        ]);
        const time = Math.min(near, INFINITE_TIME);
        const offset = history.oneOf([-1, -1, entry.offset, entry.offset - 1, history.oneOf(entries).offset]);
        const at = time === INFINITE_TIME && i % 2 === 0 ? { time, offset: MAX_OFFSET } : { time, offset };
        const reflected = history.oneOf([last, history.oneOf(ends())]);
        // The sums of the earlier days are shared with another place, which may come before or after this one.
        const other = { time: Math.min(history.oneOf(entries).effectiveTime, INFINITE_TIME), offset: -1 };
        const subject = { group: 0, account: account.handle, by: 'effective', visible: reflected } as const;
        const found = (await balancesAtPlaces(database, subject, i % 3 === 0 ? [at] : [other, at])).at(-1);
        const sums = past.balance(
          account,
          ({ effectiveTime: counts, offset: own }) =>
            own <= reflected && (counts < at.time || (counts === at.time && own <= at.offset)),
        );
        const text = (minor: bigint): string => formatMinor(minor, account.ledger.scale);
        expect({ at, reflected, balance: found?.balance, offset: found?.offset }).toEqual({
          at,
          reflected,
          offset: reflected,
          balance: {
            debitsPosted: text(sums.debits),
            creditsPosted: text(sums.credits),
            posted: text(sums.posted),
            debitsPending: null,
            creditsPending: null,
            available: null,
          },
        });
      }
    },
    MINUTES,
  );
});
