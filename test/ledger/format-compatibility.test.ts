import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { LedgerState } from '../../src/ledger/state';
import { recordDigest } from '../../src/ledger/metadata/idempotency-key-table';
import { Tables } from '../../src/ledger/tables/tables';
import { encodeProducedRecord, NO_KEY } from '../../src/log/produced-record';
import { recordRounds } from './kept-formats/record-rounds';

/**
 * A fixture written by an earlier version. Once its rules version is released, a fixture is never regenerated, because
 * every later version must read it.
 */
interface FormatFixture {
  /** The rules version under which the fixture was written. Defaults to 3. */
  readonly rules?: number;
  readonly batches: readonly {
    readonly time: number;
    readonly baseOffset: number;
    readonly kind: 'records' | 'system';
    readonly payload: string;
    readonly outcomes: string;
  }[];
  readonly snapshot: string;
  readonly hash: string;
}

const bytes = (base64: string): Buffer => Buffer.from(base64, 'base64');

const SUBJECTS = { text: 'zoë ☃', hold: 'zoë ☃', nobody: '' };

/** Assertions on the expected state of each fixture file. */
const STATES: Readonly<Record<string, (state: LedgerState) => void>> = {
  'rules-3': ({ reader }) => {
    expect(reader.accessKeys()).toMatchObject([{ name: 'shop', hash: Buffer.alloc(32, 1), createdBy: 'root' }]);
    expect(reader.accessPolicy()).toBe('p, root, *, admin\n');
    for (const [text, subject] of Object.entries(SUBJECTS)) {
      expect(reader.transferById({ kind: 'text', text })).toMatchObject({ subject, result: 0 });
    }
    const packed = Buffer.from('a0eebc999c0b4ef8bb6d000000000001', 'hex');
    expect(reader.transferById({ kind: 'uuid', bytes: packed })?.subject).toBe('shop');
  },
  'stream-retention': ({ reader }) => {
    const limits = reader.catalog.streams().map((stream) => [stream.name, stream.retentionBytes, stream.retentionMs]);
    expect(limits).toEqual([
      ['clicks', 2 ** 30, undefined],
      ['audit', undefined, 86_400_000],
      ['plain', undefined, undefined],
    ]);
  },
  'rounds-coordinator': ({ reader }) => {
    const find = (text: string) => reader.transferById({ kind: 'text', text });
    expect(find('plain')).toMatchObject({ creditAccount: 'c', labels: { order: 'zoë' } });
    expect([find('poor')?.result, find('short')?.hold?.status]).toEqual([ResultCode.INSUFFICIENT_FUNDS, 'expired']);
    expect(reader.balance(reader.account('a')!.handle)).toMatchObject({ posted: 9_000n, debitsPending: 800n });
    expect(reader.crossTransfers()).toMatchObject([{ amount: 100n, decision: undefined }]);
    expect(reader.rounds.lastChanges(2)?.ids).toContain('late');
  },
  'rounds-participant': ({ reader }) => {
    expect(['c', 'g'].map((name) => reader.rounds.isLocked(name))).toEqual([true, false]);
    expect(reader.balance(reader.account('c')!.handle)).toMatchObject({ posted: 30_600n, creditsPending: 700n });
  },
  'money-flows': ({ reader }) => {
    const id = (text: string) => ({ kind: 'text', text }) as const;
    expect(reader.account('a')?.labels).toEqual({ tier: 'gold' });
    expect(reader.transactionById(id('order'))).toMatchObject({
      labels: { order: 'zoë' },
      members: [{ transfer: { moved: 34n } }, { transfer: { moved: 66n } }],
    });
    expect(reader.transactionById(id('refund'))).toMatchObject({
      members: [{ transfer: { moved: 4n, labels: { order: 'zoë' } } }, { transfer: { moved: 6n } }],
    });
    expect(reader.transferById(id('hold'))).toMatchObject({
      labels: { seen: 'yes' },
      hold: { amount: 400n, changedBy: ['part', 'more'] },
    });
    expect(reader.transferById(id('stale'))?.result).toBe(ResultCode.CONDITION_FAILED);
  },
  'refused-sends': ({ reader }) => {
    for (const text of ['listed', 'unlisted']) {
      expect(reader.transactionById({ kind: 'text', text })?.result).toBe(ResultCode.INSUFFICIENT_FUNDS);
    }
    expect(reader.counts().transfersByResult[ResultCode.INSUFFICIENT_FUNDS]).toBe(1);
  },
  'partition-replicas': ({ reader }) => {
    expect(reader.replication()).toEqual({ replicas: 3, isFromStart: true });
  },
  'claimed-ids': ({ reader }) => {
    expect([reader.replication(), reader.inFlight.hasOnlyClaimedIds('a'.repeat(32))]).toEqual([undefined, false]);
  },
  'claiming-cluster': ({ reader }) => {
    expect(['a', 'b'].map((digit) => reader.inFlight.hasOnlyClaimedIds(digit.repeat(32)))).toEqual([true, false]);
  },
  'deferred-conditions': ({ reader }) => {
    const resultOf = (text: string) => reader.transferById({ kind: 'text', text })?.result;
    const { OK, CONDITION_FAILED, INSUFFICIENT_FUNDS } = ResultCode;
    expect(['unmet', 'met', 'post', 'too much'].map(resultOf)).toEqual([CONDITION_FAILED, OK, OK, undefined]);
    expect(reader.transactionById({ kind: 'text', text: 'short' })?.result).toBe(INSUFFICIENT_FUNDS);
    expect(reader.balance(reader.account('a')!.handle)).toMatchObject({ posted: 600n, debitsPending: 0n });
  },
  catalog: ({ reader: { catalog } }) => {
    expect(catalog.streams()).toEqual([
      {
        name: 'mail',
        createdAt: 1_002_000,
        partitions: [{ group: 65_538, stream: 'mail', partition: 0, members: ['b', 'c'], isBootstrap: false }],
      },
    ]);
    expect(catalog.group(1)).toMatchObject({ stream: '', partition: 1, members: ['a', 'b'], isBootstrap: true });
  },
  producers: ({ reader: { producers } }) => {
    const runs = [
      { sequence: 0, offset: 0, count: 2 },
      { sequence: 2, offset: 4, count: 1 },
    ];
    expect(producers.find(2n ** 64n - 1n)).toEqual({ epoch: 3, next: 3, time: 1_003_000, runs });
    expect(producers.keys.find('naïve 1', 1_003_000)).toBe(2);
  },
  positions: ({ reader: { catalog } }) => {
    const positions = catalog.consumer('billing', 'orders');
    expect([...(positions?.epochs ?? []), ...(positions?.offsets ?? [])]).toEqual([0, 4, 0, 70_000]);
    expect(catalog.consumers('').map(({ consumer }) => consumer)).toEqual(['mail']);
  },
  webhooks: ({ reader: { catalog } }) => {
    const parts = { secret: Buffer.alloc(32, 1), filter: Buffer.of(8, 1), createdBy: 'root', createdAt: 1_002_000 };
    expect(catalog.webhook('shop')).toMatchObject({ ...parts, url: 'https://shop.example/in', state: 0, reason: '' });
    const reason = 'The receiver answered 500.';
    expect(catalog.webhook('mail')).toMatchObject({ ...parts, state: 2, reason, since: 1_003_000 });
    expect(catalog.webhook('gone')).toBeUndefined();
    expect(catalog.consumers('').map(({ consumer, offsets }) => [consumer, ...offsets])).toEqual([
      ['webhook.shop', 1],
      ['webhook.mail', 0],
    ]);
  },
  'rules-4': ({ reader }) => {
    const { catalog, producers } = reader;
    const oldSecrets = [{ secret: Buffer.alloc(32, 1), expiresAt: 61_003_000 }];
    expect(catalog.webhook('shop')).toMatchObject({ secret: Buffer.alloc(32, 2), oldSecrets });
    expect(catalog.consumers('').map(({ consumer }) => consumer)).toEqual(['webhook.shop']);
    const record = { value: Buffer.from('paid'), key: NO_KEY, idempotencyKey: 'order-7' };
    expect(producers.keys.digestOf('order-7')).toBe(recordDigest(encodeProducedRecord(record)));
    const bank = { pattern: 'bank:*', type: 'asset', autoOpen: true, defaultMinBalance: undefined };
    const first = { strict: true, entries: [bank, { pattern: 'zoë:*', type: 'liability', defaultMaxBalance: 900n }] };
    const seal = { root: Buffer.alloc(32, 4), accounts: 2, totals: [0n, -500n, 500n, 0n, 0n, 0n] };
    expect(reader.books('EUR')).toMatchObject({
      chart: { strict: false, entries: [bank] },
      periods: [
        { before: 600_000, salt: Buffer.alloc(32, 3), chart: first, seal },
        { before: 700_000, chart: { strict: false }, seal: undefined },
      ],
    });
    expect(reader.account('zoë:cash')).toMatchObject({ minBalance: 0n, maxBalance: 900n });
  },
  'crossings-payers': ({ reader }) => {
    expect(reader.crossTransfers().map(({ decision }) => decision?.result)).toEqual([0, 2, undefined]);
    expect(reader.transferById({ kind: 'text', text: 'finished' })).toMatchObject({ creditAccount: 'bob', result: 0 });
  },
  'crossings-payees': ({ reader }) => {
    expect(reader.incomingTransfers().map(({ status }) => status)).toEqual(['posted', 'refused', 'held', 'cancelled']);
  },
  'spread-groups-decider': ({ reader }) => {
    const open = reader.crossTransferStarts().map((start) => reader.crossTransfer(start));
    const proposals = open.filter((crossTransfer) => crossTransfer?.kind === 'proposal');
    const failed = ResultCode.LINKED_TRANSFER_FAILED;
    const results = [failed, ResultCode.INSUFFICIENT_FUNDS, 0, 0, undefined, undefined];
    expect(proposals.map((proposal) => proposal?.decision?.result)).toEqual(results);
    expect(reader.crossTransfers().map(({ decision }) => decision?.result)).toEqual([failed, 0, undefined]);
    expect(reader.balance(1)).toMatchObject({ posted: -200n, debitsPending: 100n });
  },
  'spread-groups-payers': ({ reader }) => {
    expect(reader.crossTransfers()).toMatchObject([
      { amount: 200n, group: undefined, multiPayer: { id: 'decided', from: 1 }, decision: { result: 0 } },
      { amount: 300n, group: undefined, multiPayer: { id: 'open', from: 1 }, decision: undefined },
    ]);
    expect(reader.transferById({ kind: 'text', text: 'done1' })).toMatchObject({ result: 0, subject: 'zoë' });
  },
  'ordered-transactions-decider': ({ reader }) => {
    const open = reader.crossTransferStarts().map((start) => reader.crossTransfer(start));
    expect(open.filter((one) => one?.kind === 'proposal').map((one) => one?.proposal?.isOrdered)).toEqual([true, true]);
    expect(reader.transferById({ kind: 'text', text: 'in' })).toMatchObject({ result: 0, group: 'done' });
  },
  'mixed-transactions': ({ reader }) => {
    const find = (text: string) => reader.transferById({ kind: 'text', text });
    expect(['post', 'void', 'back'].map((id) => find(id)?.group)).toEqual(['done', 'done', 'done']);
    expect(reader.balance(reader.account('a')!.handle)).toMatchObject({ posted: -300n, version: 7 });
    expect(find('lost')).toMatchObject({ result: ResultCode.DEBIT_ACCOUNT_NOT_FOUND, ledger: { code: 'USD' } });
    expect([find('poor')?.result, reader.account('m')]).toEqual([ResultCode.INSUFFICIENT_FUNDS, undefined]);
    expect([find('kept')?.hold?.status, reader.nextExpiry()]).toEqual(['pending', undefined]);
  },
  'adjusting-transactions': ({ reader }) => {
    const find = (text: string) => reader.transferById({ kind: 'text', text });
    expect(['local', 'out'].map((id) => find(id)?.hold?.amount)).toEqual([500n, 300n]);
    // An increase of 7.00 is still undecided.
    expect(reader.balance(reader.account('a')!.handle)).toMatchObject({ debitsPending: 1_500n, creditsPending: 600n });
  },
  'provisional-accounts': ({ reader }) => {
    const [confirmed, abandoned, undecided] = ['d', 'h', 'l'].map((name) => reader.account(name));
    expect([confirmed?.isProvisional, abandoned, undecided?.isProvisional]).toEqual([undefined, undefined, true]);
    expect(reader.balance(confirmed!.handle)).toMatchObject({ posted: -100n, debitsPending: 0n });
  },
  'ordered-transactions-payers': ({ reader }) => {
    expect(reader.balance(reader.account('d')!.handle)).toMatchObject({ posted: 500n, debitsPending: 5_500n });
    expect(reader.transferById({ kind: 'text', text: 'cancelled' })).toBeUndefined();
  },
  'crossing-holds-payers': (state) => {
    expect(holdEnds(state)).toEqual([
      [100n, 'pending', undefined],
      [200n, 'posted', 'post'],
      [400n, 'voided', 'void'],
      [800n, 'expired', undefined],
      [1_600n, 'posted', 'late'],
    ]);
    expect(state.reader.crossTransfers()).toMatchObject([{ kind: 'post', decision: { result: 0 }, amount: 1_600n }]);
    expect(state.reader.balance(1)).toMatchObject({ posted: 8_250n, debitsPending: 100n });
  },
  'crossing-holds-payees': (state) => {
    const holds = [1, 2, 3, 4, 5].map((number) => state.reader.hold(number));
    expect(holds.map((hold) => hold?.status)).toEqual(['pending', 'posted', 'voided', 'expired', 'pending']);
    expect(state.reader.balance(1)).toMatchObject({ posted: 150n, creditsPending: 1_700n });
  },
};

