/** What a node uploads when it stops after its peers. */
import { FIRST_STREAM_GROUP } from '../../src/ledger/metadata/catalog-table';
import { ArchivingNode, INTERVAL_MS, ScriptedGroup } from './archiving-node';

async function stop({ archiver }: ArchivingNode): Promise<void> {
  await archiver.beginStop();
  await archiver.stop();
}

test('a leader that has stepped down uploads its partition and its stream', async () => {
  const node = new ArchivingNode([new ScriptedGroup(), new ScriptedGroup(FIRST_STREAM_GROUP)]);
  await node.pass(INTERVAL_MS, 2);
  for (const group of node.groups) {
    group.append(2);
    group.replica.isLeader = false;
  }
  await node.pass(INTERVAL_MS);
  await stop(node);
  expect(node.groups.map((group) => node.archivedIndex(group))).toEqual([3, 3]);
  expect([await node.damage(), node.events.warn.mock.calls]).toEqual([[], []]);
});

test.each([0, FIRST_STREAM_GROUP])('a node without a leader warns of unapplied entries in group %i', async (id) => {
  const groups = [new ScriptedGroup(), new ScriptedGroup(FIRST_STREAM_GROUP)];
  const leader = new ArchivingNode(groups);
  await leader.pass(INTERVAL_MS, 2);
  const group = groups.find((one) => one.id === id)!;
  Object.assign(group.replica, { isLeader: false, leaderId: '' });
  Object.assign(group.log, { lastIndex: 2 });
  const node = new ArchivingNode(groups, leader.store);
  await node.pass(INTERVAL_MS);
  await stop(node);
  expect(node.events.warn).toHaveBeenCalledWith({}, expect.stringContaining('not archived yet'));
});

test('a node whose state has diverged uploads nothing', async () => {
  const node = await ArchivingNode.withHistory();
  node.group.append(2);
  node.group.quarantine.reason = 'diverged';
  await stop(node);
  expect((await node.log.extent())?.last.index).toBe(13);
});

test('an upload that waits for a majority does not hold back the last one', async () => {
  const node = await ArchivingNode.withHistory();
  node.group.append(2);
  node.group.replica.linearizable.mockReturnValue(new Promise(() => undefined));
  await node.pass(INTERVAL_MS);
  await stop(node);
  expect((await node.log.extent())?.last.index).toBe(15);
});

test.each([true, false])('the only node with another partition has stopped; it was heard: %s', async (wasHeard) => {
  const first = new ArchivingNode([new ScriptedGroup(0), new ScriptedGroup(1)], undefined, undefined, false, 2);
  await first.pass(INTERVAL_MS, 2);
  const last = new ArchivingNode(undefined, first.store, undefined, false, 2);
  last.group.replica.isLeader = false;
  last.peerAnswers = { matchingPartitions: [1] };
  await last.pass(INTERVAL_MS, 2);
  first.groups[1]!.append(2);
  await stop(first);
  last.peerAnswers = {};
  const [indexes] = first.tellPeers.mock.lastCall!;
  if (wasHeard) indexes.forEach((index, partition) => last.archiver.history.addConfirmed(partition, index));
  last.group.append(1);
  await stop(last);
  expect((await last.log.extent())?.last.index).toBe(wasHeard ? 2 : 1);
  expect(JSON.stringify(last.events.warn.mock.calls).includes('not archived yet')).toBe(!wasHeard);
});
