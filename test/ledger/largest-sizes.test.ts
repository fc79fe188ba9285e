/** Checks the numbers on which docs/internals/assertions.md relies. */
import { runFile } from '../../src/row-store/run-format';
import { EXTRAS_LENGTH_MASK } from '../../src/ledger/tables/transfer-row';
import { INITIAL_BOUNDARY } from '../../src/log/continuity';
import { encodeFrameHeader, FrameType, MAX_FRAME_BYTES } from '../../src/raft/backup/backup-format';
import { EMPTY_CONFIGURATION } from '../../src/raft/core';
import { decodeHeader, encodeHeader, MAX_HEADER_BYTES } from '../../src/raft/snapshot/snapshot-format';
import { LedgerUnderTest, pending, post, reversal, transfer } from './ledger-under-test';

const headerOf = (attachments: { name: string; bytes: number }[]) =>
  encodeHeader({ clusterId: '', group: 0 }, { ...INITIAL_BOUNDARY, configuration: EMPTY_CONFIGURATION, attachments });

test('the headers of a snapshot and a backup can list the runs of the largest partition', () => {
  const name = runFile({ first: 2 ** 44, count: 2 ** 20, chain: 'f'.repeat(64), extras: 2 ** 26 });
  const attachments = new Array(450_000).fill({ name, bytes: 2 ** 28 });
  expect(decodeHeader(headerOf(attachments)).meta.attachments?.length).toBe(attachments.length);
  expect(attachments.length * (JSON.stringify(attachments[0]).length + 1)).toBeLessThan(MAX_FRAME_BYTES);
}, 60_000);

test('a header that would be refused is not written', () => {
  expect(() => headerOf([{ name: 'a'.repeat(MAX_HEADER_BYTES), bytes: 1 }])).toThrow('at most');
  expect(() => encodeFrameHeader(FrameType.HEADER, Buffer.alloc(MAX_FRAME_BYTES + 1))).toThrow('at most');
}, 60_000);

test('transfers whose fields all have their largest size fit into a row', () => {
  const ledger = LedgerUnderTest.withAccounts('shop');
  const labels = Object.fromEntries(Array.from({ length: 32 }, (_, i) => [`k${i + 100}`, 'v'.repeat(60)]));
  const large = { metadata: Buffer.alloc(1_024), returnBalances: true, effectiveTime: 1e15 };
  const [held, posted, reversed, refused] = [...'wxyz'].map((letter) => letter.repeat(64));
  const amount = '9'.repeat(35);
  const unknown = { from: 'f'.repeat(128), to: 't'.repeat(128), ledger: 'USD' };
  const results = ledger.results(
    { ...pending({ id: held!, from: 'bank', to: 'shop', amount, timeoutMs: 1_000 }), ...large, labels },
    { ...post({ id: posted!, to: held! }), ...large },
    { ...reversal({ id: reversed!, to: posted! }), ...large },
    { ...transfer({ id: refused!, ...unknown, amount }), ...large, labels },
  );
  expect(results).toEqual(['ok', 'ok', 'ok', 'debit_account_not_found']);
  for (const row of results.keys()) {
    expect(ledger.tables.transfers.extras.bytesOf(row, 1)).toBeGreaterThan(3_200);
    expect(ledger.tables.transfers.extras.bytesOf(row, 1)).toBeLessThan(EXTRAS_LENGTH_MASK);
  }
});
