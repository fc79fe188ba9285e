/** Many businesses through the readers and the matching, without a node. month-end.test.ts runs one on real nodes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Reconciler } from '../../../src/books/reconciliation/reconciler';
import { decimal } from '../../cli/ledger/import/random-statement';
import { SeededRandom } from '../../support/seeded-random';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { Business, centsOf, DAYS, microsOf } from './simulated-business';
import { playThreeMonths, type Reconcile } from './three-months';

const folder = mkdtempSync(join(tmpdir(), 'ledger-businesses-'));
afterAll(() => rmSync(folder, { recursive: true }));

const moved = (id: string, cents: number, effectiveTime: number | undefined, labels = {}): any => ({
  id,
  cents,
  effectiveTime,
  labels: { ...labels },
  creditAccount: cents > 0 ? 'bank' : 'other',
  moved: decimal(Math.abs(cents)),
});

function booksOf({ bookings }: Business): Reconcile {
  const transfers = new Map(
    bookings
      .filter(({ isHold }) => !isHold)
      .map(({ id, cents, day, labels, posts }) => [
        id,
        { ...moved(id, cents, microsOf(day), labels), refersTo: posts },
      ]),
  );
  return async (file, decisions) => {
    const own = mkdtempSync(join(folder, 'run-'));
    const [reconciler, path] = [new Reconciler(own), join(own, 'upload')];
    writeFileSync(path, file);
    const reading = { profile: '', options: '', format: '', sheet: '', deriveIds: '' };
    const { end } = await reconciler.read({
      path,
      days: 3,
      account: { name: 'bank', ledger: 'USD', scale: 2 },
      reading,
    });
    const compare = () => {
      const all = [...transfers.values()];
      reconciler.addTransfers(all);
      return reconciler.compare({
        days: 3,
        sides: ['credit'],
        balance: BigInt(centsOf(all.filter(({ effectiveTime }) => effectiveTime < end!))),
      });
    };
    compare();
    if (decisions) reconciler.planDecisions(decisions);
    else reconciler.planWrites(true);
    const before = transfers.size;
    for (const write of reconciler.takeWrites(Infinity)) {
      if ('transfer' in write)
        for (const { key, value } of write.update.labels) transfers.get(write.transfer).labels[key] = value;
      else transfers.set(write.id, moved(write.id, Number(write.amount), write.time, { 'reconciled:bank': write.id }));
    }
    const result = { ...compare(), applied: { booked: transfers.size - before }, refused: [] };
    for (let part; (part = reconciler.nextPart());) (result[part.list] ??= []).push(...part.rows);
    return result;
  };
}

test('over three months, nothing is booked twice and every difference is listed', async () => {
  const first = testSeed('BUSINESS_SEED');
  const total = { lines: 0, matched: 0, booked: 0 };
  for (let seed = first; seed < first + testSize(8, 150); seed++) {
    const random = new SeededRandom(seed);
    const business = new Business(random, 20 + 20 * random.below(5));
    const counts = await playThreeMonths(business, random, booksOf(business)).catch((cause: unknown) => {
      throw new Error(`To repeat: BUSINESS_SEED=${seed} ./scripts/test test/books/reconciliation/random-businesses`, {
        cause,
      });
    });
    for (const name of Object.keys(total)) total[name] += counts[name];
  }
  const share = (count: number) => `${((100 * count) / total.lines).toFixed(1)} %`;
  process.stderr.write(
    `Of ${total.lines} lines, ${share(total.matched)} were matched and ${share(total.booked)} booked automatically.\n`,
  );
  expect(total.matched / total.lines).toBeGreaterThan(0.55);
}, 1_200_000);

// Quadratic work would take a hundred times as long. Short runs vary more, so they get more room.
const [EVENTS, MAX_RATIO] = [testSize(300, 3_000), testSize(40, 12)];

test(`ten times as many lines take at most ${MAX_RATIO} times the processor time`, async () => {
  const fastest = [Infinity, Infinity];
  for (let round = 0; round < 3; round++) {
    for (const [i, events] of [EVENTS, 10 * EVENTS].entries()) {
      const business = new Business(new SeededRandom(1), events);
      const [reconcile, { file }] = [booksOf(business), business.statement('csv', 0, DAYS)];
      const start = process.cpuUsage();
      await reconcile(file);
      const { user, system } = process.cpuUsage(start);
      fastest[i] = Math.min(fastest[i]!, user + system);
    }
  }
  process.stderr.write(`Processor time: ${fastest.join(' and ')} microseconds.\n`);
  expect(fastest[1]! / fastest[0]!).toBeLessThanOrEqual(MAX_RATIO);
}, 1_200_000);
