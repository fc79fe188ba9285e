/** The command that moves the right to use an id between the partitions of a ledger; see partitions/id-claims.ts. */
import { type TransferId } from './identifiers';
import { MessageFields } from './message-fields';
import { WireWriter } from './wire';
import { type ClaimIdCommand } from './commands';

const UUID_BYTES = 16;
const MAX_UINT32 = 0xffff_ffff;

export function encodeClaim({ id, isTransaction, from, to, generation }: ClaimIdCommand): Buffer {
  const out = new WireWriter();
  if (id.kind === 'uuid') out.bytes(1, id.bytes);
  else out.string(2, id.text);
  out.bool(3, isTransaction);
  out.uint(4, from);
  out.uint(5, to);
  out.uint(6, generation);
  return out.finish();
}

/** Returns undefined if the message is malformed. */
export function decodeClaim(bytes: Uint8Array, start: number, end: number): ClaimIdCommand | undefined {
  const message = new MessageFields();
  if (!message.read(bytes, start, end, 'bbnnnn') || !message.isText(2)) return undefined;
  const [uuid, text] = [message.bytes(1), message.text(2)];
  const [from, to, generation] = [message.number(4), message.number(5), message.number(6)];
  const hasOneId = text === '' ? uuid.length === UUID_BYTES : uuid.length === 0;
  if (!hasOneId || Math.max(from, to, generation) >= MAX_UINT32) return undefined;
  const id: TransferId = text === '' ? { kind: 'uuid', bytes: uuid } : { kind: 'text', text };
  return { kind: 'claim_id', id, isTransaction: message.number(3) !== 0, from, to, generation };
}
