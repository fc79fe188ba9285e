import { SwitchFactsFinder } from '../../src/group/switch-facts';
import { type Command, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { resultName } from '../../src/ledger/commands/result-codes';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../src/ledger/records/outcome-row';
import { decodeSwitchFacts, encodeRulesVersion } from '../../src/ledger/rules-versions';
import { LedgerState } from '../../src/ledger/state';
import { MAX_OLD_REFUSALS, OldRefusals } from '../../src/ledger/tables/old-refusals';
import { type SwitchFacts } from '../../src/ledger/tables/tables';
import { BatchKind, MAX_PAYLOAD_BYTES } from '../../src/log/batch';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { createLedger, linked, openAccount, pending, post, transfer, voids } from '../ledger/ledger-under-test';
import { BatchChain } from '../support/batch-chain';
import { MemoryLog } from '../support/memory-log';

const [NOT_FOUND, VOIDED] = ['pending_transfer_not_found', 'pending_transfer_already_voided'];

/** A partition whose rules version 5 has refused the clearings of the holds `unknown` and `voided`. */
class Partition {
  state = new LedgerState();
  readonly warn = jest.fn();
  private readonly log = new MemoryLog();
  private readonly chain = new BatchChain();
  private readonly outcomes: Buffer[] = [];

  /** A partition that begins with another version has refused nothing. */
  constructor(firstVersion = 5, isRepartitioned = false) {
    if (!isRepartitioned) this.log.append(this.chain.next({ kind: BatchKind.NoOp, payload: Buffer.alloc(0) }));
    this.switchTo(firstVersion);
    this.write(createLedger('USD'));
    for (const name of ['card', 'scheme']) this.write(openAccount(name, { min: '-1000' }));
    this.holdAndVoid('voided');
    if (firstVersion === 5) expect(this.clear('unknown', 'voided')).toEqual([NOT_FOUND, VOIDED]);
  }

  forceTransfer(): void {
    expect(this.write({ ...transfer({ id: 'instead', from: 'card', to: 'scheme', amount: '1' }), force: true })).toBe(
      'ok',
    );
  }

  holdAndVoid(id: string): void {
    this.write(pending({ id, from: 'card', to: 'scheme', amount: '1' }));
    expect(this.write(voids({ id: `void ${id}`, to: id }))).toBe('ok');
  }

  clear(...holds: string[]): string[] {
    const parties = { debit: { name: 'card' }, credit: { name: 'scheme' }, force: true };
    return holds.map((to) => this.write({ ...post({ id: `clear ${to}`, to, amount: '1' }), ...parties }));
  }

  switchTo(version: number, facts?: SwitchFacts): void {
    const payload = encodeRulesVersion(version, facts);
    this.log.append(this.chain.next({ kind: BatchKind.Version, payload }));
    this.state.switchRules(version, decodeSwitchFacts(payload));
    this.state = LedgerState.restore(this.state.snapshot());
  }

  async trim(): Promise<void> {
    await this.log.sync();
    await this.log.truncatePrefix(this.log.lastIndex);
  }

  /** Writes one version entry as a new leader would. Each read returns one batch, so that a short log counts as long. */
  async upgrade(version = 7): Promise<void> {
    const { log, state } = this;
    await log.sync();
    const finder = new SwitchFactsFinder({
      log: { firstIndex: log.firstIndex, firstOffset: log.firstOffset, read: (from) => log.read(from, 1) },
      readOutcomes: async (offset, count) => Buffer.concat(this.outcomes.slice(offset, offset + count)),
      repairOutcomes: async () => false,
      state,
      appliedIndex: () => log.lastIndex,
      isPartitioned: () => false,
      hasLedger: () => true,
      events: { debug: jest.fn(), info: jest.fn(), warn: this.warn, error: this.warn },
    });
    this.switchTo(version, await finder.find());
  }

  /** Returns the result of the last command. */
  write(...commands: Command[]): string {
    const [payload, baseOffset] = [encodeValues(RecordType.Ledger, commands.map(encodeCommand)), this.state.nextOffset];
    this.log.append(this.chain.next({ kind: BatchKind.Records, count: commands.length, payload }));
    const rows = Buffer.from(this.state.apply({ kind: 'records', time: baseOffset + 1, baseOffset }, payload));
    this.outcomes.push(...commands.map((_, i) => rows.subarray(i * OUTCOME_ROW_BYTES, (i + 1) * OUTCOME_ROW_BYTES)));
    return resultName(decodeOutcomeRow(this.outcomes.at(-1)!).result);
  }
}

let partition: Partition;
const lengthenLog = () => Array.from({ length: 10 }, (_, i) => partition.holdAndVoid(`other ${i}`));

beforeEach(() => {
  partition = new Partition();
});

test('after version 5, posts without a hold stay refused until the search has ended', async () => {
  await partition.upgrade();
  expect(partition.clear('unknown', 'voided', 'new')).toEqual([NOT_FOUND, VOIDED, NOT_FOUND]);
  await partition.upgrade();
  partition.switchTo(7, { awaitsOldRefusals: true });
  expect(partition.clear('unknown', 'voided', 'newer')).toEqual([NOT_FOUND, VOIDED, 'ok']);
  expect(partition.warn).not.toHaveBeenCalled();
});

test.each([false, true])('after version 6, only the refusals of version 5 stay; long log: %s', async (isLong) => {
  if (isLong) lengthenLog();
  partition.switchTo(6);
  partition.holdAndVoid('later');
  await partition.upgrade();
  expect([partition.state.oldPosts.awaitsOldRefusals, ...partition.clear('new')]).toEqual([isLong, 'ok']);
  if (isLong) await partition.upgrade();
  expect(partition.clear('unknown', 'voided', 'later', 'newer')).toEqual([NOT_FOUND, VOIDED, 'ok', 'ok']);
});

describe('a log that may lack refusals', () => {
  async function resultsAfterUpgrade(): Promise<string[]> {
    do await partition.upgrade();
    while (partition.state.oldPosts.awaitsOldRefusals);
    return partition.clear('unknown', 'voided', 'new');
  }

  test.each([5, 6])('keeps all posts without a hold refused if it was trimmed under version %i', async (version) => {
    partition.forceTransfer();
    partition.switchTo(version);
    lengthenLog();
    await partition.trim();
    expect(await resultsAfterUpgrade()).toEqual([NOT_FOUND, VOIDED, NOT_FOUND]);
    expect(partition.warn).toHaveBeenCalledTimes(1);
  });

  test('keeps them refused if it still has the end of version 5', async () => {
    await partition.trim();
    partition.switchTo(6);
    expect(await resultsAfterUpgrade()).toEqual([NOT_FOUND, VOIDED, NOT_FOUND]);
  });

  test.each([
    [5, [NOT_FOUND, VOIDED, NOT_FOUND]],
    [6, ['ok', 'ok', 'ok']],
  ])('gives a repartitioned ledger with records of version %i the results %j', async (version, results) => {
    partition = new Partition(version, true);
    partition.switchTo(6);
    expect(await resultsAfterUpgrade()).toEqual(results);
  });

  test.each<[string, number, () => unknown]>([
    ['skipped version 5', 4, () => undefined],
    ['has no forced transfer', 6, lengthenLog],
    [
      'paid a post without a hold before its forced transfer',
      6,
      () => [partition.clear('a'), partition.forceTransfer()],
    ],
  ])('lets new posts pay if the cluster %s', async (_, firstVersion, write) => {
    partition = new Partition(firstVersion);
    write();
    await partition.trim();
    if (firstVersion < 6) partition.switchTo(6);
    expect((await resultsAfterUpgrade()).at(-1)).toBe('ok');
    expect(partition.warn).not.toHaveBeenCalled();
  });

  test('changes nothing once version 7 has its facts', async () => {
    partition.forceTransfer();
    await resultsAfterUpgrade();
    await partition.trim();
    await partition.upgrade(8);
    expect(partition.clear('unknown', 'voided', 'newer')).toEqual([NOT_FOUND, VOIDED, 'ok']);
  });
});

test('the longest list fits into an entry, and a longer one refuses every post without a hold', () => {
  const refusals = new OldRefusals();
  refusals.addFacts({ oldRefusals: Array.from({ length: MAX_OLD_REFUSALS }, (_, i) => `${i}`.padStart(32, '0')) });
  expect(refusals.facts.oldRefusals).toHaveLength(MAX_OLD_REFUSALS);
  expect(encodeRulesVersion(7, refusals.facts).length).toBeLessThan(MAX_PAYLOAD_BYTES);
  refusals.addFacts({ oldRefusals: ['f'.repeat(32)] });
  partition.switchTo(7, refusals.facts);
  expect(partition.clear('new')).toEqual([NOT_FOUND]);
});

test('the entries of older versions keep their four bytes', () => {
  expect(encodeRulesVersion(6, { isPartitioned: true })).toEqual(Buffer.of(6, 0, 0, 0));
});

test.each([
  [VOIDED, voids],
  ['pending_transfer_already_posted', post],
])('a transaction that ended its own hold keeps %s', async (result, end) => {
  const deliver = (id: string) =>
    partition.write(
      ...linked(id, pending({ id, from: 'card', to: 'scheme', amount: '50' }), end({ id: `end ${id}`, to: id }), {
        ...post({ id: `post ${id}`, to: id, amount: '10' }),
        force: true,
      }),
    );
  expect(deliver('old')).toBe(result);
  await partition.upgrade();
  await partition.upgrade();
  expect([deliver('old'), deliver('new')]).toEqual([result, 'ok']);
});
