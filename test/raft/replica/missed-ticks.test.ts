import { B, C, LoneReplica } from './lone-replica';

test('a leader whose event loop is slow sends heartbeats in every iteration, and stays in office', async () => {
  const node = new LoneReplica([B, C]);
  await node.lead(B, C);
  for (let iteration = 0; iteration < 4; iteration++) {
    node.sent.length = 0;
    node.clock.monotonic += 500;
    node.ticks(1);
    await node.settle();
    expect(node.sentOf('heartbeat').map(({ to }) => to)).toEqual([B, C]);
  }
  expect(node.replica.isLeader).toBe(true);
});
