import { encodeRecord, parseMessages, type MemberRecord } from '../../src/discovery/messages';
import { tagsOf } from './nodes';

const record: MemberRecord = {
  gossipAddr: 'node-1:8301',
  tags: tagsOf('node-1'),
  state: 'alive',
  incarnation: 1_700_000_000_000,
  goneForMs: 0,
};

function typed(type: number, body: Buffer): Buffer {
  return Buffer.concat([Buffer.from([type]), body]);
}

test.each<Partial<MemberRecord>>([
  {},
  { state: 'suspect' },
  { state: 'failed', goneForMs: 12 },
  { state: 'left', goneForMs: 86_400_000 },
  { tags: tagsOf('joiner', { clusterId: '', role: 'joining', nonVoter: true, partitions: 3 }) },
])('a record round-trips: %j', (change) => {
  const changed = { ...record, ...change };
  expect(parseMessages(typed(14, encodeRecord(changed)))).toEqual([{ type: 'update', record: changed }]);
});

test('the messages of a compound come out in order', () => {
  const parts = [
    typed(10, Buffer.from('{"seq":5}')),
    typed(14, encodeRecord(record)),
    typed(13, Buffer.from('{"seq":6}')),
    typed(11, Buffer.from('{"seq":7,"destination":"node-2:8301"}')),
    typed(12, encodeRecord(record)),
  ];
  const packed: Buffer[] = [Buffer.from([0, parts.length, 0])];
  for (const part of parts) packed.push(Buffer.from([part.length & 255, part.length >> 8]), part);
  expect(parseMessages(Buffer.concat(packed))).toEqual([
    { type: 'ping', seq: 5 },
    { type: 'update', record },
    { type: 'ack', seq: 6 },
    { type: 'pingReq', seq: 7, destination: 'node-2:8301' },
    { type: 'sync', record },
  ]);
});
