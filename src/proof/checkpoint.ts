/**
 * Encodes heads in the checkpoint format of public transparency logs (c2sp.org/tlog-checkpoint), so that the witnesses
 * of such logs can verify and cosign the heads.
 *
 * All nodes sign for the same log, each with its own key. The log's origin names the cluster and the group.
 */
import { createPublicKey, sign, type KeyObject } from 'node:crypto';
import { sha256 } from './merkle-tree';
import { rawPublicKey, type Head } from './signed-head';
import { ProofError } from './transfer-proof';

/** The signature type of Ed25519 in c2sp.org/signed-note. */
const ED25519_KEY_TYPE = Buffer.of(1);
const KEY_ID_BYTES = 4;
/** Maximum number of hashes that a witness accepts with a checkpoint. */
const MAX_PATH_HASHES = 63;

type CheckpointHead = Pick<Head, 'clusterId' | 'group' | 'size' | 'root'>;

export function originOf({ clusterId, group }: Pick<Head, 'clusterId' | 'group'>): string {
  return `ledger-node/${clusterId}/${group}`;
}

export function signCheckpoint(head: CheckpointHead, privateKey: KeyObject): string {
  const origin = originOf(head);
  const text = `${origin}\n${head.size}\n${head.root.toString('base64')}\n`;
  const id = keyId(origin, rawPublicKey(createPublicKey(privateKey)));
  const signature = Buffer.concat([id, sign(null, Buffer.from(text, 'utf8'), privateKey)]);
  return `${text}\n— ${origin} ${signature.toString('base64')}\n`;
}

/** Returns the key that a witness uses to verify a node's signatures, in the "vkey" format of c2sp.org/signed-note. */
export function verifierKey(origin: string, publicKey: Buffer): string {
  const key = Buffer.concat([ED25519_KEY_TYPE, publicKey]).toString('base64');
  return `${origin}+${keyId(origin, publicKey).toString('hex')}+${key}`;
}

function keyId(origin: string, publicKey: Buffer): Buffer {
  return sha256(Buffer.concat([Buffer.from(`${origin}\n`), ED25519_KEY_TYPE, publicKey])).subarray(0, KEY_ID_BYTES);
}

/** The number of entries that a checkpoint covers. Throws ProofError if the text is not a checkpoint. */
export function checkpointSize(checkpoint: string): number {
  const [, size] =
    /^[^\n]+\n(0|[1-9]\d{0,15})\n[A-Za-z0-9+/]{43}=\n(?:[^\n]+\n)*\n(?:— [^\n]+\n)+$/.exec(checkpoint) ?? [];
  if (size === undefined || !Number.isSafeInteger(Number(size))) {
    throw new ProofError('This is not a checkpoint as printed by `ledger proof checkpoint`.');
  }
  return Number(size);
}

/**
 * Builds the body of an `add-checkpoint` request (c2sp.org/tlog-witness), which asks a witness to sign a checkpoint.
 * @param knownSize the size of the last checkpoint that the witness has signed; 0 if there is none
 * @param path the consistency proof from that checkpoint to the new one
 */
export function witnessRequest(knownSize: number, path: readonly Buffer[], checkpoint: string): string {
  if (path.length > MAX_PATH_HASHES)
    throw new ProofError(`A witness accepts at most ${MAX_PATH_HASHES} hashes, not ${path.length}.`);
  const lines = [`old ${knownSize}`, ...path.map((hash) => hash.toString('base64'))];
  return `${lines.join('\n')}\n\n${checkpoint}`;
}
