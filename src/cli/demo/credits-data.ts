/** Adds a customer with prepaid credits to the data of `ledger-node --dev --demo`. */
import { type LedgerClient } from '../../client';
import { assertSucceeded, retryUntilComplete } from './marketplace-data';

const LEDGER = 'CREDITS';
const CUSTOMER = '{acme}';
const [SOLD, GIVEN, USED] = ['credits:sold', 'credits:given', 'credits:used'];
const DAY_MS = 86_400_000;

const microsInDays = (days: number): number => (Date.now() + days * DAY_MS) * 1_000;

/** The customer has an expired grant that is not swept, two unexpired ones, finished jobs and a reservation. */
export async function addCredits(client: LedgerClient<'return'>): Promise<void> {
  (await client.createLedgers([{ code: LEDGER, scale: 0 }])).forEach(assertSucceeded);
  const grant = (name: string, days: number, priority = 50) => ({
    name: `${CUSTOMER}:${name}`,
    grant: { of: CUSTOMER, expiresAt: microsInDays(days), priority },
  });
  const accounts = [
    ...[SOLD, GIVEN].map((name) => ({ name, minBalance: null })),
    ...[USED, CUSTOMER].map((name) => ({ name })),
    grant('trial', -40),
    grant('plan', 20),
    grant('promotion', 60, 10),
  ];
  (await client.openAccounts(accounts.map((account) => ({ ...account, ledger: LEDGER })))).forEach(assertSucceeded);
  for (const [id, debitAccount, creditAccount, amount, days] of [
    ['acme-trial', GIVEN, `${CUSTOMER}:trial`, '200', -70],
    ['acme-job-1', `${CUSTOMER}:trial`, USED, '140', -55],
    ['acme-purchase', SOLD, CUSTOMER, '5000', -38],
    ['acme-plan', SOLD, `${CUSTOMER}:plan`, '1000', -10],
    ['acme-promotion', GIVEN, `${CUSTOMER}:promotion`, '250', -5],
  ] as const) {
    const effectiveTime = microsInDays(days);
    await retryUntilComplete(() => client.transfer({ id, debitAccount, creditAccount, amount, effectiveTime }));
  }
  const job = { from: [{ account: CUSTOMER, grants: true }], to: [{ account: USED }] };
  await retryUntilComplete(() => client.send({ ...job, id: 'acme-job-2', amount: '400' }));
  const reservation = { ...job, id: 'acme-job-3', amount: '300', pending: true, timeoutMs: 7 * DAY_MS };
  await retryUntilComplete(() => client.send(reservation));
}
