/**
 * The clients of earlier releases read a round's history as its tenant. Each program in readers/ takes an address, an access
 * key and accounts, and prints one line for each event, account, transfer, hold and row of a statement.
 */
import { join } from 'node:path';
import type { LedgerClient } from '../../../src/client';
import { CLIENTS_SCRIPT, ROOT } from '../../languages/toolchains';
import { buildRelease } from '../../support/released-build';
import { runProgram } from '../../support/run-program';
import type { History } from './answers-round';
import { LEDGER, PAYERS } from './order-book';

/** The commits of 0.4.0 and 0.5.0. */
export const RELEASES = ['46b5804', 'a57be4b'];

/** Adds refusals whose values are absent, or concealed from the tenant. */
async function addRefusals(client: LedgerClient): Promise<void> {
  await client.openAccounts(['t:empty', 'bonus'].map((name) => ({ name, ledger: LEDGER, minBalance: '0' })));
  await client.createLedgers([{ code: 'CHF', scale: 2 }]);
  const from = [{ account: 't:empty' }, { account: 'bonus' }];
  const shares = ['t:a', 'fees'].map((account) => ({ account, share: '50%' }));
  const payment = { debitAccount: 't:empty', creditAccount: 'fees', amount: '1', returnBalances: true };
  await Promise.all([
    client.send({ id: 'declined', amount: '50', from, to: [{ account: 'fees' }] }),
    client.send({ amount: '50', from: from.toReversed(), to: shares }),
    client.send({ amount: 'all', from, to: shares }),
    client.transaction({ transfers: [{ ...payment, debitAccount: 'bonus' }, payment] }),
    client.hold(payment),
    client.transfer({ ...payment, ledger: 'CHF' }),
    client.post('no-hold', { debitAccount: 't:empty', creditAccount: 'fees' }),
  ]);
}

export async function expectReleasesToRead(
  { cluster, operator, tenantKey }: History,
  databaseUrl: string,
): Promise<void> {
  await addRefusals(operator);
  const node = cluster.nodes[0]!;
  await node.stop();
  const { flags } = node.process;
  node.process.flags = flags.with(flags.indexOf('--database-url') + 1, databaseUrl);
  await node.start();
  await node.process.until('the projection', 180_000, () =>
    operator.listTransfers().then(
      () => true,
      () => false,
    ),
  );
  const read = async (cwd: string, file: string, program: string, ...args: string[]): Promise<string[]> => {
    const all = [...args, join(__dirname, 'readers', file), node.address, tenantKey, 't:empty', ...PAYERS];
    return (await runProgram(program, all, { cwd })).trim().split('\n').sort();
  };
  const today = await read(ROOT, 'reader.cjs', process.execPath);
  expect(today).toEqual(
    expect.arrayContaining(['transfer declined', 'change -10.00', expect.stringMatching(/^event /)]),
  );
  for (const commit of RELEASES) {
    const folder = join(cluster.folder, commit);
    buildRelease(commit, folder, ['clients']);
    const [typescript, python, go] = await Promise.all([
      read(folder, 'reader.cjs', process.execPath),
      read(folder, 'reader.py', CLIENTS_SCRIPT, 'python'),
      read(join(folder, 'clients/go'), 'reader.go', 'go', 'run'),
    ]);
    expect({ typescript, python, go }).toEqual({ typescript: today, python: today, go: today });
  }
}
