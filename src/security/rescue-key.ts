/**
 * The key in `--rescue-key-file`, with which an operator who is locked out can administer the cluster through one node.
 */
import { timingSafeEqual } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { StartupError } from '../platform/startup-error';
import { type AccessKeys } from './access-keys';
import { type Caller } from './caller';
import { accessKeyHash } from './issued-keys';
import { type Grants } from './permissions/permissions';

/**
 * The caller identity for the rescue key. Callers are compared with this object by reference, so an access key or a
 * certificate with the same name gets no extra permissions.
 */
export const RESCUE_CALLER: Caller = { subject: 'rescue', by: 'key' };

/** The rescue key has `admin` and no other permission. */
export const RESCUE_GRANTS: Grants = {
  allows: (action) => action === 'admin',
  allowsAll: (action) => action === 'admin',
  allowsAny: (action) => action === 'admin',
  allowsPrefix: (action) => action === 'admin',
  allowsAnyWithPrefix: (action) => action === 'admin',
  allowsAccount: () => false,
  readScope: () => ({ exact: [], prefixes: [] }),
  mayOpenByPaying: () => false,
  cachedDecision: () => false,
};

/** A valid rescue key consists of the characters that are allowed in a bearer token. */
const KEY_PATTERN = /^[\w.~+/-]{32,256}=*$/;
const USAGE_EXIT_CODE = 2;

/**
 * Returns the cluster's keys together with the rescue key in `file`. Rejects with a StartupError if the file cannot be
 * used.
 */
export async function withRescueKey(keys: AccessKeys, file: string): Promise<AccessKeys> {
  const refuse = (reason: string): never => {
    throw new StartupError(
      `--rescue-key-file ${file}: ${reason}. Make a key with: ledger-node keygen > FILE`,
      USAGE_EXIT_CODE,
    );
  };
  const bytes = await readFile(file).catch((error: Error) => refuse(error.message));
  // Windows PowerShell redirects output as UTF-16.
  const key = bytes.toString(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf16le' : 'utf8').trim();
  if (!KEY_PATTERN.test(key)) refuse('the file must hold one key of 32 to 256 letters and digits');
  const hash = accessKeyHash(key);
  return {
    find: (presentedKey) =>
      timingSafeEqual(accessKeyHash(presentedKey), hash) ? RESCUE_CALLER : keys.find(presentedKey),
    hasName: (name) => keys.hasName(name),
  };
}
