/** "Every node ends at the same entry" in docs/recovery.md, for three nodes of an operator that has faults. */
import { partitionOfKey, type TransferInput } from '../../src/client';
import { eventually } from '../support/until';
import { commandsOf, type Operator, THREE, WAIT_MS } from './operator';

export const FATAL_METADATA = Buffer.from('fails-when-applied');
const ACCOUNTS = ['a', 'b', 'c', 'd'];

interface Failure {
  /** In the form `GROUP:INDEX`. */
  readonly entry: string;
  readonly offset: string;
  readonly installFix: () => void;
}

/**
 * Plants a bug, and sends a transfer with `FATAL_METADATA`. Restarts the nodes as a service manager does until each has
 * ended at that entry, and leaves them stopped.
 */
export async function failAtSameEntry(operator: Operator, fatal: TransferInput): Promise<Failure> {
  const fixes = THREE.map((name) => operator.inject(name, 'apply', String(FATAL_METADATA)));
  const reportOf = (name: string) => /"entry":"(\d+:\d+)".*?"offset":(\d+).*a planted bug/.exec(operator.logOf(name));
  const haveAllFailed = () => {
    if (THREE.every(reportOf)) return true;
    for (const name of THREE) if (!operator.isRunning(name)) operator.launch(['--node-name', name]);
    return false;
  };
  await operator.withClient(async (client) => {
    // Closing the client would wait for the transfer's timeout.
    const stopping = new AbortController();
    const outcome = Promise.allSettled([client.transfer(fatal, { signal: stopping.signal, timeoutMs: 30_000 })]);
    await eventually('every node to name the entry', haveAllFailed, WAIT_MS);
    stopping.abort();
    expect(await outcome).toMatchObject([{ status: 'rejected' }]);
  });
  await operator.killAll();
  const [, entry, offset] = reportOf('node-1')!;
  expect(THREE.map((name) => reportOf(name)![1])).toEqual([entry, entry, entry]);
  return { entry: entry!, offset: offset!, installFix: () => fixes.forEach((fix) => fix()) };
}

/** Brings the cluster back without the entry, and with all acknowledged writes. The recovered node keeps the bug. */
export async function recoverBeforeFailingEntry(operator: Operator, partitions: number): Promise<void> {
  const payments = ACCOUNTS.map((name) => ({
    id: `to-${name}`,
    debitAccount: 'till',
    creditAccount: name,
    amount: '5',
  }));
  await operator.withClient(async (client) => {
    await client.openAccounts(['till', ...ACCOUNTS].map((name) => ({ name, ledger: 'EUR' })));
    for (const name of THREE) await client.takeSnapshot(name);
    await client.transfers(payments);
  });
  const debitAccount = ACCOUNTS.find((name) => partitionOfKey(name, partitions) > 0) ?? 'a';
  const fatal = { debitAccount, creditAccount: 'till', amount: '1', metadata: FATAL_METADATA };
  const { entry, offset } = await failAtSameEntry(operator, fatal);

  const valuesWith = (before: string): Record<string, string> => ({
    2: entry.split(':')[0]!,
    90412: offset,
    '2:5817': before,
  });
  const [dump, recover, start] = commandsOf('recovery.md', 'Every node ends at the same entry');
  const typed = (words: string[] | undefined, before = entry) => words!.map((word) => valuesWith(before)[word] ?? word);
  await operator.run(typed(dump));
  for (const [before, reason] of Object.entries({ [`${entry}000`]: 'ends with entry', '0:2': 'was applied' })) {
    const refusal = await operator.attempt([...typed(recover, before), '--yes']);
    expect(refusal).toMatchObject({ status: 2, stderr: expect.stringContaining(reason) });
  }
  // An offline command has the bug only in a process of its own.
  operator.ownProcesses = 'all';
  expect(await operator.run(typed(recover))).toContain('are left out');
  operator.ownProcesses = [];
  await operator.run(typed(start));
  await operator.addWithEmptyDisks('node-2', 'node-3');

  await operator.withClient(async (client) => {
    expect(await client.transfers(payments)).toMatchObject(payments.map(() => ({ result: 'ok', replayed: true })));
    expect(await client.transfer({ ...payments[0]!, id: 'later' })).toMatchObject({ result: 'ok' });
    expect(await client.balance('till')).toMatchObject({ posted: '-25.00' });
  });
}
