import {
  type CreateAccessKeyCommand,
  type RevokeAccessKeyCommand,
  type SetAccessPolicyCommand,
} from '../commands/commands';
import { NAME_MAX_BYTES } from '../commands/identifiers';
import { OutcomeFlag } from '../commands/outcome-row';
import { ResultCode } from '../commands/result-codes';
import { type AccessTable } from '../tables/access-table';
import { type ApplyContext } from './apply-context';

export const MOST_ACCESS_KEYS = 1_000;
export const POLICY_MAX_BYTES = 256 << 10;
export const KEY_HASH_BYTES = 32;

/**
 * Applies the commands for access keys and the policy. They reuse existing result codes, because the number of codes is
 * part of the state hash: EXISTS means that the name is taken, LIMIT_VIOLATED that there are too many keys, and
 * ACCOUNT_NOT_FOUND that the name is unknown.
 */
export class AccessRules {
  constructor(private readonly access: AccessTable) {}

  createKey({ name, hash, createdBy }: CreateAccessKeyCommand, context: ApplyContext): void {
    const { access } = this;
    const bytes = Buffer.byteLength(name);
    const isValid = bytes > 0 && bytes <= NAME_MAX_BYTES && hash.length === KEY_HASH_BYTES;
    const existing = access.named(name);
    if (!isValid) answer(context, ResultCode.MALFORMED_RECORD);
    else if (existing?.hash.equals(hash) === true) answer(context, ResultCode.OK, OutcomeFlag.REPLAYED);
    else if (existing || access.withHash(hash)) answer(context, ResultCode.EXISTS);
    else if (access.count >= MOST_ACCESS_KEYS) answer(context, ResultCode.LIMIT_VIOLATED);
    else {
      access.add({ name, hash, createdBy, createdAt: context.time });
      answer(context, ResultCode.OK);
    }
  }

  revokeKey({ name }: RevokeAccessKeyCommand, context: ApplyContext): void {
    const key = this.access.named(name);
    if (!key) return answer(context, ResultCode.ACCOUNT_NOT_FOUND);
    this.access.remove(key);
    answer(context, ResultCode.OK);
  }

  setPolicy({ policy }: SetAccessPolicyCommand, context: ApplyContext): void {
    if (Buffer.byteLength(policy) > POLICY_MAX_BYTES) return answer(context, ResultCode.MALFORMED_RECORD);
    this.access.policy = policy;
    answer(context, ResultCode.OK);
  }
}

function answer(context: ApplyContext, result: ResultCode, flags = 0): void {
  context.write(result, flags, 0, 0, undefined);
}
