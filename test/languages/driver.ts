/**
 * A driver makes calls with one language's client. A driver process reads one request per line, as JSON with a number
 * `n`, and runs the requests concurrently. It writes `{n, item}` for each item of a list or stream, and `{n, answer}` at
 * the end of the call. typescript-driver.ts defines what each call does.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { runProgram } from '../support/run-program';
import { CLIENTS_SCRIPT, ROOT } from './toolchains';

/** `client` names a client that the call `connect` has created. */
export type Request = { call: string; client: string } & Record<string, any>;
/** A refusal has its result in `refused`, and a failure has its reason in `error`. */
export type Answer = Record<string, unknown>;

export interface Driver {
  readonly name: string;
  call(request: Request, onItem: (item: string) => void): Promise<Answer>;
  stop(): Promise<void>;
}

export async function goDriver(folder: string): Promise<Driver> {
  const program = join(folder, 'go-driver');
  await runProgram('go', ['build', '-ldflags=-s', '-o', program, './internal/driver'], {
    cwd: join(ROOT, 'clients', 'go'),
  });
  return processDriver('go', program, []);
}

export async function pythonDriver(mode: 'asyncio' | 'blocking'): Promise<Driver> {
  // The first run installs packages, which must not count against the time of a scenario.
  await runProgram(CLIENTS_SCRIPT, ['python', '--version']);
  return processDriver(`python-${mode}`, CLIENTS_SCRIPT, [
    'python',
    join(ROOT, 'clients/python/tests/driver.py'),
    mode,
  ]);
}

function processDriver(name: string, program: string, args: string[]): Driver {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(child, 'exit').then(([status]) => ({ error: 'DRIVER_EXITED', status }));
  const calls = new Map<number, { onItem: (item: string) => void; resolve: (answer: Answer) => void }>();
  createInterface(child.stdout).on('line', (line) => {
    const { n, item, answer } = JSON.parse(line);
    if (answer) calls.get(n)?.resolve(answer);
    else calls.get(n)?.onItem(item);
  });
  return {
    name,
    call(request, onItem) {
      const n = calls.size + 1;
      child.stdin.write(`${JSON.stringify({ n, ...request })}\n`);
      return Promise.race([exited, new Promise<Answer>((resolve) => calls.set(n, { onItem, resolve }))]);
    },
    async stop() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}
