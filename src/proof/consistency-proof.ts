/**
 * JSON format and verification of a consistency proof, which shows that the log covered by a newer head is an extension
 * of the log covered by an older head.
 */
import { isConsistent } from './merkle-tree';
import { type SignedHead } from './signed-head';
import { readHead, headJson, requireObject, parseJson, readPath, ProofError } from './transfer-proof';
import { checkSignature, type TrustedKeys } from './verify-proof';

export interface ConsistencyProof {
  readonly older: SignedHead;
  readonly newer: SignedHead;
  /** The hashes of the proof, ordered from the leaves towards the root. */
  readonly path: readonly Buffer[];
}

/** A node's response to a caller that already has the older head. */
export interface Continuation {
  readonly path: readonly Buffer[];
  /** The newer head. Omitted if the caller already has this head. */
  readonly newer?: SignedHead;
}

const FORMAT = 'ledger-node/consistency/1';

export function consistencyJson({ older, newer, path }: ConsistencyProof): object {
  return { ...continuationJson({ newer, path }), older: headJson(older) };
}

/** Like `consistencyJson`, but without the older head. */
export function continuationJson({ newer, path }: Continuation): object {
  return {
    format: FORMAT,
    path: path.map((hash) => hash.toString('hex')),
    ...(newer && { newer: headJson(newer) }),
  };
}

/** Whether a document claims to be a consistency proof. Throws ProofError if it is not JSON. */
export function isConsistencyProof(text: string): boolean {
  return requireObject(parseJson(text), 'the proof')['format'] === FORMAT;
}

/** Parses the output of `consistencyJson`. Throws ProofError if it is invalid. */
export function parseConsistency(text: string): ConsistencyProof {
  const proof = requireObject(parseJson(text), 'the proof');
  if (proof['format'] !== FORMAT)
    throw new ProofError(`This is not a proof of consistency: its format is not "${FORMAT}".`);
  return {
    older: readHead(proof['older'], 'the older head'),
    newer: readHead(proof['newer'], 'the newer head'),
    path: readPath(proof),
  };
}

/** Throws ProofError with the reason if the proof is not valid. */
export function verifyConsistency({ older, newer, path }: ConsistencyProof, published: TrustedKeys): void {
  for (const head of [older, newer]) checkSignature(head, published);
  if (older.group !== newer.group) throw new ProofError('The two heads belong to different groups.');
  if (older.size > newer.size) {
    throw new ProofError(`The older head covers ${older.size} entries, but the newer one only ${newer.size}.`);
  }
  if (isConsistent(older, newer, path)) return;
  throw new ProofError(
    older.size === newer.size
      ? `Both heads cover ${newer.size} entries but have different roots: the history was changed.`
      : 'The newer head does not continue the older one by this path: the path is wrong, or the history was changed. ' +
          'Ask another node for a path between the same two heads.',
  );
}
