/** NATS JetStream, driven by its Go client: every server has a replica of the stream, and syncs each write to disk. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePorts } from '../../src/bench/free-ports';
import { type Rate, STREAM_RECORDS, VALUE_BYTES } from '../load/load';
import { type Peer, type PeerCluster, type PeerOptions } from './peer';
import { PeerProcess } from './peer-process';

const run = promisify(execFile);
const FILL_IN_FLIGHT = 1_024;

export const nats: Peer = { title: 'NATS', program: { name: 'nats-server', versionArgument: '--version' }, start };

async function start(options: PeerOptions): Promise<PeerCluster> {
  const { folder, signal } = options;
  const generator = join(folder, 'nats-load');
  await run('go', ['build', '-o', generator, '.'], { cwd: join(__dirname, 'nats-load'), signal }).catch(
    (error: Error) => {
      throw new Error(`The load generator for NATS needs Go, and could not be built: ${error.message}`);
    },
  );
  const { urls, processes } = await startServers(options);
  return {
    async prepare({ operation, inFlight }) {
      const stream = `${operation}-${inFlight}`;
      const common = ['-servers', urls, '-stream', stream, '-value-bytes', VALUE_BYTES, '-records', STREAM_RECORDS];
      const generate = async (...args: (string | number)[]): Promise<string> =>
        (await run(generator, [...common, ...args].map(String), { signal })).stdout;
      await processes[0]!.until('a stream', () => generate('create'));
      if (operation === 'consume') await generate('-in-flight', FILL_IN_FLIGHT, 'fill');
      const command = operation === 'consume' ? 'consume' : 'publish';
      return async (seconds) =>
        JSON.parse(await generate('-in-flight', inFlight, '-seconds', seconds, command)) as Rate;
    },
    async close() {
      await Promise.all(processes.map((child) => child.kill()));
    },
  };
}

async function startServers({
  nodes,
  folder,
  command,
}: PeerOptions): Promise<{ urls: string; processes: PeerProcess[] }> {
  const ports = await freePorts(nodes * 2);
  const servers = Array.from({ length: nodes }, (_, i) => ({
    name: `nats-${i + 1}`,
    client: `127.0.0.1:${ports[i * 2]}`,
    cluster: `127.0.0.1:${ports[i * 2 + 1]}`,
  }));
  const routes = servers.map(({ cluster }) => `nats://${cluster}`);
  const processes = servers.map(({ name, client, cluster }) => {
    const file = join(folder, `${name}.json`);
    const config = {
      server_name: name,
      listen: client,
      // Without `sync_interval` (NATS 2.10 and later), a server acknowledges a message before it is on disk.
      jetstream: { store_dir: join(folder, name), sync_interval: 'always' },
      ...(nodes === 1 ? {} : { cluster: { name: 'bench', listen: cluster, routes } }),
    };
    writeFileSync(file, JSON.stringify(config));
    return PeerProcess.start(command, ['--config', file], join(folder, `${name}.log`));
  });
  return { urls: servers.map(({ client }) => `nats://${client}`).join(','), processes };
}
