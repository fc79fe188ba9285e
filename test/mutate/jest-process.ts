import { type ChildProcess, fork } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type NumberedMutant } from './mutants';
import { ROOT } from './source-lines';

const MAX_OUTPUT = 1 << 16;

/** What mutant-environment.cjs does in one run. A case is identified by its index in the file, because names can vary. */
export interface Plan {
  /** The number of the mutant that is switched on. */
  readonly active?: number;
  /** These two limit the cases that run. */
  readonly indexes?: readonly number[] | undefined;
  readonly lastIndex?: number;
  /** Gets a line with the duration of each case and the mutants that it has reached. */
  readonly casesFile?: string;
  /** Gets the index of the case that started last. */
  readonly startedFile?: string;
  /** Tries all these mutants in one run instead. The file gets the number of each one that is killed. */
  readonly sweep?: { readonly numbers: readonly number[]; readonly killsFile: string };
}

export interface Failure {
  readonly path: string;
  readonly message: string;
}

export type JestResult = readonly Failure[] | 'timed out' | 'crashed';

/** Keeps one process for many runs of jest, because starting jest and compiling the sources costs more than most tests. */
export class JestProcess {
  /** The end of what jest has printed. */
  output = '';
  private child: ChildProcess | undefined;
  private readonly planFile: string;

  constructor(
    readonly folder: string,
    private readonly mutants: readonly NumberedMutant[],
  ) {
    this.planFile = join(folder, 'plan.json');
    process.once('exit', () => this.end());
  }

  /** Calls must not overlap. */
  run(tests: readonly string[], plan: Plan, timeoutMs?: number): Promise<JestResult> {
    writeFileSync(this.planFile, JSON.stringify({ ...plan, mutants: this.mutants }));
    const child = (this.child ??= this.start());
    return new Promise((resolve) => {
      const finish = (result: JestResult, isReusable = false): void => {
        clearTimeout(timer);
        child.removeAllListeners('message').removeAllListeners('exit');
        if (!isReusable) this.end();
        resolve(result);
      };
      const timer = timeoutMs === undefined ? undefined : setTimeout(() => finish('timed out'), timeoutMs);
      child.on('message', (answer: { failures: Failure[]; isReusable: boolean }) =>
        finish(answer.failures, answer.isReusable),
      );
      child.on('exit', () => finish('crashed'));
      child.send(tests);
    });
  }

  /** Ends the whole process group, because a test that fails may leave its processes running. */
  end(): void {
    try {
      if (this.child) process.kill(-this.child.pid!, 'SIGKILL');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
    this.child = undefined;
  }

  private start(): ChildProcess {
    // CI fixes the seeds of random tests.
    const child = fork(join(__dirname, 'jest-worker.cjs'), {
      cwd: ROOT,
      execArgv: ['--experimental-vm-modules'],
      env: { ...process.env, CI: '1', LEDGER_MUTANTS: this.planFile },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      detached: true,
    });
    child
      .stderr!.setEncoding('utf8')
      .on('data', (text: string) => (this.output = (this.output + text).slice(-MAX_OUTPUT)));
    return child;
  }
}
