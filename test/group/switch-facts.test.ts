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
import { createLedger, linked, openAccount, pending, post, voids } from '../ledger/ledger-under-test';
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

  constructor() {
    this.switchTo(5);
    this.write(createLedger('USD'));
    for (const name of ['card', 'scheme']) this.write(openAccount(name, { min: '-1000' }));
    this.holdAndVoid('voided');
    expect(this.clear('unknown', 'voided')).toEqual([NOT_FOUND, VOIDED]);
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

  /** Writes one entry of version 7 as a new leader would. Each read returns one batch, so that a short log counts as long. */
  async upgrade(keepsOldRefusals = false): Promise<void> {
    const { log, state } = this;
    await log.sync();
    const finder = new SwitchFactsFinder({
      log: { firstIndex: log.firstIndex, firstOffset: log.firstOffset, read: (from) => log.read(from, 1) },
      readOutcomes: async (offset, count) => Buffer.concat(this.outcomes.slice(offset, offset + count)),
      repairOutcomes: async () => false,
      activeVersion: () => state.rulesVersion,
      unheldPostsFrom: () => state.oldPosts.unheldPostsFrom,
      appliedIndex: () => log.lastIndex,
      isPartitioned: () => false,
      hasLedger: () => true,
      keepsOldRefusals,
      events: { debug: jest.fn(), info: jest.fn(), warn: this.warn, error: this.warn },
    });
    this.switchTo(7, await finder.find());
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

test.each([
  [false, ['ok', 'ok', 'ok'], 1],
  [true, [NOT_FOUND, VOIDED, VOIDED], 0],
])('without the old log, and with --keep-old-refusals %s, the results are %j', async (keeps, results, warnings) => {
  partition.switchTo(6);
  await partition.trim();
  lengthenLog();
  await partition.upgrade(keeps);
  await partition.upgrade(keeps);
  expect(partition.clear('unknown', 'voided', 'other 1')).toEqual(results);
  expect(partition.warn).toHaveBeenCalledTimes(warnings);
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
