import { Rules } from '../../../src/ledger/rules-versions';
import { NodesInProcess } from '../node-in-process';
import { changeCatalog, portOf, produceOnce, valuesIn } from './streams';
import { eventually } from '../../support/until';

const NAMES = ['a', 'b', 'c'];
const TIMEOUT_MS = 100_000;

/** A node in this process goes on running after its removal, like one that never learns of it. */
test(
  'a partition replaces a leader that was removed from the cluster and keeps running',
  async () => {
    const nodes = new NodesInProcess({ partitions: '3' });
    const { cluster } = await nodes.start('a', new Rules()).then(() => portOf(nodes.node('a')));
    const partitions = () => cluster.status({ placement: true }).placement?.partitions ?? [];
    try {
      for (const name of NAMES.slice(1)) await nodes.start(name, new Rules());
      // The partitions 1 and 2 get different leaders, so at least one of them is not a.
      const findLeader = (): string | undefined => {
        const [, one, two] = partitions();
        const isSettled =
          [one, two].every((view) => view?.nodes.length === 3 && view.leader !== '') && one!.leader !== two!.leader;
        return isSettled ? (one!.leader === 'a' ? two! : one!).leader : undefined;
      };
      const removed = await eventually('two leaders', findLeader, TIMEOUT_MS);
      await cluster.removeMember(removed, TIMEOUT_MS);
      const hasLeft = (): boolean => partitions().every(({ nodes: members }) => members.length === 2);
      await eventually('two members in every partition', hasLeft, TIMEOUT_MS);
      expect(partitions().flatMap(({ nodes: members }) => members)).not.toContain(removed);
    } finally {
      await nodes.close();
    }
  },
  4 * TIMEOUT_MS,
);

test(
  'the first node is removed only when a second one votes in the partitions of the ledger and of a stream',
  async () => {
    const nodes = new NodesInProcess({ partitions: '3' });
    try {
      await nodes.start('a', new Rules());
      const first = portOf(nodes.node('a'));
      await eventually('the partitions', () => first.ledger.barrier({ level: 'LINEARIZABLE' }, 1_000).then(() => true));
      await changeCatalog(first, { kind: 'create_stream', name: 'orders', partitions: 16 });
      const groups = first.ledger.reader.catalog.stream('orders')!.partitions.map(({ group }) => group);
      for (const group of groups) await produceOnce(first.streams.group(group), 'before');
      await nodes.start('b', new Rules());
      const second = portOf(nodes.node('b'));
      const isVoter = ({ suffrage }) => suffrage === 'voter';
      await eventually('two voters', () => second.cluster.members().filter(isVoter).length === 2, TIMEOUT_MS);
      await second.cluster.removeMember('a', TIMEOUT_MS);
      const partitions = () => second.cluster.status({ placement: true }).placement?.partitions ?? [];
      const hasMoved = (): boolean => partitions().every(({ nodes: members }) => members.join() === 'b');
      await eventually('only b in every partition', hasMoved, TIMEOUT_MS);
      for (const group of groups) {
        await produceOnce(second.streams.group(group), 'after');
        expect(await valuesIn(second.streams.group(group))).toEqual(['before', 'after']);
      }
    } finally {
      await nodes.close();
    }
  },
  4 * TIMEOUT_MS,
);
