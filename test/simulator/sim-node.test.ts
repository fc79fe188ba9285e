import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { REPAIRS } from './sim-node';
import { Simulation } from './simulation';

const SOURCES = ['log-repair.ts', 'group-recovery.ts'].map((name) =>
  readFileSync(resolve(__dirname, '../../src/group/storage', name), 'utf8'),
);

test.each(REPAIRS)('the program logs "%s" with the words "%s", by which the simulator notices it', (_kind, words) => {
  const logged = SOURCES.flatMap((text) => text.match(/'[^'\n]*'/g) ?? []);
  expect(logged.filter((text) => text.includes(words))).not.toEqual([]);
});

test('a sync also fails if the file has been unlinked', async () => {
  const sim = new Simulation({ seed: 1, nodes: 3, seconds: 1 });
  const node = sim.nodes[0]!;
  node.boot();
  await sim.until('identity', 5, () => node.id !== '');
  let failure: unknown;
  const syncNameless = async (): Promise<void> => {
    await node.disk.makeDirectory('/d');
    const file = await node.disk.open('/d/f', 'create');
    await node.disk.unlink('/d/f');
    node.failNextSync = true;
    await file.sync();
  };
  syncNameless().catch((error: unknown) => (failure = error));
  await sim.until('failure', 5, () => failure !== undefined);
  expect(failure).toMatchObject({ name: 'FileSystemError', code: 'EIO' });
});
