/**
 * Runs a job in a child process. A job is work whose time and memory depend on a caller's input. A worker thread is not
 * enough, because one large allocation beyond the thread's heap limit would end the whole node.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Backend } from '../../service/backend';
import { type CallContext } from '../../service/call-context';
import { ApiError, invalid, shuttingDownError } from '../../service/errors';
import { type JobCall, type JobReply, type Jobs } from './job-protocol';

const JOB_HEAP_MIB = 768;
const MAX_JOBS = 3;
/** Maximum number of concurrent jobs per caller, so that one caller cannot occupy all job slots. */
const MAX_JOBS_PER_CALLER = 2;
const MAX_MINUTES = { journal: 60, reconciliation: 10 } as const;
const MAX_STDERR_CHARACTERS = 8_192;
/** The entry point of a job's process. The relative path works both from the sources and from the build. */
const JOB_PROGRAM_PATH = join(__dirname, '..', '..', '..', 'dist', 'books', 'jobs', 'job-main.js');

/** For each node, the callers that have a job running. */
const callersWithJobs = new WeakMap<Backend, string[]>();

export interface JobContext extends CallContext {
  /** Aborted when the caller is gone or the node stops. */
  readonly signal: AbortSignal;
}

/**
 * Starts a job's process and yields what `work` yields. The process and its temporary folder are removed when `work`
 * ends or is abandoned.
 */
export async function* withJob<Kind extends keyof Jobs, T>(
  node: Backend,
  kind: Kind,
  { quotaOwner, signal }: JobContext,
  work: (job: Job<Jobs[Kind]>) => AsyncIterable<T>,
): AsyncGenerator<T> {
  const callers = callersWithJobs.get(node) ?? [];
  if (callers.length >= MAX_JOBS || callers.filter((caller) => caller === quotaOwner).length >= MAX_JOBS_PER_CALLER) {
    const limitsText = `${MAX_JOBS} reconciliations and journal exports at once, and ${MAX_JOBS_PER_CALLER} for one caller`;
    throw new ApiError('ACCOUNTING_BUSY', `A node runs at most ${limitsText}. Try again when one has ended.`);
  }
  callersWithJobs.set(node, callers);
  callers.push(quotaOwner);
  const releaseSlot = (): void => void callers.splice(callers.indexOf(quotaOwner), 1);
  const folder = await mkdtemp(join(tmpdir(), 'ledger-job-')).catch((error: unknown) => {
    releaseSlot();
    throw error;
  });
  // The job's slot is freed when its process ends, so a caller that stops reading holds the slot only until the job's
  // time limit.
  let job: Job<Jobs[Kind]> | undefined;
  try {
    job = new Job<Jobs[Kind]>(kind, folder, signal, releaseSlot);
    yield* work(job);
  } finally {
    if (job) await job.close();
    else releaseSlot();
    await rm(folder, { recursive: true, force: true });
  }
}

type Argument<Method> = Method extends (argument: infer A) => unknown ? A : never;
type Result<Method> = Method extends (argument: never) => infer R ? Awaited<R> : never;

export class Job<Methods> {
  private readonly child: ChildProcess;
  private readonly exitPromise: Promise<void>;
  private readonly endController = new AbortController();
  private onReply: ((reply: JobReply | undefined) => void) | undefined;
  private stderr = '';

  constructor(
    kind: keyof Jobs,
    /** A folder for temporary files, which both the node and the job's process can use. */
    readonly folder: string,
    signal: AbortSignal,
    onExit: () => void,
  ) {
    const child = (this.child = fork(JOB_PROGRAM_PATH, [kind, folder], {
      serialization: 'advanced',
      execArgv: [`--max-old-space-size=${JOB_HEAP_MIB}`],
      stdio: ['ignore', 'ignore', 'pipe', 'ipc', 'pipe'],
    }));
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.stderr = (this.stderr + text).slice(-MAX_STDERR_CHARACTERS);
    });
    child.on('message', (reply: JobReply) => this.onReply?.(reply));
    const minutes = MAX_MINUTES[kind];
    const timer = setTimeout(() => this.end(jobTooLargeError(kind, `${minutes} minutes`)), minutes * 60_000).unref();
    const onAbort = (): void => this.end(shuttingDownError());
    signal.addEventListener('abort', onAbort, { once: true });
    if (signal.aborted) onAbort();
    this.exitPromise = new Promise<void>((resolve) => {
      child.on('error', (error) => {
        this.end(error);
        if (child.pid === undefined) resolve();
      });
      child.once('close', (status, cause) => {
        const crashError = new Error(`The process of a ${kind} ended with ${cause ?? status}: ${this.stderr}`);
        this.end(
          /out of memory|invalid (array|table) size/i.test(this.stderr)
            ? jobTooLargeError(kind, `${JOB_HEAP_MIB} MiB of memory`)
            : crashError,
        );
        resolve();
      });
    }).then(() => {
      clearTimeout(timer);
      signal.removeEventListener('abort', onAbort);
      onExit();
    });
  }

  /** Aborted, with the error as its reason, once the job cannot continue. */
  get signal(): AbortSignal {
    return this.endController.signal;
  }

  async call<Name extends keyof Methods & string>(
    method: Name,
    argument: Argument<Methods[Name]>,
  ): Promise<Result<Methods[Name]>> {
    this.signal.throwIfAborted();
    const reply = await new Promise<JobReply | undefined>((resolve) => {
      this.onReply = resolve;
      // Sending fails only if the process has ended. The error can be ignored here, because the process's `close` event
      // reports the cause.
      this.child.send({ method, argument } satisfies JobCall, () => undefined);
    });
    if (reply === undefined) throw this.signal.reason;
    if ('failure' in reply) throw new Error(reply.failure);
    if ('refusal' in reply) throw invalid(reply.refusal.field, reply.refusal.reason, reply.refusal.message);
    return reply.value as Result<Methods[Name]>;
  }

  close(): Promise<void> {
    this.end(new Error('The job was used after its end.'));
    return this.exitPromise;
  }

  private end(reason: Error): void {
    this.endController.abort(reason);
    this.child.kill('SIGKILL');
    this.onReply?.(undefined);
  }
}

function jobTooLargeError(kind: keyof Jobs, limit: string): ApiError {
  return kind === 'journal'
    ? invalid('to', 'JOURNAL_TOO_LARGE', `The journal needs more than ${limit}. Export a shorter range.`)
    : invalid('file', 'STATEMENT_TOO_LARGE', `The statement needs more than ${limit}. Split it.`);
}
