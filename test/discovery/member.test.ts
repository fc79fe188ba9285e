import { mayGossip, tagsValidationError, type Tags } from '../../src/discovery/member';
import { tagsOf } from './nodes';

const CLUSTER = 'c1'.repeat(16);
const FOREIGN = 'f0'.repeat(16);
const good = tagsOf('node-1', { clusterId: CLUSTER, partitions: 2 });

test.each<[Partial<Tags>, RegExp]>([
  [{ clusterId: 'abc' }, /cluster id/],
  [{ clusterId: CLUSTER.toUpperCase() }, /cluster id/],
  [{ nodeId: '' }, /node id/],
  [{ name: '' }, /node name/],
  [{ name: 'n'.repeat(64) }, /node name/],
  [{ rpcAddr: '0.0.0.0:8300' }, /RPC address/],
  [{ clusterId: '' }, /only be joining/],
  [{ formatVersion: -1 }, /format version/],
  [{ formatVersion: 1.5 }, /format version/],
  [{ partitions: 0 }, /partitions/],
])('%j is refused with a message', (change, expected) => {
  expect(tagsValidationError(good)).toBeUndefined();
  expect(tagsValidationError({ ...good, ...change })).toMatch(expected);
});

test('a node gossips with members of its cluster and with joining nodes', () => {
  expect(mayGossip(CLUSTER, CLUSTER)).toBe(true);
  expect(mayGossip(CLUSTER, '')).toBe(true);
  expect(mayGossip('', FOREIGN)).toBe(true);
  expect(mayGossip(CLUSTER, FOREIGN)).toBe(false);
});
