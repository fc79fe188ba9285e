import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CLIENTS_SCRIPT, MISSING_PYTHON } from '../languages/toolchains';
import { describeUnless } from '../support/optional-tests';
import { runProgram } from '../support/run-program';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';
import { WallClock } from '../support/wall-clock';
import { balancesOf, MONTH_TIMEOUT_MS, runWithKills, shownLines, withThreeNodes } from './killed-month';
import { CREDITS_FOLDER, IMPORT_MONTH, pathWithLedger } from './prepaid-credits';

const SEED = testSeed('LEDGER_SEED');

/** Only a `--dev` node can move its own clock, so this program moves the wall clock of the three nodes. */
const ON_A_CLUSTER = `${IMPORT_MONTH}
import calendar, os, pathlib, time
def wait_until(day):
    clock, ahead = pathlib.Path(os.environ["CLOCK_FILE"]), (calendar.timegm(day.timetuple()) - int(time.time())) * 1000
    if ahead > int(clock.read_text()):
        clock.with_suffix(".new").write_text(str(ahead))
        clock.with_suffix(".new").replace(clock)
run_month(sys.argv[1:], wait_until)`;

// The figures follow from the costs of the jobs. Ada's job-3 was refunded, and Bob's job-5 was declined.
const [TRIAL, ALLOWANCE, BOUGHT] = [200, 100, 500];
const ADA = { inTrial: 120, later: 470 };
const BOB = { inTrial: 30, later: 70 + 45 };
const END_OF_JUNE = {
  sold: -BOUGHT - ALLOWANCE,
  'expenses:trials': -2 * TRIAL,
  'income:usage': ADA.inTrial + ADA.later + BOB.inTrial + BOB.later,
  'income:expired': 2 * TRIAL - ADA.inTrial - BOB.inTrial,
  'customers:{ada}': BOUGHT - ADA.later,
  'customers:{ada}:trial': 0,
  'customers:{bob}': ALLOWANCE - BOB.later,
  'customers:{bob}:trial': 0,
  'customers:{bob}:plan-2050-06': 0,
};
const AFTER_RENEWAL = {
  ...END_OF_JUNE,
  sold: END_OF_JUNE.sold - ALLOWANCE,
  'customers:{bob}': 0,
  'customers:{bob}:plan-2050-07': 2 * ALLOWANCE - BOB.later,
};

const asText = (figures: Record<string, number>): Record<string, string> =>
  Object.fromEntries(Object.entries(figures).map(([account, amount]) => [account, String(amount)]));

describeUnless(MISSING_PYTHON, 'the credits product', () => {
  let folder: string;
  let PATH: string;

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-credits-'));
    PATH = pathWithLedger(folder);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test(
    'prints what its README shows',
    async () => {
      const args = ['python', join(CREDITS_FOLDER, 'month.py')];
      const output = await runProgram(CLIENTS_SCRIPT, args, { env: { ...process.env, PATH } });
      expect(output.trimEnd().split('\n')).toEqual(shownLines('prepaid-credits'));
    },
    MONTH_TIMEOUT_MS,
  );

  test.each([1, 4].slice(0, testSize(1, 2)))(
    `has exact books after kills, with %d partitions (LEDGER_SEED=${SEED})`,
    async (partitions) => {
      const [clock, environment] = [new WallClock(), process.env];
      process.env = { ...environment, ...clock.environment };
      try {
        await withThreeNodes({ partitions, movesClock: true }, async (cluster, client) => {
          const expected = shownLines('prepaid-credits');
          const plan = { expected, closeAt: expected.indexOf('2050-07-01'), random: new SeededRandom(SEED) };
          await runWithKills(cluster, client, plan, () => ({
            command: [CLIENTS_SCRIPT, 'python', '-u', '-c', ON_A_CLUSTER, ...cluster.addresses],
            env: { PATH },
          }));
          expect(await balancesOf(client, 'CREDITS')).toEqual(asText(AFTER_RENEWAL));
          const june = await client.accounting.trialBalance('CREDITS', { from: '2050-06-01', to: '2050-07-01' });
          const closing = Object.fromEntries(june.rows.map(({ name, closing }) => [name, closing]));
          expect(closing).toMatchObject(asText(END_OF_JUNE));
          const seal = { root: expect.anything() };
          expect(await client.accounting.closedPeriods('CREDITS')).toMatchObject([{ seal }]);
        });
      } finally {
        process.env = environment;
        clock.remove();
      }
    },
    MONTH_TIMEOUT_MS,
  );
});
