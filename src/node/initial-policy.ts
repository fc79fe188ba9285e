import { readFile } from 'node:fs/promises';
import { POLICY_MAX_BYTES } from '../ledger/metadata/access-rules';
import { reasonOf } from '../platform/error-text';
import { StartupError } from '../platform/startup-error';
import type { LockOutGuard } from '../security/lock-out';

/**
 * Reads the policy with which a new cluster begins, and checks it as `ledger policy set` would. Rejects with a
 * StartupError if it cannot be used.
 */
export async function readInitialPolicy(file: string, lockOut: Pick<LockOutGuard, 'checkPolicy'>): Promise<string> {
  try {
    const policy = await readFile(file, 'utf8');
    if (Buffer.byteLength(policy) > POLICY_MAX_BYTES)
      throw new Error(`A policy has at most ${POLICY_MAX_BYTES} bytes.`);
    lockOut.checkPolicy(policy, []);
    return policy;
  } catch (error) {
    throw new StartupError(`--initial-policy-file ${file}: ${reasonOf(error)}`, 2, { cause: error });
  }
}