/** Returns the status of each hold and the transfer that resolved it. */
const holdEnds = ({ reader }: LedgerState): unknown[] =>
  ['open', 'posted', 'voided', 'short', 'decided'].map((text) => {
    const hold = reader.transferById({ kind: 'text', text })?.hold;
    return [hold?.amount, hold?.status, hold?.resolvedBy];
  });

const readKept = (name: string): FormatFixture =>
  JSON.parse(readFileSync(join(__dirname, 'kept-formats', `${name}.json`), 'utf8')) as FormatFixture;

if (process.env['RECORD_FORMATS']) beforeAll(recordRounds);

describe.each(Object.entries(STATES))('stored %s', (name, expectState) => {
  let kept: FormatFixture;
  beforeAll(() => void (kept = readKept(name)));

  test('batches have the same outcomes as when they were recorded', () => {
    const state = new LedgerState(new Tables(7));
    state.switchRules(kept.rules ?? 3);
    for (const { payload, outcomes, ...batch } of kept.batches) {
      expect(state.apply(batch, bytes(payload)).equals(bytes(outcomes))).toBe(true);
    }
    expect(state.hash()).toBe(kept.hash);
    expectState(state);
    state.assertInvariants();
  });

  test('a snapshot is read', () => {
    const state = LedgerState.restore([bytes(kept.snapshot)]);
    expect(state.hash()).toBe(kept.hash);
    expectState(state);
    state.assertInvariants();
  });
});
