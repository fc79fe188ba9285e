/** Defines the tests that play scenarios.yaml with every client. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { reportSkipped } from '../support/optional-tests';
import { type Driver, goDriver, pythonDriver } from './driver';
import { ScenarioCluster } from './scenario-cluster';
import { ScenarioRun, type Step } from './scenario-run';
import { MISSING_GO, MISSING_PYTHON } from './toolchains';
import { typescriptDriver } from './typescript-driver';

type Scenario = [title: string, steps: Step[]];
type Script = Record<'connection' | 'setup', Step[]> & {
  scenarios: Record<string, Step[]>;
};

export const SCRIPT: Script = parse(readFileSync(join(__dirname, 'scenarios.yaml'), 'utf8'));

/** The drivers outlive a cluster, so each run gets names that no earlier run had. */
let number = 0;

const disturbsOthers = ([, steps]: Scenario): boolean =>
  steps.some(({ event, call, times }) => event || call === 'connect' || times === 'over-quota');

const hasEvent = ([, steps]: Scenario, pattern: RegExp): boolean =>
  steps.some(({ event }) => pattern.test(event ?? ''));

/** The first scenario counts as calm, because it must precede those. */
export function scenariosOf(kind: 'calm' | 'disturbing'): Scenario[] {
  const isCalm = (scenario: Scenario, i: number): boolean => i === 0 || !disturbsOthers(scenario);
  return Object.entries(SCRIPT.scenarios).filter((scenario, i) => isCalm(scenario, i) === (kind === 'calm'));
}

/** The list is complete once the first test of the file runs. */
export function useDrivers(): Driver[] {
  const drivers: Driver[] = [typescriptDriver()];
  if (MISSING_GO) reportSkipped('the scenarios with the Go client', MISSING_GO);
  if (MISSING_PYTHON) reportSkipped('the scenarios with the Python clients', MISSING_PYTHON);

  beforeAll(async () => {
    if (!MISSING_GO) drivers.push(goDriver());
    for (const mode of MISSING_PYTHON ? [] : (['blocking', 'asyncio'] as const)) drivers.push(await pythonDriver(mode));
  });

  afterAll(async () => {
    for (const driver of drivers) await driver.stop();
  });
  return drivers;
}

export function testScenarios(driversOf: () => readonly Driver[], partitions: number, scenarios: Scenario[]): void {
  const { connection, setup } = SCRIPT;
  const [first, ...later] = scenarios;
  let cluster: ScenarioCluster;

  beforeAll(async () => {
    cluster = new ScenarioCluster(driversOf().map(({ name }) => name));
    await cluster.start(
      partitions,
      scenarios.some((each) => hasEvent(each, /tokens expire|killed/)),
    );
  });

  afterAll(() => cluster.close());

  function newRuns(): ScenarioRun[] {
    number += 1;
    return driversOf().map((driver) => new ScenarioRun(cluster, driver, number));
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
    if (calm.length === 0) return;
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

  for (const [title, steps] of later.filter(disturbsOthers))
    test(title, async () => {
      await cluster.events['connections are reset']!();
      await cluster.deleteStreams();
      await play([...connection, ...setup, ...steps]);
    });
}
