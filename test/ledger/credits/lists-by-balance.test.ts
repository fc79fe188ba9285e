/** Lists by balance against the model, during random histories with holds, refunds, grants and overdrafts. */
import { DEFAULT_LIMITS } from '../../../src/group/limits';
import { formatMinor } from '../../../src/ledger/commands/amounts';
import { type LedgerReader } from '../../../src/ledger/reader';
import { systemClock } from '../../../src/platform/environment';
import { fullAccess } from '../../../src/security/access';
import { type Backend } from '../../../src/service/backend';
import { listAccounts } from '../../../src/service/ledger/account-pages';
import { BALANCE_ORDERS } from '../../../src/service/ledger/balance-filter';
import { SeededRandom } from '../../support/seeded-random';
import { contextOf } from '../../support/service-calls';
import { backendOf, SingleNodePort } from '../../support/single-node-port';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';
import { availableOf } from '../model/conditions';
import { type ModelAccount } from '../model/facts';
import { hasExpired } from '../model/grants';
import { CreditHistory } from './credit-history';

const SEED = testSeed('LEDGER_SEED');
const LISTS = 30;

type Funds = Record<'posted' | 'available', bigint>;

interface Query {
  readonly pattern: string | undefined;
  readonly field: keyof Funds;
  readonly min: bigint | undefined;
  readonly max: bigint | undefined;
  readonly order: string | undefined;
  readonly grants: boolean;
  readonly size: number;
}

function backendOver(readers: (() => LedgerReader)[]): Backend {
  const [first, ...others] = readers.map((get) => Object.defineProperty(new SingleNodePort(), 'reader', { get }));
  return backendOf(first!, others);
}

class ListedHistory extends CreditHistory {
  private readonly backend: Backend;

  constructor(seed: number, usesFour: boolean) {
    super(seed, usesFour);
    const four = [0, 1, 2, 3].map((partition) => () => this.four.ledger.partition(partition).reader);
    this.backend = backendOver(usesFour ? four : [() => this.one.state.reader]);
    jest.spyOn(systemClock, 'wallMicros').mockImplementation(() => this.time + 1_000);
  }

  /** Pages through a list. If `moves`, the history goes on between the pages. */
  async checkList(query: Query, moves: boolean): Promise<void> {
    const { pattern, field, order, grants, size } = query;
    const [min, max] = [query.min, query.max].map((bound) => (bound === undefined ? bound : formatMinor(bound, 2)));
    const byBalance = { [`min_${field}`]: min, [`max_${field}`]: max, order, grants };
    const first = this.matches(query);
    let throughout = [...first.keys()];
    const names: string[] = [];
    for (let token: string | undefined; token !== '';) {
      const page = { ledger: 'USD', prefix: '', pattern, byBalance, size, token: token ?? '' };
      const context = contextOf(60_000, fullAccess());
      const { value } = await listAccounts(this.backend, DEFAULT_LIMITS, page, { level: 'STALE' }, context);
      const now = this.matches(query);
      throughout = throughout.filter((name) => now.has(name));
      for (const { account, funds } of value.accounts) {
        expect([account.name, funds]).toEqual([account.name, now.get(account.name)]);
        names.push(account.name);
      }
      token = value.nextToken;
      if (moves) await this.continue(2);
    }
    expect(names).toEqual([...new Set(names)]);
    expect(names).toEqual(expect.arrayContaining(throughout));
    if (moves || order === undefined) return;
    const keys = names.map((name) => first.get(name)![order.replace('-', '')] * (order.startsWith('-') ? -1n : 1n));
    expect(keys).toEqual(keys.toSorted((a, b) => Number(a - b)));
  }

  private matches({ pattern, field, min, max, grants }: Query): Map<string, Funds> {
    const { accounts } = this.model.facts;
    const names = new RegExp(`^${pattern?.replaceAll('*', '[^:]+') ?? '.*'}$`);
    const counts = (grant: ModelAccount): boolean =>
      !hasExpired(grant.grant!, this.time + 1_000) && !grant.closed && !['debits', 'all'].includes(grant.frozen);
    const listed = accounts
      .filter(({ name, ledger, grant }) => ledger.code === 'USD' && names.test(name) && !(grants && grant))
      .map((account): [string, Funds] => {
        const owned = accounts.filter((other) => grants && other.grant?.owner === account.name && counts(other));
        const funds = { posted: 0n, available: 0n };
        for (const one of [account, ...owned]) {
          funds.posted += one.credits - one.debits;
          funds.available += availableOf({ ...one, min: 0n })!;
        }
        if (owned.length > 0 && funds.posted !== account.credits - account.debits) this.seen.add('funds of a grant');
        if (funds.available !== funds.posted) this.seen.add('funds on hold');
        if (funds.posted < 0n) this.seen.add(account.min === undefined ? 'debt without a minimum' : 'overdraft');
        return [account.name, funds];
      });
    return new Map(listed.filter(([, { [field]: amount }]) => amount >= (min ?? amount) && amount <= (max ?? amount)));
  }

  /** Takes a bound from an account, so that it often equals a balance. */
  drawQuery(random: SeededRandom): Query {
    const { credits, debits } = random.pick(this.model.facts.accounts);
    const bound = credits - debits + random.pick([0n, 0n, 1n, -1n]);
    const [min, max] = random.pick([[], [bound], [undefined, bound], [bound, bound + 2_000n], [1n], [undefined, -1n]]);
    return {
      pattern: random.pick([undefined, undefined, '*', '*:*', 'anna:*']),
      field: random.pick(['posted', 'available'] as const),
      min,
      max,
      order: random.pick([undefined, ...BALANCE_ORDERS]),
      grants: random.chance(0.4),
      size: random.pick([2, 3, 100]),
    };
  }
}

afterEach(() => jest.restoreAllMocks());

const seen = new Set<string>();

test.each(Array.from({ length: testSize(4, 100) }, (_, i) => [SEED + i, i % 4 === 0 ? 4 : 1]))(
  'the lists match the model (LEDGER_SEED=%i npm test -- lists-by-balance, %i partitions)',
  async (seed, partitions) => {
    const [history, random] = [new ListedHistory(seed, partitions === 4), new SeededRandom(seed)];
    await history.run(30);
    for (let i = 0; i < LISTS; i++) {
      await history.checkList(history.drawQuery(random), random.chance(0.4));
      await history.continue(2);
    }
    for (const situation of history.seen) seen.add(situation);
  },
);

test('the lists have met holds, grants and both kinds of debtors', () => {
  expect([...seen]).toEqual(
    expect.arrayContaining(['funds of a grant', 'funds on hold', 'debt without a minimum', 'overdraft']),
  );
});
