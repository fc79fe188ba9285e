import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import { reportSkipped } from '../support/optional-tests';
import { type Driver, goDriver, pythonDriver } from './driver';
import { ScenarioCluster } from './scenario-cluster';
import { ScenarioRun, type Step } from './scenario-run';
import { MISSING_GO, MISSING_PYTHON } from './toolchains';
import { typescriptDriver } from './typescript-driver';

const { setup, scenarios }: { setup: Step[]; scenarios: Record<string, Step[]> } = parse(
  readFileSync(join(__dirname, 'scenarios.yaml'), 'utf8'),
);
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

  test.each(Object.entries(scenarios))('%s', async (_title, steps) => {
    number += 1;
    const runs = drivers.map((driver) => new ScenarioRun(cluster, driver, number));
    try {
      for (const step of [...setup, ...steps]) {
        if (step.event) await cluster.events[step.event]!();
        // The nodes count the refusals of all callers together.
        else if (step.times === 'over-quota') for (const run of runs) await run.step(step);
        else await Promise.all(runs.map((run) => run.step(step)));
      }
    } finally {
      await Promise.all(runs.map((run) => run.close()));
    }
  });
});
