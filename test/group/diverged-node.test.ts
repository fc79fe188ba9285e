/** A bit flips in one node's memory. The node detects it, logs it and stops serving, while the others continue. */
import { HotWord } from '../../src/ledger/tables/account-table';
import type { Tables } from '../../src/ledger/tables/tables';
import { CHECK_INTERVAL_ENTRIES } from '../../src/group/integrity/log-tree';
import type { NodeBackend } from '../../src/node/backend/node-backend';
import type { LedgerClient } from '../../src/client';
import { rulesUpTo } from '../support/test-rules';
import { NodesInProcess } from '../node/node-in-process';
import type { RecordedEvents } from '../node/recorded-events';
import { until } from '../support/until';

const TIMEOUT_MS = 900_000;
const NAMES = ['a', 'b', 'c'];

/** Private fields of a node. No API or flag exposes them, so the test accesses them directly. */
interface NodeInternals {
  readonly backend: NodeBackend;
  readonly group: {
    readonly machine: { readonly state: { readonly tables: Tables } };
    readonly replica: { readonly isLeader: boolean };
    takeSnapshot(): Promise<number>;
  };
}

let nodes: NodesInProcess;
let client: LedgerClient<'return'>;
const events = new Map<string, RecordedEvents>();

beforeEach(async () => {
  nodes = new NodesInProcess();
  for (const name of NAMES) events.set(name, await nodes.start(name, rulesUpTo(1)));
  await nodes.untilVoters('a', 3);
  client = await nodes.client('a');
  await client.openAccounts([
    { name: 'Alice', ledger: 'USD', minBalance: null },
    { name: 'Bob', ledger: 'USD' },
  ]);
}, TIMEOUT_MS);

afterEach(async () => {
  await client.close();
  await nodes.close();
}, TIMEOUT_MS);

const insides = (name: string): NodeInternals => nodes.node(name) as unknown as NodeInternals;
const leader = (): string => NAMES.find((name) => insides(name).group.replica.isLeader) ?? '';

/** Writes enough entries to reach the next state check. */
async function untilNextCheck(): Promise<void> {
  for (let i = 0; i < CHECK_INTERVAL_ENTRIES; i++) {
    const transfer = { debitAccount: 'Alice', creditAccount: 'Bob', amount: '0.01' };
    expect((await client.transfer(transfer, { timeoutMs: 60_000 })).result).toBe('ok');
  }
}

function flipABit(name: string): void {
  const { accounts } = insides(name).group.machine.state.tables;
  const bob = 2;
  const page = accounts.hot.pageOf(bob);
  page[accounts.hot.startOf(bob) + HotWord.CREDITS_POSTED] =
    (page[accounts.hot.startOf(bob) + HotWord.CREDITS_POSTED] as number) ^ 4;
}

test.each<readonly [string, boolean]>([
  ['a follower', false],
  ['the leader', true],
])(
  '%s whose state has diverged quarantines itself, and the others continue',
  async (_who, leads) => {
    await untilNextCheck();
    await until('all to have compared', async () => {
      const texts = await Promise.all(NAMES.map((name) => insides(name).backend.cluster.metricsText()));
      return texts.every(
        (text) => Number(/ledger_state_compared_index\{group="0"\} (\d+)/.exec(text)?.[1]) >= CHECK_INTERVAL_ENTRIES,
      );
    });
    for (const name of NAMES) expect(insides(name).backend.cluster.readiness().ready).toBe(true);

    await until('a leader', () => leader() !== '');
    const broken = NAMES.find((name) => (name === leader()) === leads)!;
    flipABit(broken);
    await untilNextCheck();
    const { backend, group } = insides(broken);
    await until('it to be noticed', () => !backend.cluster.readiness().ready);
    expect(backend.cluster.readiness().reason).toMatch(
      /At entry \d+, the state of this node differs from that of the majority/,
    );
    expect(
      events
        .get(broken)!
        .of('error')
        .map(({ message }) => message),
    ).toContainEqual(expect.stringContaining('is wrong'));
    expect(await backend.cluster.metricsText()).toContain('ledger_state_diverged{group="0"} 1');
    const refused = { code: 'UNAVAILABLE', reason: 'STATE_DIVERGED' };
    expect(() => backend.ledger.partition(0).barrier({ level: 'STALE', maxStalenessMs: 0 }, 1_000)).toThrow(
      expect.objectContaining(refused) as Error,
    );
    expect(() => backend.ledger.partition(0).readRecords(0, 1, 1_000)).toThrow(
      expect.objectContaining(refused) as Error,
    );
    expect(() => backend.ledger.partition(0).runDryRun!(() => undefined)).toThrow(
      expect.objectContaining(refused) as Error,
    );
    await expect(backend.ledger.readRows({ sql: 'SELECT 1', maxRows: 1 }, '', 1_000)).rejects.toMatchObject(refused);
    await expect(backend.ledger.history(0, { kind: 'bearings' } as never, {} as never, 1_000)).rejects.toMatchObject(
      refused,
    );
    await expect(backend.ledger.partition(0).waitForOffset(0, new AbortController().signal)).rejects.toMatchObject(
      refused,
    );
    await expect(backend.cluster.backup(1_000)).rejects.toMatchObject(refused);
    expect(() => backend.ledger.partition(0).head!()).toThrow(expect.objectContaining(refused) as Error);
    await expect(backend.cluster.takeSnapshot()).rejects.toMatchObject(refused);
    await expect(group.takeSnapshot()).rejects.toThrow('Snapshots are disabled');

    await until('another leader', () => leader() !== '' && leader() !== broken);
    await untilNextCheck();
    for (const name of NAMES.filter((other) => other !== broken)) {
      expect(insides(name).backend.cluster.readiness().ready).toBe(true);
      expect(await insides(name).backend.cluster.metricsText()).toContain('ledger_state_diverged{group="0"} 0');
    }
    await until('health to name it', async () =>
      (await client.health()).problems.some(({ cause, node }) => cause === 'state_diverged' && node === broken),
    );
    const expected = (CHECK_INTERVAL_ENTRIES * 3) / 100;
    expect((await client.balance('Bob', { timeoutMs: 60_000 })).posted).toBe(expected.toFixed(2));

    // The node took no snapshot of the corrupt state, so a restart rebuilds the correct state from the log.
    await nodes.stop(broken);
    await nodes.start(broken, rulesUpTo(1));
    await untilNextCheck();
    await until('it to be compared again', async () => {
      const text = await insides(broken).backend.cluster.metricsText();
      return Number(/ledger_state_compared_index\{group="0"\} (\d+)/.exec(text)?.[1]) >= 4 * CHECK_INTERVAL_ENTRIES;
    });
    expect(insides(broken).backend.cluster.readiness().ready).toBe(true);
  },
  TIMEOUT_MS,
);
