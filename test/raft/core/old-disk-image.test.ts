import { Cluster } from './cluster';
import { entry, id, MemoryLog } from './memory-log';
import { Solo } from './solo';

/** Tests a node that starts from an earlier, intact copy of its own disk, and so knows of no loss. */

const END_OF_TERM = Number.MAX_SAFE_INTEGER;
const logOf = (terms: number[]) =>
  new MemoryLog(
    { index: 0, term: 0 },
    terms.map((term, n) => entry(n + 1, term)),
  );
const bounds = (solo: Solo) => solo.readies.flatMap(({ lossBound }) => lossBound ?? []);

function grants(solo: Solo, lastIndex: number, lastTerm: number): boolean {
  solo.forget();
  solo.hear(3, 'vote', { term: solo.core.status().term + 1, lastIndex, lastTerm, transfer: true });
  solo.sync();
  return solo.sent('voteResp').some(({ reject }) => !reject);
}

test('it stores a bound before it tells the leader, and then votes for no log of that term', () => {
  const solo = new Solo([1, 2, 3], {}, logOf([1, 1, 2]));
  solo.hear(2, 'heartbeat', { term: 2, commit: 5, context: 0 });
  expect([bounds(solo), solo.sent('appendResp')]).toEqual([[{ index: END_OF_TERM, term: 2 }], []]);
  solo.sync();
  expect(solo.sent('appendResp')).toMatchObject([{ reject: true, lost: true, hintIndex: 3 }]);
  expect([grants(solo, 6, 2), grants(solo, 6, 3)]).toEqual([false, true]);
});

test('the bound covers what the leader committed with the lost acknowledgements after its heartbeat', () => {
  const solo = new Solo([1, 2, 3], {}, logOf([1, 1, 2]));
  solo.hear(2, 'heartbeat', { term: 2, commit: 4, context: 0 });
  solo.hear(2, 'append', { term: 2, prevIndex: 3, prevTerm: 2, entries: [entry(4, 2)], commit: 6 });
  solo.sync();
  expect(bounds(solo).at(-1)).toEqual({ index: 6, term: 2 });
  expect([grants(solo, 5, 2), grants(solo, 6, 2)]).toEqual([false, true]);
});

test('it does not commit its own entries of an older term in place of those that it has lost', () => {
  const solo = new Solo([1, 2, 3], {}, logOf([1, 1, 1, 1]));
  for (let i = 0; i < 5; i++) solo.hear(2, 'heartbeat', { term: 2, commit: 3, context: 0 });
  solo.sync();
  expect(solo.core.status().commit).toBe(0);
  expect(solo.sent('appendResp')).toMatchObject([{ reject: true, lost: true, hintIndex: 0 }]);
});

test('under a new leader, which cannot reveal the loss, it votes for no log that lacks committed entries', () => {
  const solo = new Solo([1, 2, 3], {}, logOf([1, 1]));
  solo.hear(2, 'append', { term: 2, prevIndex: 6, prevTerm: 2, entries: [], commit: 5 });
  expect([grants(solo, 4, 1), grants(solo, 5, 1)]).toEqual([false, true]);
});

test.each([0, 1, 2, 9])('it catches up from the image of a deposed leader with %i uncommitted entries', (extra) => {
  for (let seed = 1; seed <= 10; seed++) {
    const cluster = new Cluster(3, { seed });
    cluster.makeLeader(1);
    cluster.run(5);
    cluster.partition([1], [2, 3]);
    for (let i = 0; i < extra; i++) cluster.propose(1, `never committed ${i}`);
    cluster.run(5);
    const { disk } = cluster.node(1);
    const image = { ...disk, log: disk.log.copy() };
    cluster.run(100);
    cluster.propose(cluster.leaders()[0]!, 'a');
    cluster.heal();
    cluster.converge();
    cluster.crash(1);
    Object.assign(disk, image);
    cluster.restart(1);
    cluster.run(60);
    expect(cluster.applied.get(id(1))).toEqual(['a']);
    expect([cluster.status(1).mayHaveLost, disk.lost]).toEqual([false, undefined]);
  }
});
