import { encodePackedRows } from '../support/record-bytes';
import { openAccount, packed } from '../ledger/ledger-under-test';
import { oldLog, upgraded } from '../old-data/old-data';
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { FundedPartitions, pay } from './funded-partitions';
import { letRequestsAdvance } from './in-memory-partitions';
import { submitCommands, submitRows } from '../support/ledger-writes';

let partitions: FundedPartitions;

/** Partition 1, which has the accounts d, h and l, has not switched yet. */
beforeEach(() => {
  partitions = new FundedPartitions(...upgraded(oldLog('funded'), undefined, 3));
  for (const partition of [0, 2, 3]) partitions.groups[partition]!.switchRules(NEWEST_RULES_VERSION);
});

afterEach(() => {
  partitions.groups[1]!.switchRules(NEWEST_RULES_VERSION);
  return partitions.finish();
});

const handleOf = (name: string): number => partitions.ledger.reader.account(name)!.handle;

describe.each<[string, (timeoutMs: number) => Promise<unknown>]>([
  ['a transfer', (timeoutMs) => submitCommands(partitions.ledger, [pay('x', 'a', 'd')], { subject: '', timeoutMs })],
  ['a new account', (timeoutMs) => submitCommands(partitions.ledger, [openAccount('l')], { subject: '', timeoutMs })],
  [
    'a packed row',
    (timeoutMs) => {
      const rows = encodePackedRows([packed(1, handleOf('d'), handleOf('h'), 1n)]);
      return submitRows(partitions.ledger, rows, { subject: '', timeoutMs });
    },
  ],
])('%s for a partition with older rules', (_, write) => {
  test('is refused with the cause, and writes nothing there', async () => {
    const message = expect.stringContaining('partition 1 of the ledger is switching');
    await expect(write(100)).rejects.toMatchObject({ reason: 'NOT_READY', message });
    expect(partitions.groups[1]!.submitted).toEqual([]);
  });

  test('is made after the switch', async () => {
    const writing = write(60_000);
    await letRequestsAdvance();
    const { nextOffset } = partitions.groups[1]!.reader;
    partitions.groups[1]!.switchRules(NEWEST_RULES_VERSION);
    await writing;
    expect(partitions.groups[1]!.reader.nextOffset).toBeGreaterThan(nextOffset);
  });
});
