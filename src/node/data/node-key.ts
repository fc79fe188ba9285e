/**
 * The Ed25519 key with which a node signs log heads. The key is created on the first start and stored in `node.key` in
 * the data directory (PEM, PKCS #8). Only the file's owner can read the file, because anyone who has the key can sign
 * in this node's name.
 *
 * The file also contains the public key, to detect corruption: almost any bit pattern is a valid private key, and a
 * corrupt key would produce signatures that cannot be verified.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { chmod, open, readFile, rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { rawPublicKey } from '../../proof/signed-head';
import type { FileSystem } from '../../platform/files';
import { readSalvaged } from '../../platform/salvaged-file';
import { NodeFiles } from '../../platform/node-files';
import { StartupError } from '../../platform/startup-error';
import { messageOf } from '../../platform/error-text';

export const KEY_FILE = 'node.key';
const OWNER_ONLY_MODE = 0o600;
const PUBLIC_KEY_HEADER = '-----BEGIN PUBLIC KEY-----';
const MAX_KEY_BYTES = 64 << 10;
const GROUP_BITS = 0o070;
const OTHER_BITS = 0o007;

export interface NodeKey {
  readonly privateKey: KeyObject;
  /** 32 raw bytes. */
  readonly publicKey: Buffer;
}

/** Loads the key, or creates it. Rejects with StartupError if the file exists but is unusable. */
export async function loadNodeKey(dataDir: string): Promise<NodeKey> {
  return withPublicKey(await loadOrCreatePrivateKey(dataDir));
}

/**
 * Writes the key file again if it is missing or damaged, and returns whether it was. A file with another intact key
 * stays, because an operator has put it there for the next start.
 */
export async function restoreNodeKey(files: FileSystem, dataDir: string, { privateKey }: NodeKey): Promise<boolean> {
  const path = join(dataDir, KEY_FILE);
  const pem = (await readSalvaged(files, path, 0, MAX_KEY_BYTES)).toString('utf8');
  const stored = parsePrivateKey(pem);
  if (stored && (!pem.includes(PUBLIC_KEY_HEADER) || pem.endsWith(publicPem(stored)))) return false;
  await writeKey(dataDir, path, privateKey);
  return true;
}

/** Generates a key that exists only in this process's memory. */
export function temporaryNodeKey(): NodeKey {
  return withPublicKey(generateKeyPairSync('ed25519').privateKey);
}

function withPublicKey(privateKey: KeyObject): NodeKey {
  return { privateKey, publicKey: rawPublicKey(createPublicKey(privateKey)) };
}

async function loadOrCreatePrivateKey(dataDir: string): Promise<KeyObject> {
  const path = join(dataDir, KEY_FILE);
  const pem = await readIfExists(path);
  if (pem === undefined) return makeKey(dataDir, path);
  await requirePrivateMode(path);
  const key = parsePrivateKey(pem);
  if (key?.asymmetricKeyType !== 'ed25519') throw unusableKeyError(path, 'from byte 0 on, it holds no Ed25519 key');
  const publicKeyStart = pem.indexOf(PUBLIC_KEY_HEADER);
  if (publicKeyStart < 0 || publicPem(key) === pem.slice(publicKeyStart)) return key;
  throw unusableKeyError(
    path,
    `the public key from byte ${publicKeyStart} on is not that of the private key before it`,
  );
}

/** Refuses a key that everybody can read. Kubernetes adds the group's permissions at each mount, so those are removed. */
async function requirePrivateMode(path: string): Promise<void> {
  // Windows uses access control lists instead of these bits, and reports every file as world-readable.
  if (process.platform === 'win32') return;
  const { mode } = await stat(path);
  const problem = `${path} can be read by others than its owner, who could sign in this node's name`;
  if ((mode & OTHER_BITS) !== 0) throw new StartupError(`${problem}: chmod 600 it`, 1);
  if ((mode & GROUP_BITS) === 0) return;
  await chmod(path, OWNER_ONLY_MODE).catch((error: unknown) => {
    throw new StartupError(`${problem} (${messageOf(error)}): make this user its owner, and chmod 600 it`, 1);
  });
}

function unusableKeyError(path: string, problem: string): StartupError {
  const advice =
    'restore it from a copy, or remove it to get a new one. Signatures of the old key stay valid for its public key';
  return new StartupError(`${path} cannot be used: ${problem}. Do this: ${advice}.`, 1);
}

function publicPem(key: KeyObject): string {
  return createPublicKey(key).export({ format: 'pem', type: 'spki' }).toString();
}

async function readIfExists(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw new StartupError(`${path} cannot be read: ${messageOf(error)}`, 1);
  }
}

function parsePrivateKey(pem: string): KeyObject | undefined {
  try {
    return createPrivateKey(pem);
  } catch {
    // Discard OpenSSL's error, because the caller's message is more helpful.
    return undefined;
  }
}

/**
 * Generates a key and syncs it to disk before it is used. If a crash lost the key, the signatures made with that key
 * could not be verified.
 */
async function makeKey(dataDir: string, path: string): Promise<KeyObject> {
  const { privateKey } = generateKeyPairSync('ed25519');
  await writeKey(dataDir, path, privateKey);
  return privateKey;
}

async function writeKey(dataDir: string, path: string, privateKey: KeyObject): Promise<void> {
  const file = await open(`${path}.new`, 'w', OWNER_ONLY_MODE);
  try {
    await file.chmod(OWNER_ONLY_MODE);
    await file.writeFile(privateKey.export({ format: 'pem', type: 'pkcs8' }).toString() + publicPem(privateKey));
    await file.sync();
  } finally {
    await file.close();
  }
  await rename(`${path}.new`, path);
  await new NodeFiles().syncDirectory(dataDir);
}
