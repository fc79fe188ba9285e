import { Rules } from '../../../src/ledger/rules-versions';
import { NodesInProcess } from '../node-in-process';
import { changeCatalog, portOf, produceOnce, valuesIn } from './streams';
import { eventually } from '../../support/until';

const NAMES = ['a', 'b', 'c', 'd', 'e'];
const TIMEOUT_MS = 100_000;

test(
  'a dead node cannot be removed while a stream has no majority without it',
  async () => {
    const nodes = new NodesInProcess({ 'election-timeout': '1s-2s' });
    try {
      for (const name of NAMES) await nodes.start(name, new Rules());
      await nodes.untilVoters('a', NAMES.length);
      const first = portOf(nodes.node('a'));
      await changeCatalog(first, { kind: 'create_stream', name: 'orders', partitions: 1 });
      const partition = () => first.ledger.reader.catalog.stream('orders')!.partitions[0]!;
      await produceOnce(first.streams.group(partition().group), 'before');
      const { group, members } = partition();
      const holders = NAMES.filter((name) => members.includes(portOf(nodes.node(name)).cluster.info.nodeId));
      const [lost = '', returning = ''] = holders;
      const asked = portOf(nodes.node(NAMES.find((name) => !holders.includes(name))!));
      await eventually('the placement', () => asked.ledger.reader.catalog.group(group)?.members.length === 3);
      for (const name of [lost, returning]) await nodes.stop(name);
      await expect(asked.cluster.removeMember(lost, 1_000)).rejects.toThrow(/Partition 0 of the stream "orders"/);
      await nodes.start(returning, new Rules());
      await asked.cluster.removeMember(lost, TIMEOUT_MS);
      await produceOnce(asked.streams.group(group), 'after');
      expect(await valuesIn(asked.streams.group(group))).toEqual(['before', 'after']);
    } finally {
      await nodes.close();
    }
  },
  4 * TIMEOUT_MS,
);
