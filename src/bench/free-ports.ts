import { once } from 'node:events';
import { randomInt } from 'node:crypto';
import { createSocket, type Socket } from 'node:dgram';
import { createServer, type Server } from 'node:net';
import { errorCode } from '../platform/error-text';

const MAX_PORTS = 64;
/**
 * The first port of the range. The range lies below the ephemeral ports (from 32768 on Linux, from 49152 elsewhere),
 * because an outgoing connection could take an ephemeral port before the server binds it. The range starts above port
 * 10080, because browsers block that port.
 */
const MIN_PORT = 10_100;
const MAX_PORT = 32_767;
/**
 * The port range is divided into this many slices for Jest's workers. The workers run in parallel and are numbered from
 * 1.
 */
const WORKER_SLICES = 16;

/**
 * Ports that were already handed out. A port is never handed out twice, because its server may be stopped only
 * temporarily.
 */
const allocatedPorts = new Set<number>();

/**
 * Finds ports of 127.0.0.1 that are free for both TCP and UDP. Each port is kept open until enough have been found, so
 * that the ports are distinct. An unrelated process may still take a port before it is used. No other test gets the
 * same port, even in another Jest worker.
 */
export async function freePorts(count: number): Promise<number[]> {
  if (!Number.isInteger(count) || count < 0 || count > MAX_PORTS) {
    throw new RangeError(`The number of ports must be from 0 to ${MAX_PORTS}, not ${count}.`);
  }
  const [lowest, end] = portRangeOf(Number(process.env['JEST_WORKER_ID'] ?? 0));
  if (allocatedPorts.size > (end - lowest) / 4) allocatedPorts.clear();
  const boundSockets: (Server | Socket)[] = [];
  const ports: number[] = [];
  try {
    for (let attempt = 0; ports.length < count; attempt++) {
      if (attempt > count + MAX_PORTS)
        throw new Error(`Could not find ${count} ports of 127.0.0.1 that are free for both TCP and UDP.`);
      const port = randomInt(lowest, end);
      if (allocatedPorts.has(port)) continue;
      const server = await unlessInUse(createServer().listen(port, '127.0.0.1'));
      if (server === undefined) continue;
      boundSockets.push(server);
      const socket = await unlessInUse(createSocket('udp4').bind(port, '127.0.0.1'));
      if (socket === undefined) continue;
      boundSockets.push(socket);
      ports.push(port);
      allocatedPorts.add(port);
    }
  } finally {
    await Promise.all(boundSockets.map((handle) => new Promise<void>((resolve) => handle.close(() => resolve()))));
  }
  return ports;
}

/** Returns this process's port range, with an exclusive end. `worker` is 0 outside Jest. */
function portRangeOf(worker: number): [lowest: number, end: number] {
  if (worker === 0) return [MIN_PORT, MAX_PORT + 1];
  const size = Math.floor((MAX_PORT + 1 - MIN_PORT) / WORKER_SLICES);
  const lowest = MIN_PORT + (worker % WORKER_SLICES) * size;
  return [lowest, lowest + size];
}

/** Waits until the server or socket is bound. Returns undefined if its port is in use. */
async function unlessInUse<T extends Server | Socket>(binding: T): Promise<T | undefined> {
  try {
    await once(binding, 'listening');
    return binding;
  } catch (error) {
    binding.close();
    if (errorCode(error) === 'EADDRINUSE') return undefined;
    throw error;
  }
}
