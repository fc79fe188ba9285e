/** Monthly exports of two cards without balances, between which the bank moves and changes rows, on a real node with a history. */
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';
import { JournalNode } from './journal-node';
import { decimal } from './random-statement';

const SEED = testSeed('IMPORT_SEED');
const ROUNDS = Number(process.env['IMPORT_ROUNDS'] ?? testSize(6, 300));
const node = new JournalNode(1);

interface Row {
  readonly card: string;
  readonly day: number;
  readonly text: string;
  readonly cents: number;
  /** Whether an earlier export had it on another day. */
  readonly isMoved: boolean;
}

const dateOf = (day: number): string => new Date(Date.UTC(2025, 0, day)).toISOString().slice(0, 10);

async function round(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const cards = ['a', 'b'].map((name) => `card:${seed}${name}`);
  const options = ['--profile', 'bank', '--own-account', '{Account}', '--set', 'counter_account=shops'];
  const posted = async (): Promise<string[]> =>
    (await node.client.balances(cards)).balances.map((balance) => balance?.posted || '0.00');
  const charged: Row[] = [];
  let last: Row[] = [];
  for (let start = 1; start < 60; start += 15) {
    const fresh = [...cards, ...cards].map((card, i): Row => {
      const cents = random.chance(0.3) ? -450 : -1000 * start - i;
      return { card, day: start + random.below(15), text: `Shop ${i}`, cents, isMoved: false };
    });
    const moved = last
      .filter(() => random.chance(0.2))
      .map((row) => ({ ...row, day: start + random.below(15), text: random.pick([row.text, 'X']), isMoved: true }));
    const rows = [...fresh, ...moved].sort((a, b) => a.day - b.day);
    charged.push(...fresh);
    last = fresh;
    const closing = cards.map((card) =>
      decimal(charged.reduce((sum, row) => sum + +(row.card === card) * row.cents, 0)),
    );
    const lines = rows.map(({ card, day, text, cents }) => `${dateOf(day)},${card},${text},${decimal(cents)}`);
    const text = ['Date,Account,Description,Amount', ...lines].join('\n');
    const before = await posted();
    const answers = ['--derive-ids', 'cards', '--order', 'oldest-first'];
    for (let attempt = 0; ; attempt++) {
      const { exitCode, stderr } = await node.import(text, ...options, ...answers);
      if (attempt === 0) expect(exitCode).toBe(start === 1 ? 0 : 1);
      if (exitCode === 0) break;
      expect({ attempt, stderr, posted: await posted() }).toMatchObject({
        attempt: Math.min(attempt, 1),
        stderr: expect.stringMatching(
          attempt === 0 ? /--closing-balance 'card:\w+=<AMOUNT>'/ : /would hold|is right only if/,
        ),
        posted: before,
      });
      if (attempt === 0) answers.push(...cards.map((card, i) => `--closing-balance=${card}=${closing[i]}`));
      else answers.push(...rows.map(({ isMoved }, i) => `--overlap=${isMoved ? 'skip' : 'take'}=${i + 2}`));
    }
    expect(await posted()).toEqual(closing);
  }
  // A reserved payment is booked days later, with a tip.
  const [reserved, before] = [last[0]!, await posted()];
  const text = `Date,Account,Description,Amount\n${dateOf(70)},${cards[0]},Booked,${decimal(reserved.cents - 77)}`;
  const closing = decimal(Number(before[0]!.replace('.', '')) - 77);
  for (const answers of [[], ['--overlap=take'], [`--closing-balance=${closing}`]])
    expect([
      (await node.import(text, ...options, '--derive-ids', 'cards', ...answers)).exitCode,
      await posted(),
    ]).toEqual([1, before]);
}

test(
  'each card ends at the balance of the bank, which every export after the first needs',
  async () => {
    for (let seed = SEED; seed < SEED + ROUNDS; seed++)
      await round(seed).catch((error: Error) => {
        const command = `IMPORT_SEED=${seed} IMPORT_ROUNDS=1 npm test -- test/cli/ledger/import/random-card-exports`;
        throw new Error(`${error.message}\nRepeat it with: ${command}`, { cause: error });
      });
  },
  120_000 + ROUNDS * 10_000,
);
