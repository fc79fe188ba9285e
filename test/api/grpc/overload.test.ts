import { Intake, REFUSAL_MS, SLICE_MS } from '../../../src/api/grpc/calls/intake';
import { clientDefinition } from '../../../src/proto/load';
import { decodeRpcStatus } from '../../../src/proto/rpc-status';
import { fullAccess } from '../../../src/security/access';
import { budgetOf, callBudget } from '../../../src/service/deadline';
import { systemTimeouts } from '../../../src/platform/timers';
import { commandsWrite } from '../../../src/partitions/outbox';
import { write } from '../../../src/service/write';
import { createLedger } from '../../ledger/ledger-under-test';
import { GrpcTestServer } from '../../support/api-servers';
import { contextOf } from '../../support/service-calls';
import { SingleNodePort } from '../../support/single-node-port';
import { eventually } from '../../support/until';
import { openStream } from './streams';

const HOUR = 3_600_000;
afterEach(() => jest.restoreAllMocks());

test('the intake starts one slice of work at a time, in the order of each owner, and the owners take turns', () => {
  let [now, started] = [0, ''];
  const deferred: (() => void)[] = [];
  const intake = new Intake(
    () => now,
    (task) => deferred.push(task),
  );
  for (const name of ['a1', 'a2', 'a3', 'a4', 'a5', 'b1'])
    intake.add(name[0]!, () => {
      now += SLICE_MS / 2;
      started += name;
    });
  for (const nextSlice of deferred) {
    started += '|';
    nextSlice();
  }
  expect(started).toBe('a1a2|a3b1|a4a5|');
  expect(intake.isBusy).toBe(false);
});

test('the intake refuses many requests in one iteration, however slow the machine is', () => {
  let [now, refused] = [0, 0];
  const intake = new Intake(() => now, jest.fn());
  for (let i = 0; i < 1_000; i++)
    intake.add('a', () => {
      now += SLICE_MS;
      refused++;
      intake.noteRefusal();
    });
  expect(refused).toBe(SLICE_MS / REFUSAL_MS);
});

test('a write gets what its earlier waits have left of its time, and is refused if that is nothing', async () => {
  const { ledger } = new SingleNodePort().backend;
  const submit = jest.spyOn(ledger.outbox, 'submit');
  const writeAfter = (waitMs: number): Promise<unknown> => {
    let now = 0;
    const budget = callBudget({ now: () => now }, budgetOf(Infinity, HOUR), undefined);
    const context = { ...contextOf(HOUR, fullAccess()), budget };
    const authorize = (): undefined => void (now += waitMs);
    return write({ ledger }, [{ ...commandsWrite([createLedger('USD')]), authorize }], context);
  };
  await writeAfter(HOUR - 500);
  await expect(writeAfter(HOUR)).rejects.toMatchObject({ reason: 'OVERLOADED' });
  expect(submit.mock.calls.map(([, { timeoutMs }]) => timeoutMs)).toEqual([500]);
});

test('a batched call that has waited for half of its timeout is refused, and so are the later writes of its message', async () => {
  const [{ BatchCalls }, { Produce }] = [clientDefinition('ledger.v1.Ledger'), clientDefinition('log.v1.Log')];
  const port = new SingleNodePort();
  const api = await new GrpcTestServer(port).listen();
  try {
    const waiting: (() => void)[] = [];
    const now = jest.spyOn(systemTimeouts, 'now').mockReturnValue(0);
    jest.spyOn(Intake.prototype, 'isBusy', 'get').mockReturnValue(true);
    jest.spyOn(Intake.prototype, 'add').mockImplementation((_, task) => void waiting.push(task));
    const stream = openStream<any, any>(api.client('ledger.v1.Ledger'), BatchCalls);
    const request = Produce.requestSerialize({ record: { value: Buffer.from('x') } });
    const calls = [3, 1.5, 0].map((hours, id) => ({ id, method: Produce.path, request, timeout_ms: hours * HOUR }));
    stream.call.write({ calls });
    stream.call.end();
    await eventually('the message and the half-close', () => waiting.length === 2);
    now.mockReturnValue(HOUR);
    for (const start of waiting) start();

    const results = () => stream.received.flatMap((response) => response.results).sort((a, b) => a.id - b.id);
    await eventually('all results', () => results().length === 3);
    const endings = results().map(({ status, response }) =>
      status.length > 0
        ? decodeRpcStatus(status)?.errorInfo?.reason
        : Number(Produce.responseDeserialize(response).offset),
    );
    expect(endings).toEqual([0, 'OVERLOADED', 'OVERLOADED']);
  } finally {
    await api.close();
  }
});
