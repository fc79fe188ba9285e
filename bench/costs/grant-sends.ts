/** Sends from owners with five grants. Only the last grant has money, so every send looks at all five and has one leg. */
import { type LedgerClient, type SendSource } from '../../src/client';
import { expectOk } from '../load/client-calls';

const LEDGER = 'EUR';
const OWNERS = 100;
const GRANTS = 5;
const EXPIRED_GRANTS = 1_000;
const DAY_MS = 86_400_000;

export const SEND_TITLES = {
  named: `a send that names ${GRANTS} grants and their owner`,
  listed: `a send from an owner with ${GRANTS} grants`,
  aged: `the same after ${EXPIRED_GRANTS} more have expired`,
};

export type SendKind = keyof typeof SEND_TITLES;

/** Opens the accounts in the ledger of a `Shop`, and resolves to a function that makes the next send. */
export async function prepareOwners(client: LedgerClient, kind: SendKind): Promise<() => Promise<number>> {
  const sources: SendSource[][] = [];
  for (let i = 0; i < OWNERS; i++) {
    const owner = `${kind.slice(0, 4)}:${i}`;
    const grantsFrom = (firstDay: number, length: number) =>
      Array.from({ length }, (_, n) => ({
        name: `${owner}:${firstDay + n}`,
        ledger: LEDGER,
        grant: { of: owner, expiresAt: new Date(Date.now() + (firstDay + n) * DAY_MS) },
      }));
    const [expired, grants] = [
      kind === 'aged' ? grantsFrom(-EXPIRED_GRANTS, EXPIRED_GRANTS) : [],
      grantsFrom(1, GRANTS),
    ];
    for (const { result } of await client.openAccounts([{ name: owner, ledger: LEDGER }, ...expired, ...grants]))
      expectOk('account', result);
    const funding = { debitAccount: 'bank', creditAccount: grants.at(-1)!.name, amount: '100000000' };
    expectOk('transfer', (await client.transfer(funding)).result);
    const named = [...grants.map(({ name }) => ({ account: name, keep: '0' })), { account: owner }];
    sources.push(kind === 'named' ? named : [{ account: owner, grants: true }]);
  }
  let sends = 0;
  return async () => {
    const from = sources[sends++ % OWNERS]!;
    const { result } = await client.send({ amount: '0.10', ledger: LEDGER, from, to: [{ account: 'income:fees' }] });
    return expectOk('send', result);
  };
}
