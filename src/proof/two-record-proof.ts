/**
 * A cross-partition transfer has two records in the payer's partition: the first record (the start) holds the transfer,
 * and the second record (the decision) settles its outcome. The transfer's proof is the proof of the decision, with the
 * proof of the start inserted at the front of the `batch` field. The combined proof therefore has the same fields as
 * any other proof, and programs that only store or forward proofs need not know about this format.
 *
 * ```
 *  0 magic "LNS1"   4 u32 record   8 u32 hashes in the path   12 u32 bytes of outcomes   16 u32 bytes of the batch
 * 20 the path, the outcomes and the batch (or excerpt) of the start   (numbers are little-endian)
 *    the rest: the batch (or excerpt) of the decision
 * ```
 */

/** The fields of a proof that differ from record to record. */
interface RecordProof {
  readonly batch: Buffer;
  readonly record: number;
  readonly outcomes: Buffer;
  readonly path: readonly Buffer[];
}

const MAGIC = Buffer.from('LNS1', 'latin1');
const HEADER_BYTES = 20;
const HASH_BYTES = 32;

/**
 * Combines the proof of a transfer's start and the proof of its decision into one proof. Both proofs must have the same
 * head.
 */
export function joinProofs<Proof extends RecordProof>(start: Proof, decision: Proof): Proof {
  const { record, path, outcomes, batch } = start;
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  [record, path.length, outcomes.length, batch.length].forEach((value, i) => header.writeUInt32LE(value, 4 * (i + 1)));
  return { ...decision, batch: Buffer.concat([header, ...path, outcomes, batch, decision.batch]) };
}

/** Returns the proofs of the start and the decision, or undefined if this is not a well-formed proof of two records. */
export function splitProof<Proof extends Pick<RecordProof, 'batch'>>(
  proof: Proof,
): { readonly start: Proof; readonly decision: Proof } | undefined {
  const bytes = proof.batch;
  if (bytes.length < HEADER_BYTES || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) return undefined;
  const hashCount = bytes.readUInt32LE(8);
  const outcomesAt = HEADER_BYTES + hashCount * HASH_BYTES;
  const batchAt = outcomesAt + bytes.readUInt32LE(12);
  const decisionAt = batchAt + bytes.readUInt32LE(16);
  if (decisionAt > bytes.length) return undefined;
  const hashAt = (at: number): Buffer => bytes.subarray(at, at + HASH_BYTES);
  return {
    start: {
      ...proof,
      record: bytes.readUInt32LE(4),
      path: Array.from({ length: hashCount }, (_, i) => hashAt(HEADER_BYTES + i * HASH_BYTES)),
      outcomes: bytes.subarray(outcomesAt, batchAt),
      batch: bytes.subarray(batchAt, decisionAt),
    },
    decision: { ...proof, batch: bytes.subarray(decisionAt) },
  };
}
