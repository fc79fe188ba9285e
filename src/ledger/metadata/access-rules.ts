import {
  type CreateAccessKeyCommand,
  type RevokeAccessKeyCommand,
  type SetAccessPolicyCommand,
} from '../commands/commands';
import { NAME_MAX_BYTES } from '../commands/identifiers';
import { OutcomeFlag } from '../commands/outcome-row';
import { ResultCode } from '../commands/result-codes';
import { type AccessTable } from './access-table';
import { type ApplyContext } from '../rules/apply-context';

export const MAX_ACCESS_KEYS = 1_000;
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
    const existing = access.findByName(name);
    if (!isValid) context.writeResult(ResultCode.MALFORMED_RECORD);
    else if (existing?.hash.equals(hash) === true) context.writeResult(ResultCode.OK, OutcomeFlag.REPLAYED);
    else if (existing || access.findByHash(hash)) context.writeResult(ResultCode.EXISTS);
    else if (access.count >= MAX_ACCESS_KEYS) context.writeResult(ResultCode.LIMIT_VIOLATED);
    else {
      access.add({ name, hash, createdBy, createdAt: context.time });
      context.writeResult(ResultCode.OK);
    }
  }

  revokeKey({ name }: RevokeAccessKeyCommand, context: ApplyContext): void {
    const key = this.access.findByName(name);
    if (!key) return context.writeResult(ResultCode.ACCOUNT_NOT_FOUND);
    this.access.remove(key);
    context.writeResult(ResultCode.OK);
  }

  setPolicy({ policy }: SetAccessPolicyCommand, context: ApplyContext): void {
    if (Buffer.byteLength(policy) > POLICY_MAX_BYTES) return context.writeResult(ResultCode.MALFORMED_RECORD);
    this.access.policy = policy;
    context.writeResult(ResultCode.OK);
  }
}
