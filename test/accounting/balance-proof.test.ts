import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { balanceProofJson, parseBalanceProof, signSeal, verifyBalanceProof } from '../../src/proof/balance-proof';
import { accountSalt, balanceLeaf, compareNames, SealTree } from '../../src/proof/period-seal';
import { rawPublicKey } from '../../src/proof/signed-head';

const period = { salt: Buffer.alloc(32, 5), chart: undefined };
const { privateKey } = generateKeyPairSync('ed25519');
const signer = { clusterId: 'c'.repeat(32), nodeId: 'd'.repeat(16) };
const keys = {
  clusterId: signer.clusterId,
  keys: new Map([[signer.nodeId, rawPublicKey(createPublicKey(privateKey))]]),
};
const nameOf = (i: number): string => `a${String(i).padStart(3, '0')}`;

function proofOf(size: number, i: number) {
  const tree = new SealTree(period);
  for (let n = 0; n < size; n++) tree.add(nameOf(n), BigInt(1000 + n));
  const salt = accountSalt(period, nameOf(i));
  const statement = { ...signer, ...tree.seal, ledger: 'EUR', scale: 2, before: 77, totalsHash: Buffer.alloc(32) };
  const inclusion = tree.prove(balanceLeaf(salt, nameOf(i), BigInt(1000 + i)))!;
  const balance = ((1000 + i) / 100).toFixed(2);
  return balanceProofJson({ account: nameOf(i), balance, salt, ...inclusion, seal: signSeal(statement, privateKey) });
}

const verify = (json: object) => verifyBalanceProof(parseBalanceProof(JSON.stringify(json)), keys);

test.each([
  [1, 0],
  [128, 127],
  [300, 5],
  [300, 299],
])('a tree of %i accounts proves account %i', (size, i) => {
  expect(verify(proofOf(size, i))).toMatchObject({ account: nameOf(i), ledger: 'EUR', before: 77 });
});

test('a proof with any field changed is refused', () => {
  const proof = proofOf(9, 4);
  const changes = [
    { balance: '10.05' },
    { balance: '100.4' },
    { account: nameOf(5) },
    { index: 5 },
    { path: proof.path.slice(1) },
  ];
  for (const change of changes) expect(() => verify({ ...proof, ...change })).toThrow('does not contain this balance');
  for (const change of [{ before: 78 }, { ledger: 'USD' }, { scale: 1 }, { accounts: 10 }]) {
    expect(() => verify({ ...proof, seal: { ...proof.seal, ...change } })).toThrow('signature');
  }
});

test('names are ordered by their bytes in UTF-8', () => {
  const names = ['a', 'a:', 'ab', 'z', 'é', '\uff5e', '😀', '😁', '😀a'];
  const byBytes = [...names].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
  expect(names.toReversed().sort(compareNames)).toEqual(byBytes);
});
