import { fork, type ChildProcess } from 'node:child_process';
import type { RunOptions } from './run-options';
import { runSeed, type SeedChoice, type SeedResult } from './seed-run';
import { WORKER_FLAGS } from './worker-flags';

/** Optimizing the code costs as much as many seeds, so workers are replaced only rarely, to bound their memory. */
const SEEDS_PER_PROCESS = 500;

/** A request to a worker process. */
export interface SeedRequest {
  readonly seed: number;
  readonly choice: SeedChoice;
}

/**
 * Runs the selected seeds in worker processes and yields the results in seed order, so that the output does not depend
 * on the number or speed of the workers.
 */
export async function* inWorkers(choice: RunOptions, script: string): AsyncGenerator<SeedResult> {
  const { seed: first, seeds, jobs, nodes, partitions, spread, rules, seconds, without, mutate } = choice;
  const results = new Map<number, SeedResult>();
  let next = first;
  let broken: Error | undefined;
  let wake = (): void => undefined;
  const workers = new Set<ChildProcess>();
  const startWorker = (): void => {
    const args = ['--worker', ...(mutate === undefined ? [] : ['--mutate', mutate])];
    const worker = fork(script, args, { execArgv: WORKER_FLAGS, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    workers.add(worker);
    let served = 0;
    const ask = (): void => {
      if (next < first + seeds)
        worker.send({
          seed: next++,
          choice: { nodes, partitions, spread, audit: choice.audit, rules, seconds, without },
        } satisfies SeedRequest);
    };
    worker.on('message', (message) => {
      const result = message as SeedResult;
      results.set(result.kind === 'clean' ? result.report.seed : result.seed, result);
      if (++served < SEEDS_PER_PROCESS) ask();
      else {
        workers.delete(worker);
        end(worker);
        startWorker();
      }
      wake();
    });
    worker.on('exit', (status, signal) => {
      broken ??= new Error(`A worker ended with ${signal ?? status} before it was told to.`);
      wake();
    });
    ask();
  };
  while (workers.size < Math.min(jobs, seeds)) startWorker();
  try {
    for (let seed = first; seed < first + seeds; seed += 1) {
      for (let result = results.get(seed); ; result = results.get(seed)) {
        if (result) {
          results.delete(seed);
          yield result;
          break;
        }
        if (broken) throw broken;
        await new Promise<void>((resolve) => (wake = resolve));
      }
    }
  } finally {
    for (const worker of workers) end(worker);
  }
}

/** The worker's side: serves requests until the parent process exits. */
export function serveSeeds(): Promise<number> {
  return new Promise((resolve, reject) => {
    process.on('disconnect', () => resolve(0));
    process.on('message', (message) => {
      const { seed, choice } = message as SeedRequest;
      runSeed(seed, choice).then((result) => process.send?.(result), reject);
    });
  });
}

function end(worker: ChildProcess): void {
  worker.removeAllListeners();
  worker.kill();
}
