import { fork } from 'node:child_process';
import { join } from 'node:path';

const TYPESCRIPT_LOADER = join(__dirname, '..', '..', 'scripts', 'run', 'load-typescript.cjs');

export interface EchoServer {
  readonly address: string;
  readonly pid: number;
  stop(): void;
}

/** Starts an echo server in its own process, as a node has one. */
export function startEchoServer(kind: 'grpc' | 'http'): Promise<EchoServer> {
  return startServerProcess(join(__dirname, `${kind}-echo-server.ts`));
}

/** Runs a TypeScript program that sends its port to its parent. */
export function startServerProcess(path: string, args: readonly string[] = []): Promise<EchoServer> {
  const child = fork(path, args, { execArgv: ['--require', TYPESCRIPT_LOADER] });
  return new Promise((resolve, reject) => {
    child.once('message', (port: number) =>
      resolve({ address: `127.0.0.1:${port}`, pid: child.pid!, stop: () => child.kill('SIGKILL') }),
    );
    child.once('error', reject);
    child.once('exit', (code) => reject(new Error(`${path} ended with status ${code} before it listened.`)));
  });
}
