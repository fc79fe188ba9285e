import { LedgerClient, LedgerError } from '../../src/client';
import { Connection } from '../../src/client/transport/connection';
import { clientDefinition } from '../../src/proto/load';
import { Findings } from '../soak/findings';
import { SoakCluster } from '../soak/soak-cluster';
import { SeededRandom } from '../support/seeded-random';
import { testSize } from '../support/test-size';

const LEDGER = clientDefinition('ledger.v1.Ledger');
const ROUNDS = testSize(1, 3);
const READS = 20;
const TIMEOUT_MS = 120_000;
/** How long the old leader gets requests while it is isolated. This exceeds its maximum election timeout. */
const ISOLATED_MS = 3_000;
const REFUSALS: readonly unknown[] = ['UNAVAILABLE', 'DEADLINE_EXCEEDED'];

/**
 * Pitfall 16: a process that was suspended (SIGSTOP) beyond every timeout resumes and still believes that it is the
 * leader. Its links to the other nodes stay cut when it resumes. Otherwise their messages would be waiting in its
 * sockets ahead of any client request.
 */
describe('a leader that was suspended while another was elected', () => {
  const findings = new Findings();
  let cluster: SoakCluster;
  let client: LedgerClient<'return'>;

  beforeAll(async () => {
    cluster = await SoakCluster.start(3, new SeededRandom(1), findings);
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
    await client.openAccounts([
      { name: 'funding', ledger: 'USD', minBalance: null },
      { name: 'Alice', ledger: 'USD' },
    ]);
  });

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
    expect(findings.all).toEqual([]);
  });

  test.each(Array.from({ length: ROUNDS }, (_, round) => round + 1))(
    'returns no stale balance, and acknowledges no unreplicated write (round %i)',
    async (round) => {
      const old = await leader();
      // Connect directly, bypassing the proxy, because clients can reach the node at all times.
      const connection = new Connection(old.process.addresses.rpc, {
        leaderNamed: () => undefined,
        admit: () => undefined,
      });
      await connection.unary(LEDGER.GetBalance, { account: 'Alice' }, TIMEOUT_MS);
      old.suspend();
      const others = cluster.nodes.filter((node) => node !== old).map(({ name }) => name);
      const cut = others.flatMap((name) => [
        cluster.links.between(name, old.name),
        cluster.links.between(old.name, name),
      ]);
      for (const link of cut) link.cut();
      try {
        // Only a new leader can have acknowledged this transfer.
        const done = await client.transfer({ debitAccount: 'funding', creditAccount: 'Alice', amount: '0.01' });
        expect(done.result).toBe('ok');
        const asked = Array.from({ length: READS }, () =>
          settled(connection.unary(LEDGER.GetBalance, { account: 'Alice' }, ISOLATED_MS)),
        );
        const id = `50000000-0000-4000-8000-${String(round).padStart(12, '0')}`;
        const transfer = { id, debitAccount: 'funding', creditAccount: 'Alice', amount: '1000.00' };
        const written = settled(
          connection.unary(LEDGER.CreateTransfers, { transfers: [wireOf(transfer)] }, ISOLATED_MS),
        );
        old.resume();
        // While isolated, the old leader must refuse both reads and writes: a read would be stale, and a write could
        // not be committed.
        for (const answer of await Promise.all([...asked, written])) expect(REFUSALS).toContain(answer);
        for (const link of cut) link.repair();
        const { posted } = await client.balance('Alice');
        // The write that only the old leader had may be lost or committed later. A retry with the same id executes it
        // exactly once.
        expect((await client.transfer(transfer)).result).toBe('ok');
        expect((await client.balance('Alice')).posted).toBe((round * 1_000 + round / 100).toFixed(2));
        expect([(round - 1) * 1_000 + round / 100, round * 1_000 + round / 100]).toContain(Number(posted));
      } finally {
        old.resume();
        for (const link of cut) link.repair();
        connection.close();
      }
    },
    600_000,
  );

  async function leader(): Promise<SoakCluster['nodes'][number]> {
    let name: string | undefined;
    await cluster.nodes[0]!.process.until('a leader', TIMEOUT_MS, async () => {
      const members = await client.members();
      name = members.find(({ isLeader }) => isLeader)?.name;
      return name !== undefined;
    });
    return cluster.node(name!)!;
  }
});

function wireOf({ id, debitAccount, creditAccount, amount }: Record<string, string>): object {
  return { id, debit_account: debitAccount, credit_account: creditAccount, amount };
}

/** Resolves to the response, or to the error code. */
async function settled<T>(promise: Promise<T>): Promise<T | string> {
  try {
    return await promise;
  } catch (error) {
    if (!(error instanceof LedgerError)) throw error;
    return error.code;
  }
}
