import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Rules } from '../../../src/ledger/rules-versions';
import { BackupReader } from '../../../src/raft/backup';
import { NodesInProcess } from '../node-in-process';
import { changeCatalog, portOf, produceOnce, valuesIn } from './streams';
import { eventually } from '../../support/until';

const PARTITIONS = 6;
/** Groups move one at a time, each in several one-second steps, which take longer on a busy machine. */
const TIMEOUT_MS = 300_000;

describe('the groups of a stream, when nodes come and go', () => {
  const nodes = new NodesInProcess();
  const port = (name: string) => portOf(nodes.node(name));
  const partitions = (name: string) => port(name).ledger.reader.catalog.stream('orders')?.partitions ?? [];
  const idOf = (name: string) => port(name).cluster.info.nodeId;
  const has = (name: string, group: number) => existsSync(join(nodes.folder, name, 'groups', String(group), 'log'));
  let written = 0;

  /** Writes to each partition through each node, and reads everything back through the next node. */
  async function writeAndRead(names: readonly string[]): Promise<void> {
    for (const { group } of partitions('a')) {
      for (const name of names) await produceOnce(port(name).streams.group(group), `${written++}`);
    }
    for (const [i, { group }] of partitions('a').entries()) {
      const reader = names[i % names.length] as string;
      const values = (await valuesIn(port(reader).streams.group(group))).map(Number);
      expect(values).toEqual([...values].sort((x, y) => x - y));
      expect(values.at(-1)).toBe(written - 1 - (PARTITIONS - 1 - i) * names.length);
    }
  }

  /** Returns the number of groups on each node, once the logs match the catalog and every group has three replicas. */
  const spread = (names: readonly string[]) =>
    eventually(
      `three copies of each group on ${names.join(', ')}`,
      () => {
        const groups = partitions('a');
        const isThere = groups.every(({ group, members }) =>
          names.every((name) => has(name, group) === members.includes(idOf(name))),
        );
        const counts = names.map((name) => groups.filter(({ members }) => members.includes(idOf(name))).length);
        const isEven = Math.max(...counts) - Math.min(...counts) < 2;
        return isThere && isEven && counts.reduce((sum, count) => sum + count) === 3 * PARTITIONS && counts;
      },
      TIMEOUT_MS,
    );

  beforeAll(async () => {
    await nodes.start('a', new Rules());
    await nodes.untilAll('the newest rules', ({ rulesVersion }) => rulesVersion >= 3);
  }, 600_000);
  afterAll(() => nodes.close(), 300_000);

  test('get more replicas when a single-node cluster grows', async () => {
    await changeCatalog(port('a'), { kind: 'create_stream', name: 'orders', partitions: PARTITIONS });
    await writeAndRead(['a']);
    for (const name of ['b', 'c']) await nodes.start(name, new Rules());
    expect(await spread(['a', 'b', 'c'])).toEqual([PARTITIONS, PARTITIONS, PARTITIONS]);
    await writeAndRead(['a', 'b', 'c']);
  }, 600_000);

  test('move a share to a new node, and the others forward to it and free their disks', async () => {
    await nodes.start('d', new Rules());
    expect((await spread(['a', 'b', 'c', 'd'])).sort()).toEqual([4, 4, 5, 5]);
    await writeAndRead(['a', 'b', 'c', 'd']);
  }, 600_000);

  test('are all in a backup of any node, though another stream is deleted meanwhile', async () => {
    await changeCatalog(port('a'), { kind: 'create_stream', name: 'gone', partitions: 3 });
    const wanted = partitions('a').map(({ group }) => group);
    expect(wanted.some((group) => !has('a', group))).toBe(true);
    const backup = await port('a').cluster.backup(TIMEOUT_MS);
    async function* bytes(): AsyncGenerator<Buffer, void, undefined> {
      let isFirst = true;
      for await (const piece of backup?.bytes ?? []) {
        if (isFirst) await changeCatalog(port('b'), { kind: 'delete_stream', name: 'gone' });
        isFirst = false;
        yield piece;
      }
    }
    const found: [number, number][] = [];
    const first: BackupReader = await BackupReader.open(bytes());
    for (let reader: BackupReader | undefined = first; reader; reader = await reader.next()) {
      for await (const piece of reader.snapshot()) void piece;
      for await (const entries of reader.entries()) void entries;
      if (wanted.includes(reader.header.group)) found.push([reader.header.group, reader.header.nextOffset]);
    }
    await backup?.close();
    expect(found).toEqual(wanted.map((group) => [group, written / PARTITIONS]));
    await eventually('the deleted groups to go', () => !has('a', Math.max(...wanted) + 1));
  }, 600_000);

  test('go to the others when a node is removed', async () => {
    await port('a').cluster.removeMember('d', 60_000);
    await nodes.stop('d');
    expect(await spread(['a', 'b', 'c'])).toEqual([PARTITIONS, PARTITIONS, PARTITIONS]);
    await writeAndRead(['a', 'b', 'c']);
  }, 600_000);

  test('are not stuck when a node is removed while a group moves to it', async () => {
    await nodes.start('e', new Rules());
    const isGiven = () => partitions('a').some(({ members }) => members.includes(idOf('e')));
    await eventually('the first group to be given to the new node', isGiven, TIMEOUT_MS);
    await port('a').cluster.removeMember('e', 60_000);
    await nodes.stop('e');
    expect(await spread(['a', 'b', 'c'])).toEqual([PARTITIONS, PARTITIONS, PARTITIONS]);
    await writeAndRead(['a', 'b', 'c']);
  }, 600_000);

  test('come back to a node that has lost its disk, and to one that has lost its votes', async () => {
    const disk = join(nodes.folder, 'c');
    const losses = [
      () => rmSync(disk, { recursive: true }),
      () => writeFileSync(join(disk, 'groups', String(partitions('a')[0]?.group), 'vote'), Buffer.alloc(1024, 7)),
    ];
    for (const lose of losses) {
      const before = idOf('c');
      await nodes.stop('c');
      lose();
      await nodes.start('c', new Rules());
      expect(idOf('c')).not.toBe(before);
      expect(await spread(['a', 'b', 'c'])).toEqual([PARTITIONS, PARTITIONS, PARTITIONS]);
      await writeAndRead(['a', 'b', 'c']);
    }
  }, 900_000);

  test('have evenly spread leaders', async () => {
    const leaders = () =>
      Promise.all(['a', 'b', 'c'].map(async (name) => (await nodes.groupsLedBy(name)).filter((group) => group > 0)));
    const look = async () => {
      const counts = (await leaders()).map(({ length }) => length);
      return counts.every((count) => count === PARTITIONS / 3) && counts;
    };
    const led = await eventually('each node to lead two groups', look, TIMEOUT_MS);
    expect(led).toEqual([2, 2, 2]);
  }, 600_000);
});
