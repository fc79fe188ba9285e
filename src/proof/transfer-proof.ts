/** A proof that a transfer is in the log with a given outcome, and the JSON format of that proof. */
import { isExcerpt } from './excerpt';
import { type SignedHead } from './signed-head';
import { splitProof } from './two-record-proof';
import { messageOf } from '../platform/error-text';

/**
 * The kind of proof. A `batch` proof discloses all records that were written together with the transfer. An `excerpt`
 * proof discloses only the transfer.
 */
export type ProofKind = 'batch' | 'excerpt';

/**
 * The proof of a transfer. Batch proofs and excerpt proofs have the same fields, so programs that only store or forward
 * proofs need not distinguish the two kinds.
 */
export interface TransferProof {
  /** The transfer id in its canonical text form. */
  readonly id: string;
  /**
   * Either the whole batch that contains the transfer, exactly as stored in the log, or a signed excerpt that contains
   * only the transfer. See also two-record-proof.ts.
   */
  readonly batch: Buffer;
  /** Zero-based position of the transfer's record in the batch. Always 0 for an excerpt. */
  readonly record: number;
  /** The outcome rows: 64 bytes for each record of the batch or the excerpt. */
  readonly outcomes: Buffer;
  /** The Merkle path from the batch's leaf to the root. Empty for an excerpt. */
  readonly path: readonly Buffer[];
  readonly head: SignedHead;
}

const FORMATS: Readonly<Record<ProofKind, string>> = {
  batch: 'ledger-node/proof/1',
  excerpt: 'ledger-node/excerpt-proof/1',
};
/** Maximum number of hashes in a path. No real tree is this deep. */
const MAX_PATH_HASHES = 64;

/** Thrown if a document is not a proof, or the proof is not valid. The message says why. */
export class ProofError extends Error {
  override readonly name = 'ProofError';
}

export function proofKind({ batch }: Pick<TransferProof, 'batch'>): ProofKind {
  return isExcerpt(splitProof({ batch })?.decision.batch ?? batch) ? 'excerpt' : 'batch';
}

export function proofJson({ id, batch, record, outcomes, path, head }: TransferProof): object {
  return {
    format: FORMATS[proofKind({ batch })],
    id,
    record,
    batch: batch.toString('base64'),
    outcomes: outcomes.toString('base64'),
    path: path.map((hash) => hash.toString('hex')),
    head: headJson(head),
  };
}

export function headJson(head: SignedHead): object {
  return {
    cluster: head.clusterId,
    group: head.group,
    node: head.nodeId,
    size: head.size,
    root: head.root.toString('hex'),
    offset: head.nextOffset,
    time: head.time,
    publicKey: head.publicKey.toString('base64'),
    signature: head.signature.toString('base64'),
  };
}

/** Parses the output of `proofJson`. Throws ProofError if it is invalid. */
export function parseProof(text: string): TransferProof {
  const proof = requireObject(parseJson(text), 'the proof');
  // Either format is accepted and the kind is derived from the bytes, because older clients label an excerpt as a batch
  // proof.
  if (proof['format'] !== FORMATS.batch && proof['format'] !== FORMATS.excerpt) {
    throw new ProofError(`This is not a proof: its format is not "${FORMATS.batch}" or "${FORMATS.excerpt}".`);
  }
  return {
    id: readString(proof, 'id'),
    batch: readBase64(proof, 'batch'),
    record: readInteger(proof, 'record'),
    outcomes: readBase64(proof, 'outcomes'),
    path: readPath(proof),
    head: readHead(proof['head'], 'the head'),
  };
}

export function readPath(proof: Fields): Buffer[] {
  const path = proof['path'];
  if (!Array.isArray(path) || path.length > MAX_PATH_HASHES) throw new ProofError('The proof has no path.');
  return path.map((hash) => decodeHex(hash, 32, 'a hash of the path'));
}

/** Parses the output of `headJson`. Throws ProofError if it is invalid. */
export function parseHead(text: string): SignedHead {
  return readHead(parseJson(text), 'the head');
}

/**
 * Reads a signed head from its JSON value.
 * @param description how error messages refer to the value, e.g. `the head`
 */
export function readHead(value: unknown, description: string): SignedHead {
  const head = requireObject(value, description);
  return {
    clusterId: decodeHex(head['cluster'], 16, 'the cluster').toString('hex'),
    group: readInteger(head, 'group'),
    nodeId: decodeHex(head['node'], 8, 'the node').toString('hex'),
    size: readInteger(head, 'size'),
    root: decodeHex(head['root'], 32, 'the root'),
    nextOffset: readInteger(head, 'offset'),
    time: readInteger(head, 'time'),
    publicKey: readBase64(head, 'publicKey'),
    signature: readBase64(head, 'signature'),
  };
}

export type Fields = Readonly<Record<string, unknown>>;

export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new ProofError(`This is not JSON: ${messageOf(error)}`);
  }
}

export function requireObject(value: unknown, description: string): Fields {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Fields;
  throw new ProofError(`${description} is missing or not a JSON object.`);
}

export function readString(fields: Fields, name: string): string {
  const value = fields[name];
  if (typeof value === 'string') return value;
  throw new ProofError(`"${name}" is missing or not a string.`);
}

export function readInteger(fields: Fields, name: string): number {
  const value = fields[name];
  if (typeof value === 'number' && Number.isSafeInteger(value) && value >= 0) return value;
  throw new ProofError(`"${name}" is missing or not a non-negative integer.`);
}

export function readBase64(fields: Fields, name: string): Buffer {
  const text = readString(fields, name);
  const bytes = Buffer.from(text, 'base64');
  if (bytes.toString('base64') === text) return bytes;
  throw new ProofError(`"${name}" is not base64.`);
}

export function decodeHex(value: unknown, bytes: number, description: string): Buffer {
  if (typeof value === 'string' && value.length === 2 * bytes && /^[0-9a-f]*$/.test(value))
    return Buffer.from(value, 'hex');
  throw new ProofError(`${description} is not ${2 * bytes} hexadecimal digits.`);
}
