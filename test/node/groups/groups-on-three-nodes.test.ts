import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Rules } from '../../../src/ledger/rules-versions';
import { FIRST_STREAM_GROUP } from '../../../src/ledger/metadata/catalog-table';
import { NodesInProcess } from '../node-in-process';
import { changeCatalog, portOf, produce, produceOnce, valuesIn } from './streams';
import { eventually } from '../../support/until';

const NAMES = ['a', 'b', 'c'];
const PARTITIONS = 4;
const GROUPS = Array.from({ length: PARTITIONS }, (_, i) => FIRST_STREAM_GROUP + i);

describe('the groups of a stream', () => {
  const nodes = new NodesInProcess();
  const port = (name: string) => portOf(nodes.node(name));
  const folders = (name: string) => readdirSync(join(nodes.folder, name, 'groups')).sort();

  beforeAll(async () => {
    for (const name of NAMES) await nodes.start(name, new Rules());
    await nodes.untilVoters('a', NAMES.length);
    await nodes.untilAll('the newest rules', ({ rulesVersion }) => rulesVersion >= 3);
  }, 600_000);
  afterAll(() => nodes.close(), 300_000);

  test('open on the nodes that the catalog names, and accept writes through each of them', async () => {
    await changeCatalog(port('b'), { kind: 'create_stream', name: 'orders', partitions: PARTITIONS });
    for (const group of GROUPS) {
      for (const name of NAMES) {
        const written = () => produceOnce(port(name).streams.group(group), `${group} by ${name}`);
        expect(await eventually(`group ${group} on ${name}`, written)).toBe(NAMES.indexOf(name));
      }
    }
    expect(port('a').ledger.reader.catalog.stream('orders')?.partitions).toHaveLength(PARTITIONS);
    expect(() => port('a').streams.group(FIRST_STREAM_GROUP + PARTITIONS)).toThrow(/has no group/);
  }, 600_000);

  test('are there after a restart, with everything that was acknowledged', async () => {
    for (const name of NAMES) {
      await nodes.stop(name);
      await nodes.start(name, new Rules());
      for (const group of GROUPS) {
        const values = await eventually(`group ${group} on ${name}`, () => valuesIn(port(name).streams.group(group)));
        expect(values).toEqual(NAMES.map((writer) => `${group} by ${writer}`));
      }
    }
  }, 600_000);

  test('leave no file behind when the stream is deleted, even on a node that was down', async () => {
    await nodes.stop('c');
    await changeCatalog(port('a'), { kind: 'delete_stream', name: 'orders' });
    await eventually('the folders to go', () => folders('a').length === 1 && folders('b').length === 1);
    expect(folders('c')).toHaveLength(1 + PARTITIONS);
    expect(() => port('a').streams.group(FIRST_STREAM_GROUP)).toThrow(/has no group/);
    await nodes.start('c', new Rules());
    await eventually('the folders to go on the node that was down', () => folders('c').length === 1);
    expect(existsSync(join(nodes.folder, 'c', 'groups', '0'))).toBe(true);
  }, 600_000);

  test('have new numbers when the name is used again', async () => {
    await changeCatalog(port('a'), { kind: 'create_stream', name: 'orders', partitions: 1 });
    const group = FIRST_STREAM_GROUP + PARTITIONS;
    expect(port('a').ledger.reader.catalog.stream('orders')?.partitions).toMatchObject([{ group }]);
    await eventually('the new group', async () => (await produce(port('a').streams.group(group), 'new')) === 0);
    expect(await valuesIn(port('a').streams.group(group))).toEqual(['new']);
  }, 600_000);
});
