import { createPublicKey, generateKeyPairSync, verify } from 'node:crypto';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import type { TransferCommand } from '../../src/ledger/commands/commands';
import { readHeader } from '../../src/log/batch';
import { openExcerpt, signExcerpt } from '../../src/proof/excerpt';
import { headText, signHead } from '../../src/proof/signed-head';
import { parseProof, ProofError, proofJson, type TransferProof } from '../../src/proof/transfer-proof';
import { recordOfBatch, verifyProof } from '../../src/proof/verify-proof';
import { payment, ProofFixture } from './proof-fixture';

const OWN = payment('own', '0.5');
let world: ProofFixture;
let whole: TransferProof;
let excerpt: TransferProof;
let offset: number;

beforeEach(async () => {
  world = new ProofFixture();
  offset = world.add([payment('before', '1', 'Carol', 'Dave'), OWN, payment('after', '2', 'Carol', 'Dave')]) + 1;
  world.addNoOps(200);
  whole = await world.proofs.prove('own', offset, 'batch');
  excerpt = await world.proofs.prove('own', offset, 'excerpt');
});

const check = (changed: Partial<TransferProof>) => () => verifyProof({ ...excerpt, ...changed }, world.keys);

function flipped(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy[at]! ^= 1 << (at % 8);
  return copy;
}

test('an excerpt proves the same facts as the batch', () => {
  const facts = verifyProof(whole, world.keys);
  expect(facts).toMatchObject({ kind: 'batch', id: 'own', amount: '0.50', offset });
  expect(verifyProof(excerpt, world.keys)).toEqual({ ...facts, kind: 'excerpt' });
});

test('it consists of the documented fields, so it holds nothing of other records and no hash of the batch', () => {
  const position = Buffer.alloc(16);
  position.writeBigUInt64LE(BigInt(readHeader(whole.batch).index), 0);
  position.writeBigUInt64LE(BigInt(offset), 8);
  const body = Buffer.concat([Buffer.from('LNX1'), position, encodeCommand(OWN)]);
  const outcomes = whole.outcomes.subarray(64, 128);
  const signature = excerpt.batch.subarray(-64);
  const batch = Buffer.concat([body, signature]);
  expect(excerpt).toEqual({ id: 'own', batch, record: 0, outcomes, path: [], head: whole.head });

  const signed = Buffer.concat([Buffer.from(`ledger-node excerpt 1\n${headText(excerpt.head)}`), outcomes, body]);
  expect(verify(null, signed, createPublicKey(world.keyPair.privateKey), signature)).toBe(true);
});

test('it omits the conditions of the transfer, and is still valid', async () => {
  const conditions = [{ account: 'Alice', test: 'posted_lte', value: '8765.43', number: 1 }] as const;
  const at = world.add([Object.assign(payment('checked', '1'), { conditions })]);
  const { command } = verifyProof(await world.proofs.prove('checked', at, 'batch'), world.keys);
  expect(command).toMatchObject({ conditions });
  const proven = verifyProof(await world.proofs.prove('checked', at, 'excerpt'), world.keys);
  expect(proven.command).toEqual({ ...command, conditions: undefined });
});

test('it omits what the start of a cross-partition transfer says about the rest of its transaction', async () => {
  const start = { kind: 'start_crossing', transfer: payment('far', '1') as TransferCommand, from: 0, to: 1 } as const;
  const others = { transactionDigest: Buffer.alloc(32, 7), isOrdered: true, allowance: 4_200n };
  const proof = await world.proofs.prove('far', world.add([{ ...start, ...others }]), 'excerpt');
  expect(openExcerpt(proof.batch, proof.outcomes, proof.head)?.command).toEqual(encodeCommand(start));
});

test('it survives a file, also one that an older client wrote with the format of a batch', () => {
  const json = proofJson(excerpt);
  expect(json).toMatchObject({ format: 'ledger-node/excerpt-proof/1' });
  expect(proofJson(whole)).toMatchObject({ format: 'ledger-node/proof/1' });
  expect(parseProof(JSON.stringify(json))).toEqual(excerpt);
  expect(parseProof(JSON.stringify({ ...json, format: 'ledger-node/proof/1' }))).toEqual(excerpt);
});

test('a change of any byte, field or length is refused', () => {
  const { batch, outcomes } = excerpt;
  for (let at = 0; at < batch.length; at++) {
    expect(check({ batch: flipped(batch, at) })).toThrow(ProofError);
    expect(check({ batch: batch.subarray(0, at) })).toThrow(ProofError);
  }
  for (let at = 0; at < outcomes.length; at++) {
    expect(check({ outcomes: flipped(outcomes, at) })).toThrow('signature of the excerpt');
  }
  expect(check({ id: 'before' })).toThrow('is not the transfer "before"');
  for (const changed of [{ record: 1 }, { path: whole.path }, { outcomes: whole.outcomes }]) {
    expect(check(changed)).toThrow('An excerpt must have');
  }
});

test('it is valid only with the head and key that it was signed with, and within that head', () => {
  world.addNoOps(1);
  expect(check({ head: world.proofs.head() })).toThrow('signature of the excerpt');

  const logged = recordOfBatch(whole);
  const { privateKey } = generateKeyPairSync('ed25519');
  const batch = signExcerpt(logged, excerpt.head, privateKey);
  expect(check({ batch })).toThrow('signature of the excerpt');
  expect(check({ batch, head: signHead(excerpt.head, privateKey) })).toThrow('published key');

  for (const beyond of [{ entry: 0 }, { entry: excerpt.head.size + 1 }, { offset: excerpt.head.nextOffset }]) {
    const outside = signExcerpt({ ...logged, ...beyond }, excerpt.head, world.keyPair.privateKey);
    expect(check({ batch: outside })).toThrow('The head does not cover');
  }
});

test('a node signs no excerpt of outcomes that are not in its tree', async () => {
  const last = world.add([payment('last', '1')]);
  const loaded = world.batches.pop()!;
  world.batches.push({ ...loaded, outcomes: flipped(loaded.outcomes, 32) });
  await expect(world.proofs.prove('last', last, 'excerpt')).rejects.toThrow('signed root does not cover');
});
