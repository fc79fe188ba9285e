import {
  consistencyJson,
  type ConsistencyProof,
  isConsistencyProof,
  parseConsistency,
  verifyConsistency,
} from '../../src/proof/consistency-proof';
import { proofJson, ProofError } from '../../src/proof/transfer-proof';
import { payment, ProofFixture } from './proof-fixture';

let world: ProofFixture;
beforeEach(() => {
  world = new ProofFixture();
});

async function continued(older = world.proofs.head()): Promise<ConsistencyProof> {
  const { path, newer } = await world.proofs.continuation(older.size, 0);
  return { older, newer: newer!, path };
}

test('a head is consistent with every later one, however far the log has grown', async () => {
  const older = world.proofs.head();
  for (const entries of [0, 1, 100, 26, 1, 200]) {
    world.addNoOps(entries);
    const middle = world.proofs.head();
    verifyConsistency(await continued(older), world.keys);
    world.addNoOps(130);
    verifyConsistency(await continued(middle), world.keys);
  }
});

test('two saved heads can be proven consistent much later', async () => {
  world.addNoOps(200);
  const older = world.proofs.head();
  world.addNoOps(150);
  const newer = world.proofs.head();
  world.addNoOps(500);
  const { path, newer: signed } = await world.proofs.continuation(older.size, newer.size);
  expect(signed).toBeUndefined();
  verifyConsistency({ older, newer, path }, world.keys);
});

test('round-trips through a file', async () => {
  world.addNoOps(70);
  const older = world.proofs.head();
  world.addNoOps(70);
  const proof = await continued(older);
  const text = JSON.stringify(consistencyJson(proof));
  expect(isConsistencyProof(text)).toBe(true);
  expect(parseConsistency(text)).toEqual(proof);
  const offset = world.add([payment('a', '1')]);
  const other = JSON.stringify(proofJson(await world.proofs.prove('a', offset)));
  expect(isConsistencyProof(other)).toBe(false);
  expect(() => parseConsistency(other)).toThrow('is not "ledger-node/consistency/1"');
});

describe('an invalid proof is refused', () => {
  test('a history that was changed, by the same node and key', async () => {
    const older = world.proofs.head();
    const other = new ProofFixture(world.keyPair);
    other.add([payment('x', '1')]);
    // The first entry is the same, the second one is not.
    world.add([payment('a', '1')]);
    const mine = world.proofs.head();
    other.addNoOps(5);
    verifyConsistency(await continuedIn(other, older), world.keys);
    expect(await refusal(other, mine)).toContain('or the history was changed');
    const { size } = mine;
    const twin = new ProofFixture(world.keyPair);
    twin.addNoOps(size - 1);
    expect(await refusal(twin, mine)).toBe(
      `Both heads cover ${size} entries but have different roots: the history was changed.`,
    );
  });

  test('heads in the wrong order, of other groups, or with a wrong signature', async () => {
    const older = world.proofs.head();
    world.addNoOps(3);
    const proof = await continued(older);
    const refused = (changed: Partial<ConsistencyProof>) => () =>
      verifyConsistency({ ...proof, ...changed }, world.keys);
    expect(refused({ older: proof.newer, newer: older })).toThrow('the newer one only 1');
    expect(refused({ older: { ...older, size: 2 } })).toThrow('signature');
    expect(refused({ newer: { ...proof.newer, time: 1 } })).toThrow('signature');
    expect(refused({ path: proof.path.slice(1) })).toThrow(ProofError);
    expect(() => verifyConsistency(proof, { ...world.keys, clusterId: 'ee'.repeat(16) })).toThrow('another cluster');
  });
});

async function continuedIn(other: ProofFixture, older: ConsistencyProof['older']): Promise<ConsistencyProof> {
  const { path, newer } = await other.proofs.continuation(older.size, 0);
  return { older, newer: newer!, path };
}

async function refusal(other: ProofFixture, older: ConsistencyProof['older']): Promise<string> {
  const proof = await continuedIn(other, older);
  try {
    verifyConsistency(proof, world.keys);
  } catch (error) {
    if (error instanceof ProofError) return error.message;
    throw error;
  }
  throw new Error('A proof that does not hold was taken.');
}
