import { decodeLedgerRecord } from '../../../src/client';
import { HoldStatus, TransferKind } from '../../../src/proto/generated/ledger-v1';
import { NodeConnections } from '../node-connections';
import { client, clock, cluster, openPair } from './three-processes';

const HOLDS = 20;
/** Long enough that no hold expires before the test advances the nodes' clocks, however long the setup takes. */
const TIMEOUT_MS = 3_600_000;
const WAIT_LIMIT_MS = 120_000;

describe('holds that expire while their leader is dead', () => {
  let apis: NodeConnections;
  let firstOffset: number;

  beforeAll(async () => {
    apis = new NodeConnections(cluster);
    firstOffset = (await client.logRange()).nextOffset;
    await openPair('issuer', 'Alice');
    await client.transfer({ debitAccount: 'issuer', creditAccount: 'Alice', amount: String(HOLDS + 1) });
  });

  afterAll(() => apis.close());

  test('are released by the next leader, once each and in order, on every node', async () => {
    const ids = Array.from({ length: HOLDS }, (_, i) => `hold-${i}`);
    const hold = { debitAccount: 'Alice', creditAccount: 'issuer', amount: '1' };
    await client.hold({ ...hold, id: 'for-ever' });
    await Promise.all(ids.map((id) => client.hold({ ...hold, id, timeoutMs: TIMEOUT_MS })));
    expect((await client.balance('Alice')).available).toBe('0.00');

    const old = await cluster.leader();
    await cluster.kill9(old);
    clock.setAhead(2 * TIMEOUT_MS);
    await cluster.node((old + 1) % 3).until('the holds to be let go of', WAIT_LIMIT_MS, async () => {
      return (await apis.pending('Alice')).every((pending) => pending === '1.00');
    });
    await cluster.restart(old);
    await cluster.untilVoters(3);

    const [expired, forEver] = [HoldStatus.EXPIRED, HoldStatus.PENDING];
    for (const node of [0, 1, 2]) {
      const views = await Promise.all(ids.map((id) => apis.lookUp(node, id)));
      expect(views.map(({ hold: one }) => one!.status)).toEqual(ids.map(() => expired));
      expect((await apis.lookUp(node, 'for-ever')).hold!.status).toBe(forEver);
      const late = { id: `late-${node}`, kind: TransferKind.POST, pending_id: ids[node]! };
      expect(await apis.create(node, late)).toMatchObject([{ result: 'pending_transfer_expired' }]);
    }
    expect(await apis.pending('Alice')).toEqual(['1.00', '1.00', '1.00']);
    expect((await client.balance('Alice')).available).toBe(`${HOLDS}.00`);

    const { expiries, made } = await recordsOfHolds();
    expect(expiries).toEqual(made);
    expect(new Set(await apis.stateHashes()).size).toBe(1);
  });

  /** Returns the ids of the expiring holds, in order of creation and in order of release. */
  async function recordsOfHolds(): Promise<{ made: unknown[]; expiries: unknown[] }> {
    const { nextOffset } = await client.logRange();
    const made: unknown[] = [];
    const expiries: unknown[] = [];
    for await (const record of client.consumeStream(firstOffset)) {
      const { command, fields, outcome } = decodeLedgerRecord(record.value);
      const isDone = outcome?.['result'] === 'ok' && outcome['replayed'] === false;
      if (isDone && command === 'expire_hold') expiries.push(outcome['hold_text_id']);
      if (isDone && fields['timeout_ms'] !== undefined) made.push(fields['text_id']);
      if (record.offset + 1 === nextOffset) break;
    }
    return { made, expiries };
  }
});
