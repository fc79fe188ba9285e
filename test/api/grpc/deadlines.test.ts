import { status, type Client } from '@grpc/grpc-js';
import { budgetOf, stepBudget, withTimeout } from '../../../src/service/deadline';
import { type SubmitRequest } from '../../../src/group/node-port';
import { clientDefinition } from '../../../src/proto/load';
import { call, failureOf, GrpcTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { type Deadline } from '../../../src/platform/deadline';

const { Produce, Consume } = clientDefinition('log.v1.Log');
const HOUR = 3_600_000;
const VALUE = { record: { value: Buffer.from('x') } };

describe('the time budget of a call', () => {
  test("is 80 % of the caller's timeout for the node, and 90 % for the API", () => {
    expect(budgetOf(1000, 5000)).toEqual({ stepMs: 800, graceMs: 100 });
    expect(budgetOf(60_000, 5000).stepMs).toBe(48_000);
  });

  test('is the default if the caller sets no deadline', () => {
    expect(budgetOf(Infinity, 5000)).toEqual({ stepMs: 5000, graceMs: 625, isDefault: true });
  });

  test('is never zero, and at most the default for one step of a stream', () => {
    expect(budgetOf(-5, 5000).stepMs).toBe(1);
    expect(stepBudget(Infinity, 5000).stepMs).toBe(5000);
    expect(stepBudget(60_000, 5000).stepMs).toBe(5000);
    expect(stepBudget(100, 5000).stepMs).toBe(80);
  });

  test('ends with an unknown outcome', async () => {
    const never = new Promise<void>(() => undefined);
    await expect(withTimeout(never, 1, 'write')).rejects.toMatchObject({
      code: 'UNAVAILABLE',
      reason: 'OUTCOME_UNKNOWN',
    });
    await expect(withTimeout(never, 1, 'read')).rejects.toMatchObject({ code: 'UNAVAILABLE', reason: 'NO_ANSWER' });
  });
});

describe('a node that does not answer', () => {
  let port: SingleNodePort;
  let api: GrpcTestServer;
  let log: Client;

  beforeEach(async () => {
    port = new SingleNodePort();
    // Use the server's default deadline, so that only the server's clock matters, however slow the machine is.
    api = await new GrpcTestServer(port, { limits: { timeoutMs: 40 } }).listen();
    log = api.client('log.v1.Log');
  });

  afterEach(() => api.close());

  test('does not keep a caller waiting until its own deadline', async () => {
    port.beforeCommit = () => new Promise<void>(() => undefined);
    const failure = await failureOf(call(log, Produce, VALUE, { timeoutMs: Infinity }));
    expect(failure).toMatchObject({ code: status.UNAVAILABLE, reason: 'OUTCOME_UNKNOWN', retryAfterMs: undefined });
  });

  test('does not keep a reader waiting either', async () => {
    port.readRecords = () => new Promise<never>(() => undefined);
    const failure = await failureOf(call(log, Consume, { offset: 0 }, { timeoutMs: Infinity }));
    expect(failure).toMatchObject({ code: status.UNAVAILABLE, reason: 'NO_ANSWER' });
  });

  test("is given 80 % of the caller's timeout", async () => {
    const given: number[] = [];
    const submit = port.submit.bind(port);
    port.submit = (request: SubmitRequest, deadline: Deadline) => {
      given.push(deadline.remainingMs());
      return submit(request, deadline);
    };
    await call(log, Produce, VALUE, { timeoutMs: HOUR });
    // The time that the call has already taken is subtracted: seconds on a slow machine, but never half an hour.
    expect(given[0]).toBeLessThanOrEqual(0.8 * HOUR);
    expect(given[0]).toBeGreaterThan(0.4 * HOUR);
  });

  test('or fails unexpectedly causes a reported internal error', async () => {
    const problem = new TypeError('a bug');
    port.beforeCommit = () => {
      throw problem;
    };
    const failure = await failureOf(call(log, Produce, VALUE));
    expect(failure).toMatchObject({ code: status.INTERNAL, reason: 'INTERNAL' });
    expect(failure.message).not.toContain('a bug');
    expect(api.unexpectedErrors.errors).toEqual([{ error: problem, where: 'Produce' }]);
  });
});
