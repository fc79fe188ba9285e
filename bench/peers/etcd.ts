/** etcd: one `Put` for each transfer, sent to the leader. */
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import { freePorts } from '../../src/bench/free-ports';
import { httpGet } from '../../src/bench/http-get';
import { type LoadResult, runClosedLoop } from '../../src/bench/load/closed-loop';
import { VALUE_BYTES } from '../load/load';
import { type Peer, type PeerCluster, type PeerOptions } from './peer';
import { PeerProcess } from './peer-process';

const PUT = '/etcdserverpb.KV/Put';
const KEY_BYTES = 16;
/** Protobuf tags of a PutRequest, in which field 1 is the key and field 2 the value. */
const KEY_FIELD = 0x0a;
const VALUE_FIELD = 0x12;
const HTTP_TIMEOUT_MS = 1_000;

export const etcd: Peer = {
  title: 'etcd, called from Node.js',
  program: { name: 'etcd', versionArgument: '--version' },
  start,
};

async function start({ nodes, folder, command, signal }: PeerOptions): Promise<PeerCluster> {
  const ports = await freePorts(nodes * 2);
  const members = Array.from({ length: nodes }, (_, i) => ({
    name: `etcd-${i + 1}`,
    client: `127.0.0.1:${ports[i * 2]}`,
    peer: `http://127.0.0.1:${ports[i * 2 + 1]}`,
  }));
  const cluster = members.map(({ name, peer }) => `${name}=${peer}`).join(',');
  const processes = members.map(({ name, client, peer }) => {
    const urls = ['--listen-client-urls', `http://${client}`, '--advertise-client-urls', `http://${client}`];
    const peers = ['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer, '--initial-cluster', cluster];
    const memberFlags = ['--name', name, '--data-dir', join(folder, name), '--log-level', 'error'];
    return PeerProcess.start(command, [...memberFlags, ...urls, ...peers], join(folder, `${name}.log`));
  });
  const close = async (): Promise<void> => {
    await Promise.all(processes.map((child) => child.kill()));
  };
  try {
    const leader = await processes[0]!.until('a leader', () => leaderOf(members.map(({ client }) => client)));
    const client = new Client(leader, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
    return {
      async prepare({ inFlight }) {
        return (seconds) => load(client, inFlight, seconds, signal);
      },
      close: async () => {
        client.close();
        await close();
      },
    };
  } catch (error) {
    await close();
    throw error;
  }
}

async function leaderOf(addresses: readonly string[]): Promise<string | undefined> {
  for (const address of addresses) {
    const { text } = await httpGet(address, '/metrics', HTTP_TIMEOUT_MS);
    if (/^etcd_server_is_leader 1$/m.test(text)) return address;
  }
  return undefined;
}

function load(client: Client, inFlight: number, seconds: number, signal: AbortSignal): Promise<LoadResult> {
  const value = Buffer.alloc(VALUE_BYTES, 'x');
  const call = (n: number): Promise<number> =>
    new Promise((resolve, reject) => {
      const key = `${inFlight}-${n}`.padStart(KEY_BYTES, '0');
      client.makeUnaryRequest(
        PUT,
        encodePut,
        (bytes: Buffer) => bytes,
        { key, value },
        (error) => (error ? reject(error) : resolve(1)),
      );
    });
  return runClosedLoop({ inFlight, seconds, signal, call });
}

function encodePut({ key, value }: { readonly key: string; readonly value: Buffer }): Buffer {
  // A length of 128 or more takes two bytes as a varint.
  const length = [(value.length & 0x7f) | 0x80, value.length >>> 7];
  return Buffer.concat([
    Buffer.from([KEY_FIELD, key.length]),
    Buffer.from(key),
    Buffer.from([VALUE_FIELD, ...length]),
    value,
  ]);
}
