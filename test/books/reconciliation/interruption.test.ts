/** A server stops during a reconciliation. Only the read of the history is replaced, because it needs Postgres. */
import { once } from 'node:events';
import { readAccount } from '../../../src/books/reconciliation/account-reads';
import { Side } from '../../../src/proto/generated/ledger-v1';
import { clientDefinition } from '../../../src/proto/load';
import { statusOf } from '../../../src/proto/rpc-status';
import { GrpcTestServer, HttpTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { openAccount } from '../../ledger/ledger-under-test';
import { submitCommands } from '../../support/ledger-writes';

jest.mock('../../../src/books/reconciliation/account-reads');

const { Reconcile } = clientDefinition('ledger.v1.Accounting');
const STATEMENT = 'Date,Description,Amount\n2024-05-02,Sale,7.00\n';
const GRACE_MS = 60_000;

interface Reconciliation {
  readonly stop: () => Promise<void>;
  readonly reason: Promise<string | undefined>;
}

const APIS: Record<string, (port: SingleNodePort) => Promise<Reconciliation>> = {
  async HTTP(port) {
    const server = await new HttpTestServer(port).listen();
    const url = `${server.url}/api/v1/accounts/till/reconcile?apply=true&book=sales&money_in=credit`;
    const reason = fetch(url, { method: 'POST', body: STATEMENT }).then(async (response) =>
      ((await response.json()) as { code: string }).code.toUpperCase(),
    );
    return { stop: () => server.close(GRACE_MS), reason };
  },
  async gRPC(port) {
    const server = await new GrpcTestServer(port).listen();
    const request = {
      account: 'till',
      file: Buffer.from(STATEMENT),
      apply: true,
      book: 'sales',
      money_in: Side.CREDIT,
    };
    const stream = server
      .client('ledger.v1.Accounting')
      .makeServerStreamRequest(Reconcile.path, Reconcile.requestSerialize, Reconcile.responseDeserialize, request);
    const reason = once(stream.resume(), 'error').then(([error]) => statusOf(error)?.errorInfo?.reason);
    return { stop: () => server.close(GRACE_MS), reason };
  },
};

describe.each(Object.keys(APIS))('over %s', (api) => {
  test.each([
    ['before', 'SHUTTING_DOWN', 0],
    ['after', 'OUTCOME_UNKNOWN', 1],
  ])('a stop %s the booking ends with %s', async (_, expected, bookings) => {
    const port = new SingleNodePort();
    port.createUsd({ autoOpen: true, noMinimum: true });
    await submitCommands(port.backend.ledger, [openAccount('till')], { subject: '', timeoutMs: GRACE_MS });
    const { offset } = port.position();
    let reads = 0;
    // The account is read once before the bookings, and once after them.
    const isWaiting = new Promise<void>((resolve) => {
      jest.mocked(readAccount).mockImplementation(async (_ledger, _job, _account, _range, { signal }) => {
        if (reads++ < bookings) return { balance: 0n };
        resolve();
        await once(signal, 'abort');
        throw signal.reason;
      });
    });
    const { stop, reason } = await APIS[api]!(port);
    await Promise.race([isWaiting, reason]);
    await stop();
    expect([await reason, port.position().offset - offset]).toEqual([expected, bookings]);
  });
});
