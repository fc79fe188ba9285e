import { LEAVES_PER_BLOCK, MerkleTree, sha256 } from '../../src/proof/merkle-tree';
import { IdFileDamageError } from '../../src/row-store/run-format';
import { payment, ProofFixture } from './proof-fixture';

test.each([1, 2, 4])('proofs are the same with pages of %i blocks as without pages', async (blocks) => {
  const whole = new ProofFixture();
  const paged = new ProofFixture(whole.keyPair);
  const [sizes, offsets]: [number[], number[]] = [[1], []];
  for (const [i, entries] of [126, 0, 127, 255, 0, 700, 321, 511, 900, 3].entries()) {
    for (const world of [whole, paged]) {
      world.addNoOps(entries);
      offsets[i] = world.add([payment(`order-${i}`, '1')]);
    }
    paged.dropPages(blocks);
    sizes.push(whole.proofs.head().size);
    expect(paged.proofs.head()).toEqual(whole.proofs.head());
  }
  expect(paged.treePages).toHaveLength(Math.floor(sizes.at(-1)! / LEAVES_PER_BLOCK / blocks));
  for (const [i, offset] of offsets.entries())
    expect(await paged.proofs.prove(`order-${i}`, offset)).toEqual(await whole.proofs.prove(`order-${i}`, offset));
  for (const from of sizes)
    for (const to of [0, ...sizes.filter((size) => size >= from)])
      expect(await paged.proofs.continuation(from, to)).toEqual(await whole.proofs.continuation(from, to));
});

test('a page that is dropped while a proof reads the log is loaded again', async () => {
  const world = new ProofFixture();
  const offset = world.add([payment('order', '1')]);
  world.addNoOps(600);
  const expected = await world.proofs.prove('order', offset);
  const other = new ProofFixture(world.keyPair);
  other.add([payment('order', '1')]);
  other.addNoOps(600);
  other.beforeLoad = () => void (other.loads > 1 && other.dropPages(2));
  expect(await other.proofs.prove('order', offset)).toEqual(expected);
  expect(other.treePages).toHaveLength(2);
});

test('no proof is made from a damaged page, or from another page', async () => {
  const world = new ProofFixture();
  const offset = world.add([payment('order', '1')]);
  world.addNoOps(600);
  world.dropPages(2);
  world.treePages.reverse();
  await expect(world.proofs.prove('order', offset)).rejects.toThrow('not those of page 0');
  jest
    .spyOn(world.proofs['options'], 'readTreePage')
    .mockRejectedValue(new IdFileDamageError('/page', 0, 'it is gone'));
  await expect(world.proofs.prove('order', offset)).rejects.toMatchObject({ reason: 'PROOF_NOT_AVAILABLE' });
});

test('a tree of 2^36 leaves is restored from the roots of its pages, and grows on', () => {
  const [blocksPerPage, count] = [2 ** 19, 2 ** 10];
  const leaf = sha256(Buffer.of(1));
  const double = (hash: Buffer, times: number): Buffer =>
    times === 0 ? hash : double(MerkleTree.rootOfPage(Buffer.concat([hash, hash])), times - 1);
  const tree = MerkleTree.restore(2 ** 36, [], { blocksPerPage, count, rootOf: () => double(leaf, 26) });
  expect(tree.root()).toEqual(double(leaf, 36));
  for (let i = 0; i < 512; i++) tree.append(leaf);
  expect(tree.root()).toEqual(MerkleTree.rootOfPage(Buffer.concat([double(leaf, 36), double(leaf, 9)])));
  expect(Buffer.concat([...tree.capture().hashes])).toHaveLength(4 * 32);
});

test('the hashes of dropped pages leave memory, but not a capture that was taken before', () => {
  const roots = Array.from({ length: 3 * 4_096 + 5 }, (_, i) => sha256(Buffer.from(`${i}`)));
  const tree = MerkleTree.restore(roots.length * LEAVES_PER_BLOCK, roots);
  const [root, { hashes }] = [tree.root(), tree.capture()];
  for (let page = 0; page < 3; page++) {
    const content = Buffer.concat(roots.slice(page * 4_096, (page + 1) * 4_096));
    const next = tree.nextPage(4_096);
    expect([next.root, next.content.equals(content)]).toEqual([MerkleTree.rootOfPage(content), true]);
    tree.dropPage(4_096);
  }
  expect(tree.root()).toEqual(root);
  expect(tree['levels'][0]!['buffers']).toHaveLength(1);
  expect(Buffer.concat([...hashes]).equals(Buffer.concat(roots))).toBe(true);
});
