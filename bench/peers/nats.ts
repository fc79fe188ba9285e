/** NATS JetStream: one message for each transfer, in a stream that every server replicates and syncs to disk. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { jetstream, type JetStreamClient, jetstreamManager, StorageType } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { freePorts } from '../../src/bench/free-ports';
import { type LoadResult, runClosedLoop } from '../../src/bench/load/closed-loop';
import { type Peer, type PeerCluster, type PeerOptions, SINGLE_STEPS, VALUE_BYTES } from './peer';
import { PeerProcess } from './peer-process';

const SUBJECT = 'transfers';

export const nats: Peer = { command: 'nats-server', steps: SINGLE_STEPS, start };

async function start({ nodes, folder, command, signal }: PeerOptions): Promise<PeerCluster> {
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
  let connection: NatsConnection | undefined;
  const close = async (): Promise<void> => {
    await connection?.close();
    await Promise.all(processes.map((child) => child.kill()));
  };
  try {
    const addresses = servers.map(({ client }) => client);
    const connected = await processes[0]!.until('a connection', () => connect({ servers: addresses }));
    connection = connected;
    await processes[0]!.until('a stream', () => createStream(connected, nodes));
    const stream = jetstream(connected);
    return { run: (inFlight, seconds) => load(stream, inFlight, seconds, signal), close };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Creates the stream. This fails until the servers have found each other. */
async function createStream(connection: NatsConnection, nodes: number): Promise<true> {
  const manager = await jetstreamManager(connection);
  const storage = StorageType.File;
  await manager.streams.add({ name: SUBJECT, subjects: [SUBJECT], num_replicas: nodes, storage });
  return true;
}

function load(stream: JetStreamClient, inFlight: number, seconds: number, signal: AbortSignal): Promise<LoadResult> {
  const value = Buffer.alloc(VALUE_BYTES, 'x');
  const call = async (): Promise<number> => {
    await stream.publish(SUBJECT, value);
    return 1;
  };
  return runClosedLoop({ inFlight, seconds, signal, call });
}
