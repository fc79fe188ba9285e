import {
  type CreateAccessKeyCommand,
  type RevokeAccessKeyCommand,
  type SetAccessPolicyCommand,
} from '../commands/commands';
import { NAME_MAX_BYTES } from '../commands/identifiers';
import { OutcomeFlag } from '../commands/outcome-row';
import { type AccessTable } from './access-table';
import { type ApplyContext } from '../rules/apply-context';
import { MetadataResult } from './metadata-result';

export const MAX_ACCESS_KEYS = 1_000;
export const POLICY_MAX_BYTES = 256 << 10;
export const KEY_HASH_BYTES = 32;

/** Applies the commands for access keys and the policy. */
export class AccessRules {
  constructor(private readonly access: AccessTable) {}

  createKey({ name, hash, createdBy }: CreateAccessKeyCommand, context: ApplyContext): void {
    const { access } = this;
    const bytes = Buffer.byteLength(name);
    const isValid = bytes > 0 && bytes <= NAME_MAX_BYTES && hash.length === KEY_HASH_BYTES;
    const existing = access.findByName(name);
    if (!isValid) context.writeResult(MetadataResult.MALFORMED);
    else if (existing?.hash.equals(hash) === true) context.writeResult(MetadataResult.OK, OutcomeFlag.REPLAYED);
    else if (existing || access.findByHash(hash)) context.writeResult(MetadataResult.NAME_TAKEN);
    else if (access.count >= MAX_ACCESS_KEYS) context.writeResult(MetadataResult.TOO_MANY);
    else {
      access.add({ name, hash, createdBy, createdAt: context.time });
      context.writeResult(MetadataResult.OK);
    }
  }

  revokeKey({ name }: RevokeAccessKeyCommand, context: ApplyContext): void {
    const key = this.access.findByName(name);
    if (!key) return context.writeResult(MetadataResult.UNKNOWN_NAME);
    this.access.remove(key);
    context.writeResult(MetadataResult.OK);
  }

  setPolicy({ policy }: SetAccessPolicyCommand, context: ApplyContext): void {
    if (Buffer.byteLength(policy) > POLICY_MAX_BYTES) return context.writeResult(MetadataResult.MALFORMED);
    this.access.policy = policy;
    context.writeResult(MetadataResult.OK);
  }
}
