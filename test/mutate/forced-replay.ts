/** Replays the recorded logs with one version check forced at a time. Through jest, each mutant would take minutes. */
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { load } from '../../scripts/run/bundled-simulator.cjs';
import type { LedgerState } from '../../src/ledger/state';
import { type RecordedLog } from '../ledger/recordings/recording';
import { type Mutant } from './mutants';
import { ROOT } from './source-lines';

/** Returns the answer that a check gives. `place` is the index of a mutant of that check. */
type Check = (place: number, answer: unknown) => boolean;

/** A mutant can loop for ever. It gets this long, plus a multiple of the time that the log takes without it. */
const TIMEOUT = { baseMs: 5_000, factor: 10 };

const isSameCheck = (a: Mutant, b: Mutant): boolean => a.file === b.file && a.start === b.start;

function withChecks(path: string, source: string, mutants: readonly Mutant[]): string {
  let text = source;
  const own = mutants.filter(({ file }) => join(ROOT, file) === path);
  const checks = new Map(own.map((mutant) => [mutant.start, mutant]));
  for (const check of [...checks.values()].sort((a, b) => b.start - a.start))
    text = `${text.slice(0, check.start)}$check(${mutants.indexOf(check)}, ${check.original})${text.slice(check.end)}`;
  return text;
}

/** Loads a copy of the state machine whose version checks pass through `check`. */
async function loadLedger(mutants: readonly Mutant[], check: Check): Promise<typeof LedgerState> {
  Object.assign(globalThis, { $check: check });
  const loaded = await load('../../src/ledger/state.ts', { edit: (path, text) => withChecks(path, text, mutants) });
  return (loaded as { LedgerState: typeof LedgerState }).LedgerState;
}

/** Hashing takes most of the time, so the state is compared only at the end. */
function replaysUnchanged(state: LedgerState, { entries, results }: RecordedLog): boolean {
  const hasSameOutcomes = entries.every(({ rules, facts, time, kind, payload }, index) => {
    if (rules > state.rulesVersion || facts) state.switchRules(rules, facts);
    const outcomes = state.apply({ time, kind, baseOffset: state.nextOffset }, Buffer.from(payload, 'hex'));
    return outcomes.toString('hex') === results[index]!.outcomes;
  });
  return hasSameOutcomes && state.hash().startsWith(results.at(-1)?.hash ?? '');
}

/** A pause of the machine can also cause a timeout, so an error counts only if it recurs. */
function runWithin(timeout: number, replay: () => boolean): boolean {
  const run = (): boolean => runInNewContext('replay()', { replay }, { timeout }) as boolean;
  try {
    return run();
  } catch {
    return run();
  }
}

/** Returns the mutants that change a recorded result, each with the title of the first such log. */
export async function killedByReplay(
  mutants: readonly Mutant[],
  logs: readonly RecordedLog[],
): Promise<Map<Mutant, string>> {
  const places = mutants.map((mutant) => mutants.findLastIndex((other) => isSameCheck(mutant, other)));
  const seen = { true: new Set<number>(), false: new Set<number>() };
  let forced: { place: number; answer: boolean } | undefined;
  const State = await loadLedger(mutants, (place, answer) => {
    if (!forced) (answer ? seen.true : seen.false).add(place);
    return forced?.place === place ? forced.answer : Boolean(answer);
  });
  const killers = new Map<Mutant, string>();
  for (const log of logs) {
    forced = undefined;
    for (const set of Object.values(seen)) set.clear();
    const replay = (): boolean => replaysUnchanged(new State(), log);
    const startedAt = performance.now();
    if (!replay()) throw new Error(`${log.title} replays differently without a mutant.`);
    const timeout = TIMEOUT.baseMs + TIMEOUT.factor * Math.ceil(performance.now() - startedAt);
    for (const [index, mutant] of mutants.entries()) {
      forced = { place: places[index]!, answer: mutant.replacement === 'true' };
      // A log can notice the mutant only if the check gives the opposite answer somewhere in it.
      if (killers.has(mutant) || !(forced.answer ? seen.false : seen.true).has(forced.place)) continue;
      try {
        if (!runWithin(timeout, replay)) killers.set(mutant, log.title);
      } catch (error) {
        killers.set(mutant, `${log.title} (${String(error)})`);
      }
    }
  }
  return killers;
}
