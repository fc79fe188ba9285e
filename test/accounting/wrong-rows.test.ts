/** A period is not sealed from wrong rows, even if the audit has not reported them yet. */
import { Client } from 'pg';
import { LedgerClient } from '../../src/client';
import { ClusterInProcess } from '../support/cluster-process';
import { start } from '../support/postgres';
import { eventually } from '../support/until';

const TIMEOUT_MS = 120_000;

test.each([
  ['rows that do not balance, without a background audit', 'off', 0, 1],
  ['rows that balance, beyond the accounts that the first audit compares', '1h', 5_000, 2],
])(
  '%s',
  async (_name, interval, earlierAccounts, wrongRows) => {
    const postgres = await start();
    const sql = new Client(postgres.url);
    // The first account gains what the second one loses.
    const shift = (amount: number) =>
      sql.query(`UPDATE ledger.balances SET credits_posted = credits_posted + ${amount} * (2 - n),
                   debits_posted = debits_posted + ${amount} * (n - 1)
                   FROM generate_series(1, ${wrongRows}) n WHERE account = ${earlierAccounts} + n`);
    let cluster: ClusterInProcess | undefined;
    let client: LedgerClient<'return'> | undefined;
    try {
      await sql.connect();
      cluster = await ClusterInProcess.start({
        nodes: 1,
        database: postgres.url,
        flags: ['--audit-interval', interval],
      });
      client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
      await client.createLedgers([{ code: 'EUR', scale: 0, autoOpen: true, defaultMinBalance: null }]);
      const unused = Array.from({ length: earlierAccounts }, (_, i) => ({ name: `unused:${i}`, ledger: 'EUR' }));
      await client.openAccounts([...unused, { name: 'a', ledger: 'EUR' }]);
      const payment = { ledger: 'EUR', debitAccount: 'a', creditAccount: 'b', amount: '1' };
      await client.transfer(payment);
      await client.accounting.trialBalance('EUR');
      await cluster.stop(0);
      // A period that ends after the last transfer is sealed from the current balances.
      const before = Date.now() * 1_000;
      await shift(100);
      await cluster.restart(0);
      await expect(
        client.accounting.closePeriod('EUR', before, { accept: ['uncovered_accounts'] }),
      ).rejects.toMatchObject({
        reason: 'AUDIT_FAILED',
        outcomeUnknown: true,
      });
      const isReported = async () =>
        (await client!.health()).problems.some(({ cause }) => cause === 'projection_differs');
      await eventually('health to report the rows', isReported, TIMEOUT_MS / 2);
      const closeOverHttp = async (end: number) => {
        const body = JSON.stringify({ before: new Date(end / 1_000) });
        const url = `http://${cluster!.node(0).addresses.http}/api/v1/ledgers/EUR/close`;
        const response = await fetch(url, { method: 'POST', body });
        return [response.status, await response.text()];
      };
      // Only the close of a period that is still open is a refusal.
      expect(await closeOverHttp(before)).toEqual([500, expect.stringContaining('audit_failed')]);
      expect(await closeOverHttp(before + 1_000)).toEqual([422, expect.stringContaining('audit_failed')]);
      // The node keeps running, so it must not have kept a tree of the wrong rows.
      await shift(-100);
      expect(await client.audit()).toMatchObject({ passed: true });
      await client.accounting.closePeriod('EUR', before, { accept: ['uncovered_accounts'] });
      expect(await client.accounting.balanceProof('a', { before })).toMatchObject({ balance: '-1' });
    } finally {
      await client?.close();
      await cluster?.close();
      await sql.end();
      await postgres.stop();
    }
  },
  TIMEOUT_MS,
);
