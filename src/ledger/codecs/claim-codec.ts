/** The command that moves the right to use an id between the partitions of a ledger; see partitions/id-claims.ts. */
import { ClaimIdField as Field, WIRE_TYPES } from '../../proto/generated/fields-v1';
import { type TransferId } from '../commands/identifiers';
import { MessageFields } from './message-fields';
import { WireWriter } from './wire';
import { type ClaimIdCommand } from '../commands/commands';

const UUID_BYTES = 16;
const MAX_UINT32 = 0xffff_ffff;

export function encodeClaim({ id, isTransaction, from, to, generation }: ClaimIdCommand): Buffer {
  const out = new WireWriter();
  if (id.kind === 'uuid') out.bytes(Field.ID, id.bytes);
  else out.string(Field.TEXT_ID, id.text);
  out.bool(Field.IS_TRANSACTION, isTransaction);
  out.uint(Field.FROM, from);
  out.uint(Field.TO, to);
  out.uint(Field.GENERATION, generation);
  return out.finish();
}

/** Returns undefined if the message is malformed. */
export function decodeClaim(bytes: Uint8Array, start: number, end: number): ClaimIdCommand | undefined {
  const message = new MessageFields();
  if (!message.read(bytes, start, end, WIRE_TYPES.ClaimId) || !message.isText(Field.TEXT_ID)) return undefined;
  const [uuid, text] = [message.bytes(Field.ID), message.text(Field.TEXT_ID)];
  const [from, to] = [message.number(Field.FROM), message.number(Field.TO)];
  const generation = message.number(Field.GENERATION);
  const hasOneId = text === '' ? uuid.length === UUID_BYTES : uuid.length === 0;
  if (!hasOneId || Math.max(from, to, generation) >= MAX_UINT32) return undefined;
  const id: TransferId = text === '' ? { kind: 'uuid', bytes: uuid } : { kind: 'text', text };
  return { kind: 'claim_id', id, isTransaction: message.number(Field.IS_TRANSACTION) !== 0, from, to, generation };
}
