import type * as ChildProcesses from 'node:child_process';
import { EventEmitter } from 'node:events';
import { inspect } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import type { JobCall, JobReply } from '../../src/books/jobs/job-protocol';
import type * as Journal from '../../src/books/journal/journal-writer';
import type * as Reconciliation from '../../src/books/reconciliation/reconciler';
import type * as Errors from '../../src/errors/node-error';
import { built } from '../support/built-module';

const copyOf = <T>(message: T): T => deserialize(serialize(message));

/** Answers as books/jobs/job-main.ts does, and looks like its `ChildProcess` to the node. */
class JobInProcess extends EventEmitter {
  private readonly methods: object;

  constructor([kind, folder]: readonly string[]) {
    super();
    this.methods =
      kind === 'journal'
        ? new (built<typeof Journal>('books/journal/journal-writer').JournalWriter)()
        : new (built<typeof Reconciliation>('books/reconciliation/reconciler').Reconciler)(folder!);
  }

  send(call: JobCall): void {
    void this.answer(copyOf(call)).then((reply) => this.emit('message', reply));
  }

  kill(signal: NodeJS.Signals): void {
    setImmediate(() => this.emit('close', null, signal));
  }

  private async answer({ method, argument }: JobCall): Promise<JobReply> {
    try {
      return { value: copyOf(await this.methods[method](argument)) };
    } catch (error) {
      if (!(error instanceof built<typeof Errors>('errors/node-error').NodeError)) return { failure: inspect(error) };
      return { refusal: { reason: error.reason, field: error.field ?? '', message: error.message } };
    }
  }
}

/**
 * Makes the nodes in the test's process run their reconciliations and journal exports there too, because the start of a
 * job's process costs far more than its work. Such a job has no limits, so books.test.ts keeps the real processes.
 */
export function runJobsInProcess(): void {
  const childProcess = process.getBuiltinModule('node:child_process') as { fork: typeof ChildProcesses.fork };
  const { fork } = childProcess;
  beforeAll(() => {
    childProcess.fork = ((path: string, args: string[], options: object) =>
      path.endsWith('job-main.js')
        ? (new JobInProcess(args) as unknown as ChildProcesses.ChildProcess)
        : fork(path, args, options)) as typeof fork;
  });
  // Later files of this worker have the same module.
  afterAll(() => void (childProcess.fork = fork));
}
