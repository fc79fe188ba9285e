import { createCipheriv, createDecipheriv } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { messageOf } from '../platform/error-text';

const CIPHER = 'aes-256-gcm';
const KEY_BYTES = 32;
const MAX_KEYS = 16;
export const NONCE_BYTES = 12;
export const AUTH_TAG_BYTES = 16;

/** Thrown for an invalid key file. The message gives the line number but never contains the key. */
export class KeyringError extends Error {
  override readonly name = 'KeyringError';
}

/**
 * The AES-256-GCM (NIST SP 800-38D) keys for encrypting gossip or the archive. The first key is used to encrypt, and
 * every key is tried to decrypt. Replacing a key without interruption takes three steps, each done on all nodes with a
 * rolling restart: add the new key in second place, move the new key to first place, and remove the old key.
 *
 * The file has one key per line: 32 bytes in base64 (`openssl rand -base64 32`). Empty lines and lines that start with
 * `#` are ignored.
 */
export class Keyring {
  private readonly keys: readonly Buffer[];

  private constructor(keys: readonly Buffer[]) {
    this.keys = keys;
  }

  /** Parses the text of a key file. Throws `KeyringError` if it is invalid. */
  static parse(text: string): Keyring {
    const keys: Buffer[] = [];
    for (const [at, line] of text.split(/\r\n?|\n/).entries()) {
      const encoded = line.trim();
      if (encoded === '' || encoded.startsWith('#')) continue;
      const key = Buffer.from(encoded, 'base64');
      if (key.length !== KEY_BYTES || key.toString('base64') !== encoded) {
        throw new KeyringError(
          `line ${at + 1} is not ${KEY_BYTES} bytes in base64; make a key with: openssl rand -base64 32`,
        );
      }
      if (keys.some((other) => other.equals(key))) throw new KeyringError(`line ${at + 1} repeats an earlier key`);
      keys.push(key);
    }
    if (keys.length === 0) throw new KeyringError('there is no key in it; make one with: openssl rand -base64 32');
    if (keys.length > MAX_KEYS)
      throw new KeyringError(`there are ${keys.length} keys in it; at most ${MAX_KEYS} are allowed`);
    return new Keyring(keys);
  }

  /** Reads a key file. Rejects with a `KeyringError` that names the file. */
  static async fromFile(path: string, purpose: 'gossip' | 'archive' = 'gossip'): Promise<Keyring> {
    let text: string;
    try {
      text = await readFile(path, 'utf8');
    } catch (error) {
      if (/^[A-Za-z0-9+/]{43}=/.test(path)) {
        throw new KeyringError('this is a key, not the name of a file: write the key into a file, and name that file');
      }
      throw new KeyringError(`the ${purpose} key file ${path} cannot be read: ${messageOf(error)}`, { cause: error });
    }
    try {
      return Keyring.parse(text);
    } catch (error) {
      throw new KeyringError(`the ${purpose} key file ${path} is not a keyring: ${messageOf(error)}`, { cause: error });
    }
  }

  /** Returns the ciphertext followed by its tag. Never use a nonce twice. */
  encrypt(nonce: Buffer, associatedData: Buffer, plaintext: Buffer): Buffer {
    const [first] = this.keys;
    if (first === undefined) throw new KeyringError('a keyring always holds a key');
    const cipher = createCipheriv(CIPHER, first, nonce);
    cipher.setAAD(associatedData);
    return Buffer.concat([cipher.update(plaintext), cipher.final(), cipher.getAuthTag()]);
  }

  /**
   * Returns the plaintext, or undefined if no key can decrypt the data. That happens if the data is forged or corrupt,
   * or if the right key is not in the keyring.
   */
  decrypt(nonce: Buffer, associatedData: Buffer, sealed: Buffer): Buffer | undefined {
    if (sealed.length < AUTH_TAG_BYTES) return undefined;
    const ciphertext = sealed.subarray(0, sealed.length - AUTH_TAG_BYTES);
    const tag = sealed.subarray(sealed.length - AUTH_TAG_BYTES);
    for (const key of this.keys) {
      const decipher = createDecipheriv(CIPHER, key, nonce, { authTagLength: AUTH_TAG_BYTES });
      decipher.setAAD(associatedData);
      decipher.setAuthTag(tag);
      const plaintext = decipher.update(ciphertext);
      try {
        return Buffer.concat([plaintext, decipher.final()]);
      } catch {
        // Authentication failed with this key. If it fails with all other keys too, the caller counts and logs the
        // datagram.
        continue;
      }
    }
    return undefined;
  }
}
