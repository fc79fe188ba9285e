import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import { GrpcTestServer } from '../support/api-servers';
import { reportSkipped } from '../support/optional-tests';
import { SingleNodePort } from '../support/single-node-port';
import { type Driver, goDriver, pythonDriver } from './driver';
import { ScenarioCluster } from './scenario-cluster';
import { ScenarioRun, type Step } from './scenario-run';
import { MISSING_GO, MISSING_PYTHON } from './toolchains';
import { typescriptDriver } from './typescript-driver';

type Script = Record<'connection' | 'setup' | 'controls' | 'fieldsOfRules6', Step[]> & {
  scenarios: Record<string, Step[]>;
};

const { connection, setup, scenarios, controls, fieldsOfRules6 }: Script = parse(
  readFileSync(join(__dirname, 'scenarios.yaml'), 'utf8'),
);
const disturbsOthers = ([, steps]: [string, Step[]]): boolean =>
  steps.some(({ event, call, times }) => event || call === 'connect' || times === 'over-quota');
const [first, ...later] = Object.entries(scenarios);
const drivers: Driver[] = [typescriptDriver()];
let folder: string;

if (MISSING_GO) reportSkipped('the scenarios with the Go client', MISSING_GO);
if (MISSING_PYTHON) reportSkipped('the scenarios with the Python clients', MISSING_PYTHON);

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'ledger-drivers-'));
  if (!MISSING_GO) drivers.push(await goDriver(folder));
  if (!MISSING_PYTHON) drivers.push(await pythonDriver('asyncio'), await pythonDriver('blocking'));
});

afterAll(async () => {
  for (const driver of drivers) await driver.stop();
  rmSync(folder, { recursive: true });
});

describe.each([1, 4])('every client, with %i ledger partitions,', (partitions) => {
  let cluster: ScenarioCluster;
  let number = 0;

  beforeAll(async () => {
    cluster = new ScenarioCluster(drivers.map(({ name }) => name));
    await cluster.start(partitions);
  });

  afterAll(() => cluster.close());

  function newRuns(): ScenarioRun[] {
    number += 1;
    return drivers.map((driver) => new ScenarioRun(cluster, driver, number));
  }

  async function take(runs: readonly ScenarioRun[], steps: readonly Step[]): Promise<void> {
    for (const step of steps) {
      if (step.event) await cluster.events[step.event]!();
      // The nodes count the refusals of all callers together.
      else if (step.times === 'over-quota') for (const run of runs) await run.step(step);
      else await Promise.all(runs.map((run) => run.step(step)));
    }
  }

  function play(steps: readonly Step[]): Promise<void> {
    const runs = newRuns();
    return take(runs, steps).finally(() => Promise.all(runs.map((run) => run.close())));
  }

  test(first![0], () => play([...connection, ...setup, ...first![1]]));

  describe('without faults,', () => {
    const calm = later.filter((each) => !disturbsOthers(each));
    const outcomes = new Map<string, Promise<void>>();

    beforeAll(async () => {
      const shared = newRuns();
      await take(shared, connection);
      for (const [title, steps] of calm) outcomes.set(title, play([...setup, ...steps]));
      await Promise.allSettled(outcomes.values());
      await Promise.all(shared.map((run) => run.close()));
    });

    test.each(calm)('%s', (title) => expect(outcomes.get(title)).resolves.toBeUndefined());
  });

  test.each(later.filter(disturbsOthers))('%s', (_title, steps) => play([...connection, ...setup, ...steps]));
});

test('every client sends the controls only after the rules have switched', async () => {
  const port = new SingleNodePort(4);
  port.createUsd({ autoOpen: true, noMinimum: true });
  const server = await new GrpcTestServer(port).listen();
  port.servers = () => [{ id: 'node-1', rpcAddr: server.address, isLeader: true }];
  const answers = ({ call, ...step }: Step) =>
    Promise.all(drivers.map((driver) => driver.call({ ...step, call, client: 'early' }, () => undefined)));
  const expectAll = async (step: Step, answer: object): Promise<void> =>
    expect([step, ...(await answers(step))]).toMatchObject([step, ...drivers.map(() => answer)]);
  try {
    await answers({ call: 'connect', addresses: [server.address], timeoutMs: 120_000, attemptTimeoutMs: 60_000 });
    await answers({ call: 'open', ledger: 'USD', accounts: ['a', 'b', 'c'], unlimited: true });
    await expectAll({ call: 'send', from: 'a', to: 'b', fee: 'c', amount: '1', force: false }, { replayed: false });
    for (const step of controls)
      await expectAll(step, { error: 'RULES_TOO_OLD', message: expect.stringContaining('not sent') });
    port.switchRules(5);
    await expectAll(controls[0]!, { replayed: false });
    for (const step of fieldsOfRules6)
      await expectAll(step, { error: 'RULES_TOO_OLD', message: expect.stringContaining('not sent') });
    port.switchRules(6);
    expect(await answers(fieldsOfRules6[0]!)).toEqual(drivers.map(() => ({})));
  } finally {
    await answers({ call: 'close' }).finally(() => server.close());
  }
});
