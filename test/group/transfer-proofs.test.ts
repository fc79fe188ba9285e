import { verifyProof } from '../../src/proof/verify-proof';
import { payment, ProofFixture } from '../proof/proof-fixture';

let world: ProofFixture;
beforeEach(() => {
  world = new ProofFixture();
});

describe('making proofs', () => {
  test('reads the block that the entry is in, and no more of the log', async () => {
    const offset = world.add([payment('a', '1')]);
    world.addNoOps(2000);
    world.loads = 0;
    await world.proofs.prove('a', offset);
    // One load for the batch itself, plus 128 leaves in loads of at most 41.
    expect(world.loads).toBeLessThanOrEqual(5);
  });

  test('stays valid if the block is completed while the batch is read', async () => {
    world.addNoOps(120);
    const offset = world.add([payment('a', '1')]);
    world.beforeLoad = () => {
      world.beforeLoad = () => undefined;
      world.addNoOps(50);
    };
    const proof = await world.proofs.prove('a', offset);
    expect(verifyProof(proof, world.keys)).toMatchObject({ id: 'a', entry: 122, size: 172 });
  });

  test('fails if no node retains that part of the log', async () => {
    const offset = world.add([payment('a', '1')]);
    world.addNoOps(300);
    world.firstIndex = 3;
    await expect(world.proofs.prove('a', offset)).rejects.toMatchObject({ reason: 'PROOF_NOT_AVAILABLE' });
    await expect(world.proofs.prove('a', 99)).rejects.toMatchObject({ reason: 'PROOF_NOT_AVAILABLE' });
    // The block starts before the retained part of the log, although the transfer itself is still in it.
    const later = world.add([payment('b', '1')]);
    world.firstIndex = 302;
    expect((await world.proofs.prove('b', later)).id).toBe('b');
    world.addNoOps(200);
    await expect(world.proofs.prove('b', later)).rejects.toMatchObject({ reason: 'PROOF_NOT_AVAILABLE' });
  });

  test('refuses to use a log that does not match the state', async () => {
    const offset = world.add([payment('a', '1')]);
    world.addNoOps(300);
    const wrong = world.batches[5]!;
    world.batches[5] = { ...wrong, batch: Buffer.from(wrong.batch) };
    world.batches[5].batch[140]! ^= 1;
    await expect(world.proofs.prove('a', offset)).rejects.toThrow("does not match this node's state");
  });

  test("proves consistency without the log for heads at block boundaries, and reports the log's length", async () => {
    world.addNoOps(300);
    world.firstIndex = 302;
    await world.proofs.continuation(128, 256);
    await expect(world.proofs.continuation(127, 0)).rejects.toMatchObject({ reason: 'PROOF_NOT_AVAILABLE' });
    for (const sizes of [
      [302, 0],
      [5, 302],
    ] as const) {
      await expect(world.proofs.continuation(...sizes)).rejects.toMatchObject({
        reason: 'HEAD_BEYOND_LOG',
        message: expect.stringContaining('The log has 301 entries') as string,
      });
    }
  });

  test('builds one proof at a time with a limited queue, and a failure does not block the queue', async () => {
    const offset = world.add([payment('a', '1')]);
    let open = (): void => undefined;
    const gate = new Promise<void>((resolve) => (open = resolve));
    world.beforeLoad = () => gate;
    const all = Array.from({ length: 20 }, (_, i) => {
      try {
        return world.proofs.prove('a', i === 0 ? 99 : offset).then(
          () => 'proof',
          (error: { reason: string }) => error.reason,
        );
      } catch (error) {
        return Promise.resolve((error as { reason: string }).reason);
      }
    });
    open();
    const ends = await Promise.all(all);
    expect(ends.slice(0, 2)).toEqual(['PROOF_NOT_AVAILABLE', 'proof']);
    expect(ends.filter((end) => end === 'proof')).toHaveLength(15);
    expect(ends.slice(16)).toEqual(['OVERLOADED', 'OVERLOADED', 'OVERLOADED', 'OVERLOADED']);
    expect((await world.proofs.prove('a', offset)).id).toBe('a');
  });
});
