/** A real nginx with the configuration in deploy/nginx. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { type NodeProcess } from '../../src/bench/node-process';

/** Debian installs nginx outside the PATH of ordinary users. */
export const NGINX = existsSync('/usr/sbin/nginx') ? '/usr/sbin/nginx' : 'nginx';

export interface Nginx {
  readonly rpc: string;
  readonly httpPort: number;
  stop(): Promise<void>;
}

/** Starts nginx in front of up to three nodes, with its files under `parent`. `edit` can change the configuration. */
export async function startNginx(
  nodes: readonly NodeProcess[],
  parent: string,
  edit = (text: string): string => text,
): Promise<Nginx> {
  const [rpcPort, httpPort] = (await freePorts(2)) as [number, number];
  const rpc = `127.0.0.1:${rpcPort}`;
  const addresses: Record<string, string> = {
    9300: rpc,
    9000: `127.0.0.1:${httpPort}`,
  };
  for (let i = 0; i < 3; i++) {
    const node = nodes[i % nodes.length]!;
    addresses[8300 + 10 * i] = node.addresses.rpc;
    addresses[8000 + 10 * i] = node.addresses.http;
  }
  const shipped = readFileSync(join(__dirname, '../../deploy/nginx/ledger-node.conf'), 'utf8');
  const servers = edit(shipped).replace(/127\.0\.0\.1:(\d+)/g, (address, port: string) => addresses[port] ?? address);
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
  const folder = mkdtempSync(join(parent, 'nginx-'));
  writeFileSync(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {} http { access_log off; ${paths.join(' ')}\n${servers}}`,
  );
  const child = spawn(NGINX, ['-p', folder, '-c', 'nginx.conf', '-e', 'error.log'], { stdio: 'ignore' });
  const exit = once(child, 'exit');
  // nginx writes its process id after it has opened its ports.
  await nodes[0]!.until('nginx to listen', 60_000, async () => {
    if (child.exitCode !== null) throw new Error(readFileSync(join(folder, 'error.log'), 'utf8'));
    return existsSync(join(folder, 'nginx.pid'));
  });
  return {
    rpc,
    httpPort,
    async stop() {
      child.kill('SIGKILL');
      await exit;
    },
  };
}
