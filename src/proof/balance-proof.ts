/**
 * A proof of one account's closing balance. The account holder can check the proof offline. A node signs the following
 * lines in UTF-8, each ending in a line feed. The node uses the same key as for signing log heads:
 *
 * ```
 * ledger-node seal 1
 * cluster <32 hexadecimal digits>
 * node <16 hexadecimal digits>
 * ledger <code>
 * scale <number>
 * before <microseconds since the Unix epoch>
 * accounts <number of leaves>
 * root <64 hexadecimal digits>
 * totals <64 hexadecimal digits>
 * ```
 */
import { type KeyObject, sign } from 'node:crypto';
import { formatMinor, MAX_SCALE } from '../ledger/commands/amounts';
import { isLedgerCode } from '../ledger/commands/identifiers';
import { HASH_BYTES, rootFromPath } from './merkle-tree';
import { balanceLeaf } from './period-seal';
import { isSignedWith } from './signed-head';
import {
  decodeHex,
  parseJson,
  ProofError,
  readBase64,
  readInteger,
  readPath,
  readString,
  requireObject,
} from './transfer-proof';
import { type TrustedKeys, publishedKeyOf } from './verify-proof';

const FORMAT = 'ledger-node balance proof 1';

export interface SealStatement {
  readonly clusterId: string;
  /** The node that signs. */
  readonly nodeId: string;
  readonly ledger: string;
  readonly scale: number;
  /** Microseconds since the Unix epoch. */
  readonly before: number;
  readonly accounts: number;
  readonly root: Buffer;
  readonly totalsHash: Buffer;
}

export interface SignedSeal extends SealStatement {
  readonly signature: Buffer;
}

export interface BalanceProof {
  readonly account: string;
  /** Credits minus debits, as a decimal at the ledger's scale. */
  readonly balance: string;
  readonly salt: Buffer;
  /** The number of the leaf, from 0. */
  readonly index: number;
  readonly path: readonly Buffer[];
  readonly seal: SignedSeal;
}

/** The facts that a valid proof establishes. */
export interface ProvenBalance extends Pick<SealStatement, 'ledger' | 'before' | 'nodeId'> {
  readonly account: string;
  readonly balance: string;
}

function sealText(seal: SealStatement): Buffer {
  const lines = [
    'ledger-node seal 1',
    `cluster ${seal.clusterId}`,
    `node ${seal.nodeId}`,
    `ledger ${seal.ledger}`,
    `scale ${seal.scale}`,
    `before ${seal.before}`,
    `accounts ${seal.accounts}`,
    `root ${seal.root.toString('hex')}`,
    `totals ${seal.totalsHash.toString('hex')}`,
  ];
  return Buffer.from(`${lines.join('\n')}\n`, 'utf8');
}

export function signSeal(seal: SealStatement, privateKey: KeyObject): SignedSeal {
  return { ...seal, signature: sign(null, sealText(seal), privateKey) };
}

/**
 * Verifies a balance proof. Throws ProofError unless the balance is part of a seal that was signed by a node whose key
 * is published.
 */
export function verifyBalanceProof(proof: BalanceProof, publishedKeys: TrustedKeys): ProvenBalance {
  const { account, balance, salt, index, path, seal } = proof;
  if (!isSignedWith(publishedKeyOf(seal, publishedKeys, 'seal'), sealText(seal), seal.signature)) {
    throw new ProofError('The signature of the seal is not valid.');
  }
  const minor = /^-?\d{1,40}(\.\d{1,18})?$/.test(balance) ? BigInt(balance.replace('.', '')) : undefined;
  // The leaf contains minor units, so the balance must have exactly as many decimal places as the signed scale says.
  const isWellFormed = minor !== undefined && formatMinor(minor, seal.scale) === balance && salt.length === HASH_BYTES;
  const root = isWellFormed && rootFromPath(balanceLeaf(salt, account, minor), index, seal.accounts, path);
  if (!root || !root.equals(seal.root)) throw new ProofError('The seal does not contain this balance.');
  return { account, balance, ledger: seal.ledger, before: seal.before, nodeId: seal.nodeId };
}

/** The JSON form of a signed seal, as used in the HTTP API and in proof files. */
export interface SealJson {
  readonly cluster: string;
  readonly node: string;
  readonly ledger: string;
  readonly scale: number;
  readonly before: number;
  readonly accounts: number;
  readonly root: string;
  readonly totalsHash: string;
  readonly signature: string;
}

export function sealJson(seal: SignedSeal): SealJson {
  const { clusterId: cluster, nodeId: node, ledger, scale, before, accounts } = seal;
  const [root, totalsHash] = [seal.root.toString('hex'), seal.totalsHash.toString('hex')];
  return {
    cluster,
    node,
    ledger,
    scale,
    before,
    accounts,
    root,
    totalsHash,
    signature: seal.signature.toString('base64'),
  };
}

export interface BalanceProofJson extends Pick<BalanceProof, 'account' | 'balance' | 'index'> {
  readonly format: string;
  readonly salt: string;
  readonly path: string[];
  readonly seal: SealJson;
}

export function balanceProofJson({ account, balance, salt, index, path, seal }: BalanceProof): BalanceProofJson {
  const hashes = path.map((hash) => hash.toString('hex'));
  return { format: FORMAT, account, balance, salt: salt.toString('hex'), index, path: hashes, seal: sealJson(seal) };
}

/** Whether this JSON text claims to be a balance proof. Throws ProofError if it is not a JSON object. */
export function isBalanceProof(text: string): boolean {
  return requireObject(parseJson(text), 'The proof')['format'] === FORMAT;
}

/** Parses a balance proof without verifying it. Throws ProofError if the text is not a balance proof. */
export function parseBalanceProof(text: string): BalanceProof {
  const proof = requireObject(parseJson(text), 'The proof');
  if (proof['format'] !== FORMAT) throw new ProofError(`The format of the proof is not "${FORMAT}".`);
  const seal = requireObject(proof['seal'], 'The seal');
  const [ledger, scale] = [readString(seal, 'ledger'), readInteger(seal, 'scale')];
  if (!isLedgerCode(ledger) || scale > MAX_SCALE)
    throw new ProofError('The ledger or the scale of the seal is invalid.');
  return {
    account: readString(proof, 'account'),
    balance: readString(proof, 'balance'),
    salt: decodeHex(proof['salt'], HASH_BYTES, 'the salt'),
    index: readInteger(proof, 'index'),
    path: readPath(proof),
    seal: {
      clusterId: decodeHex(seal['cluster'], 16, 'the cluster').toString('hex'),
      nodeId: decodeHex(seal['node'], 8, 'the node').toString('hex'),
      ledger,
      scale,
      before: readInteger(seal, 'before'),
      accounts: readInteger(seal, 'accounts'),
      root: decodeHex(seal['root'], HASH_BYTES, 'the root'),
      totalsHash: decodeHex(seal['totalsHash'], HASH_BYTES, 'the hash of the totals'),
      signature: readBase64(seal, 'signature'),
    },
  };
}
