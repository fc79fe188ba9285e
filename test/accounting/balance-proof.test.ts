import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { balanceProofJson, parseBalanceProof, signSeal, verifyBalanceProof } from '../../src/proof/balance-proof';
import { accountSalt, compareNames, SealTree } from '../../src/proof/period-seal';
import {
  blockOfAccount,
  decodeOutline,
  encodeOutline,
  type Inclusion,
  proveInBlock,
} from '../../src/proof/seal-outline';
import { rawPublicKey } from '../../src/proof/signed-head';

const period = { salt: Buffer.alloc(32, 5), chart: undefined };
const { privateKey } = generateKeyPairSync('ed25519');
const signer = { clusterId: 'c'.repeat(32), nodeId: 'd'.repeat(16) };
const keys = {
  clusterId: signer.clusterId,
  keys: new Map([[signer.nodeId, rawPublicKey(createPublicKey(privateKey))]]),
};
const nameOf = (i: number): string => `a${String(i).padStart(3, '0')}`;

function sealed(size: number) {
  const tree = new SealTree(period);
  const all = Array.from({ length: size }, (_, n) => ({ name: nameOf(n), balance: BigInt(1000 + n) }));
  for (const { name, balance } of all) tree.add(name, balance);
  const outline = decodeOutline(encodeOutline(tree), tree.seal)!;
  const prove = (account: string, known = all) => {
    const { number, afterName, lastName } = blockOfAccount(outline, account)!;
    const balances = known.filter(({ name }) => name > afterName && name <= lastName);
    return proveInBlock(outline, period, { number, balances }, account);
  };
  return { tree, all, prove };
}

function proofOf(size: number, i: number) {
  const { tree, prove } = sealed(size);
  const salt = accountSalt(period, nameOf(i));
  const statement = { ...signer, ...tree.seal, ledger: 'EUR', scale: 2, before: 77, totalsHash: Buffer.alloc(32) };
  const { index, path } = prove(nameOf(i)) as Inclusion;
  const balance = ((1000 + i) / 100).toFixed(2);
  return balanceProofJson({ account: nameOf(i), balance, salt, index, path, seal: signSeal(statement, privateKey) });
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

test.each([5, 290])('a wrong or missing balance in the block of account %d gives no proof', (i) => {
  const { all, prove } = sealed(300);
  expect(prove(nameOf(i), all.with(i + 1, { name: nameOf(i + 1), balance: 0n }))).toBe('mismatch');
  expect(prove(nameOf(i), all.toSpliced(i, 1))).toBe('mismatch');
  expect(prove(`${nameOf(i)}x`)).toBe('absent');
});

test('an outline that is damaged or belongs to another seal is not used', () => {
  const { tree } = sealed(130);
  const bytes = encodeOutline(tree);
  for (let at = 0; at < bytes.length; at++) {
    expect(decodeOutline(bytes.subarray(0, at), tree.seal)).toBeUndefined();
    expect(decodeOutline(Buffer.from(bytes).fill(bytes[at]! ^ 1, at, at + 1), tree.seal)).toBeUndefined();
  }
  expect(decodeOutline(bytes, sealed(129).tree.seal)).toBeUndefined();
});
