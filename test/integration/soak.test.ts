import { soak, type SoakReport } from '../soak/soak';

const SECONDS = 15;
/** Upper limit of the run time. On a slow machine the run is extended until enough has happened. */
const MAX_SECONDS = 4 * SECONDS;

/** A run in which nothing happens would prove nothing. */
function isEnough({ checkedOperations, reads, records }: SoakReport, faults: readonly string[]): boolean {
  return faults.length > 4 && checkedOperations > 50 && reads > 10 && records > 50;
}

/** A short version of `./scripts/soak`, which runs for any length of time. */
test('fifteen seconds of faults between real processes cause no lost, duplicated or stale results', async () => {
  const { signal } = new AbortController();
  let runs: readonly boolean[] = [];
  for (let seconds = SECONDS; seconds <= MAX_SECONDS && runs.at(-1) !== true; seconds *= 2) {
    const faults: string[] = [];
    const report = await soak({ seed: 5, nodes: 3, seconds, signal, onFault: (text) => faults.push(text) });
    if (report.findings.length > 0) throw new Error([...faults, JSON.stringify(report.findings, null, 2)].join('\n'));
    runs = [...runs, isEnough(report, faults)];
  }
  expect(runs).toContain(true);
}, 900_000);
