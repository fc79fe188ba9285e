/** Repartitions short logs with grants and `up_to`, without running a node. */
import { decodeCommands } from '../../src/ledger/codecs/command-codec';
import { type Command } from '../../src/ledger/commands/commands';
import { type OutcomeRow } from '../../src/ledger/records/outcome-row';
import { type GrantTerms } from '../../src/ledger/grants/grant-terms';
import {
  decodeRulesVersion,
  decodeSwitchFacts,
  encodeRulesVersion,
  RULES_VERSIONS,
} from '../../src/ledger/rules-versions';
import { OldRefusals } from '../../src/ledger/tables/old-refusals';
import { BatchKind, payloadOf, readHeader } from '../../src/log/batch';
import { iterateChunks } from '../../src/log/chunk';
import { compareAccounts } from '../../src/offline/repartition/balance-report';
import { createLedger, LedgerUnderTest, openAccount, pending, transfer } from '../ledger/ledger-under-test';
import { recordsOf } from '../ledger/money-flows/flow-drawer';
import { listed, openGrant, sendRequest, showSend } from '../ledger/money-flows/send-texts';
import { chunkOf } from '../ledger/recordings/short-log';
import { BatchChain } from '../support/batch-chain';
import { closeLedgers, entriesOf, repartitioned } from './repartitioned-logs';

const START = Date.UTC(2026, 0) * 1000;
const EXPIRY = START + 1_000_000;

afterEach(closeLedgers);

/** A log of one partition. */
class OldLog {
  private readonly chain = new BatchChain();
  readonly entries: Buffer[] = [];

  constructor(rulesVersion = RULES_VERSIONS.length) {
    this.switchRules(START, rulesVersion);
    this.add(START + 1, createLedger('USD', { scale: 0 }), openAccount('bank', { min: 'none' }), openAccount('c7'));
  }

  switchRules(time: number, version: number): this {
    this.entries.push(this.chain.next({ kind: BatchKind.Version, payload: encodeRulesVersion(version), time }));
    return this;
  }

  add(time: number, ...commands: Command[]): this {
    this.entries.push(this.chain.next({ payload: chunkOf(...commands), count: commands.length, time }));
    return this;
  }
}

function ledgerWith(...commands: Command[]): LedgerUnderTest {
  const ledger = new LedgerUnderTest();
  ledger.do(createLedger('USD'), openAccount('c7'), openAccount('c7:a'), ...commands);
  return ledger;
}

test.each<Partial<GrantTerms> | undefined>([{ owner: 'c7' }, { expiresAt: EXPIRY }, { priority: 1 }, undefined])(
  'the comparison of the accounts notices a grant whose terms became %j',
  (terms) => {
    const readerWith = (opening: Command) => ledgerWith(opening).state.reader;
    const before = readerWith(openGrant('c7:a:may'));
    expect(compareAccounts(before, readerWith(openGrant('c7:a:may')))).toMatchObject([{ accounts: 3 }]);
    const after = readerWith(terms ? openGrant('c7:a:may', terms) : openAccount('c7:a:may'));
    expect(() => compareAccounts(before, after)).toThrow('the account "c7:a:may" would be');
  },
);

test.each([
  ['c7', /the grant "c7:{\d}" and its owner "c7" would be in different partitions.*placement key in both names/],
  ['{c7}', /the grant "{c7}:{\d}" and its owner "{c7}" would be in different partitions.*Add --placement-keys/],
])('the grants of %s are not separated from it', async (owner, message) => {
  const grants = [1, 2, 3, 4].map((month) => openGrant(`${owner}:{${month}}`));
  const { entries } = new OldLog().add(START + 2, openAccount(owner), ...grants);
  expect((await repartitioned([entries], 1)).ledger.reader.grantsOf(owner)).toHaveLength(4);
  await expect(repartitioned([entries], 4)).rejects.toMatchObject({
    message: expect.stringMatching(message),
    exitCode: 1,
  });
});

describe('a send in the last microsecond before an expiry', () => {
  const accounts = [openGrant('c7:may', { expiresAt: EXPIRY }), openAccount('debt'), openAccount('used')];
  const funds = [
    ...['c7', 'c7:may'].map((to) => transfer({ id: to, from: 'bank', to, amount: '10' })),
    pending({ id: 'hold', from: 'bank', to: 'debt', amount: '4', timeoutMs: 1 }),
  ];
  const { reader } = ledgerWith(accounts[0]!).state;

  test.each([
    ['12: used, c7 grants → debt', 'c7:may>debt 10, c7>debt 2', false],
    ['12: bank → debt up to 10, used', 'bank>debt 6, bank>used 6', false],
    ['12: bank → debt 5, used', 'bank>debt 5, bank>used 7', true],
  ])('%s keeps its legs, although it gets a later time', async (text, legs, staysSend) => {
    const request = listed(sendRequest('send', text), reader);
    const log = new OldLog().add(START + 2, ...accounts).add(EXPIRY - 1_000, ...funds);
    // A refused send is tried out first. That ends the new entry, and the next one needs a later time.
    const refused = recordsOf(sendRequest('refused', '1: other → bank'));
    log.add(EXPIRY - 1, openAccount('other'), ...refused, ...recordsOf(request));
    const { ledger } = await repartitioned([log.entries], 1);
    expect(showSend(request, ledger.tryOut(recordsOf(request), ledger.time) as OutcomeRow[])).toBe(`${legs} again`);
    const commands = (await entriesOf(ledger.at(0)))
      .filter((entry) => readHeader(entry).kind === BatchKind.Records)
      .flatMap((entry) => iterateChunks(payloadOf(entry)))
      .flatMap(({ body }) => decodeCommands(body));
    expect(commands.filter((one) => one.kind === 'split' && one.request?.order.action === 'send')).toHaveLength(
      staysSend ? 2 : 1,
    );
  });
});

describe('the rules of a new partition', () => {
  /** Returns the last version entry. */
  async function finished(old: OldLog, oldVersion: number, refusals = new OldRefusals()) {
    const partition = (await repartitioned([old.entries], 1)).ledger.at(0);
    partition.finish(oldVersion, true, refusals);
    const log = await entriesOf(partition);
    const payload = payloadOf(log.findLast((entry) => readHeader(entry).kind === BatchKind.Version)!);
    return { version: decodeRulesVersion(payload), ...decodeSwitchFacts(payload) };
  }

  test.each([
    [5, 5, { version: 7, isPartitioned: true, unheldPostsFrom: 0 }],
    [7, 7, { version: 7 }],
    [7, 8, { version: 8, isPartitioned: true }],
  ])('follow records of version %i and a cluster at version %i', async (logVersion, oldVersion, expected) => {
    expect(await finished(new OldLog(logVersion), oldVersion)).toMatchObject(expected);
  });

  test('record the offset at which version 6 began', async () => {
    const old = new OldLog(5).switchRules(START + 2, 6).add(START + 3, openAccount('c8'));
    expect(await finished(old, 6)).toMatchObject({ version: 7, unheldPostsFrom: 3 });
  });

  test('do not advance with the entry that has the old refusals', async () => {
    const refusals = new OldRefusals();
    refusals.addFacts({ refusesUnheldPosts: true });
    expect(await finished(new OldLog(5), 5, refusals)).toMatchObject({ version: 7, refusesUnheldPosts: true });
    expect(await finished(new OldLog(8), 7, refusals)).toMatchObject({ version: 8, refusesUnheldPosts: true });
  });
});
