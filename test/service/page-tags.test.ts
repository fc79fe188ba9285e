/** What invalidates the tag of a page although no record has touched it. */
import { type PastTransfersQuery } from '../../src/partitions/history';
import { type Ledger } from '../../src/partitions/ledger';
import { encodeToken } from '../../src/placement/consistency-token';
import { type Access } from '../../src/security/access';
import { pageTagsOf } from '../../src/service/history/page-tags';

const QUERY: PastTransfersQuery = { kind: 'transfers', account: 1, results: ['ok'], by: 'posting', limit: 20 };
const ACCESS = { grants: { allowsAll: () => true } } as unknown as Access;
const NODE = {
  clusterId: 'a'.repeat(32),
  retiredBefore: 0,
  representation: '0.8.0',
  applied: 50,
  changedAt: 10,
  build: '1' as string | undefined,
};

function tagsOn(node: typeof NODE, knownTags: string[] = []) {
  const log = {
    position: () => ({ appliedIndex: node.applied }),
    tokenFor: (index: number) => encodeToken(node.clusterId, { group: 0, index }),
    lastChange: () => node.changedAt,
  };
  const ledger = {
    partitionCount: 1,
    partition: () => log,
    retiredBefore: () => node.retiredBefore,
    historyBuild: () => node.build,
  };
  return pageTagsOf(ledger as unknown as Ledger, QUERY, ACCESS, { representation: node.representation, knownTags })!;
}

test.each<[string, Partial<typeof NODE>, boolean]>([
  ['another node of the cluster', { applied: 90 }, true],
  ['a node that has just reached its state', { applied: 40, changedAt: Infinity }, true],
  ['a node that knows only a later snapshot', { changedAt: Infinity }, false],
  ['a node that has not reached its state', { applied: 39 }, false],
  ['a restored cluster', { clusterId: 'b'.repeat(32) }, false],
  ['a node that has retired history', { retiredBefore: 1 }, false],
  ['a node with other or rebuilt rows', { build: '2' }, false],
  ['a node that has not opened its database yet', { build: undefined }, false],
  ['another release', { representation: '0.9.0' }, false],
])('a tag on %s, with %j, is valid: %s', (_, difference, isValid) => {
  const tag = tagsOn(NODE).tagAt(40)!;
  expect(tagsOn({ ...NODE, ...difference }, [tag]).validTag).toBe(isValid ? tag : undefined);
});
