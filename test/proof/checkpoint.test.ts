import { createPublicKey, generateKeyPairSync, verify } from 'node:crypto';
import { checkpointSize, originOf, signCheckpoint, verifierKey, witnessRequest } from '../../src/proof/checkpoint';
import { ProofError } from '../../src/proof/transfer-proof';

const { privateKey } = generateKeyPairSync('ed25519');
const head = { clusterId: 'ab'.repeat(16), group: 0, size: 42, root: Buffer.alloc(32, 7) };
const ORIGIN = `ledger-node/${'ab'.repeat(16)}/0`;

test('a checkpoint is a signed note with origin, size and root', () => {
  const checkpoint = signCheckpoint(head, privateKey);
  const [text, signature] = checkpoint.split('\n\n') as [string, string];
  expect(text).toBe(`${ORIGIN}\n42\n${head.root.toString('base64')}`);
  const [, name, base64] = /^— (\S+) (\S+)\n$/.exec(signature)!;
  expect(name).toBe(ORIGIN);
  const bytes = Buffer.from(base64!, 'base64');
  expect(verify(null, Buffer.from(`${text}\n`), createPublicKey(privateKey), bytes.subarray(4))).toBe(true);
  expect(checkpointSize(checkpoint)).toBe(42);
});

test('the key that a witness is given is the one of the specification', () => {
  // The example of c2sp.org/signed-note.
  const key = Buffer.from('AekyeRrm56hApGFkyQR4ZCbV54Id2LKaANYcrnKv3U2k', 'base64').subarray(1);
  expect(verifierKey('example.com/foo', key)).toBe(
    'example.com/foo+530d903a+AekyeRrm56hApGFkyQR4ZCbV54Id2LKaANYcrnKv3U2k',
  );
  expect(originOf(head)).toBe(ORIGIN);
});

test('a witness is sent the size it knows, the hashes from there, and the checkpoint', () => {
  const checkpoint = signCheckpoint(head, privateKey);
  const hash = Buffer.alloc(32, 1);
  expect(witnessRequest(7, [hash, hash], checkpoint)).toBe(
    `old 7\n${hash.toString('base64')}\n${hash.toString('base64')}\n\n${checkpoint}`,
  );
  expect(witnessRequest(0, [], checkpoint)).toBe(`old 0\n\n${checkpoint}`);
  expect(() => witnessRequest(1, Array<Buffer>(64).fill(hash), checkpoint)).toThrow(ProofError);
});

test('a checkpoint with witness signatures still parses, and other text does not', () => {
  const checkpoint = signCheckpoint(head, privateKey);
  expect(checkpointSize(`${checkpoint}— witness.example/w1 AAAA\n`)).toBe(42);
  for (const wrong of [
    '',
    '{}',
    checkpoint.replace('42', '042'),
    checkpoint.replace('\n\n', '\n'),
    checkpoint.slice(1, 60),
  ]) {
    expect(() => checkpointSize(wrong)).toThrow('This is not a checkpoint');
  }
});
