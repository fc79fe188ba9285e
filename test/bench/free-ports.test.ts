import { createServer } from 'node:net';
import { once } from 'node:events';
import { freePorts } from '../../src/bench/free-ports';

describe('freePorts', () => {
  test('returns distinct ports that can be bound', async () => {
    const ports = await freePorts(6);
    expect(new Set(ports).size).toBe(6);
    for (const port of ports) {
      const server = createServer().listen(port, '127.0.0.1');
      await once(server, 'listening');
      server.close();
      await once(server, 'close');
    }
  });

  test('never returns a port twice, or a port of another Jest worker', async () => {
    const worker = process.env['JEST_WORKER_ID'];
    const ports: number[] = [];
    try {
      for (const id of ['3', '4', '3', '4']) {
        process.env['JEST_WORKER_ID'] = id;
        ports.push(...(await freePorts(60)));
      }
    } finally {
      process.env['JEST_WORKER_ID'] = worker;
    }
    expect(new Set(ports).size).toBe(240);
    const [third, fourth] = [0, 60].map((from) => [
      ...ports.slice(from, from + 60),
      ...ports.slice(from + 120, from + 180),
    ]);
    expect(Math.max(...third!)).toBeLessThan(Math.min(...fourth!));
  });

  test('refuses invalid counts', async () => {
    await expect(freePorts(-1)).rejects.toThrow(RangeError);
    await expect(freePorts(65)).rejects.toThrow('must be from 0 to 64');
  });
});
