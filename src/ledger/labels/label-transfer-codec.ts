/** Encodes and decodes `ledger.v1.LabelTransfer`. */
import { LabelTransferField as Field, WIRE_TYPES } from '../../proto/generated/fields-v1';
import { type LabelTransferCommand } from '../commands/commands';
import { formatId, normaliseId } from '../commands/identifiers';
import { MessageFields } from '../codecs/message-fields';
import { WireWriter } from '../codecs/wire';
import { decodeLabelChange, decodeLabels, encodeLabelChange, encodeLabels } from './labels-codec';

export function encodeLabelTransfer({ id, offset, change, origin, group, seen }: LabelTransferCommand): Buffer {
  const out = new WireWriter();
  out.string(Field.ID, formatId(id));
  out.uint(Field.OFFSET, offset);
  out.bytes(Field.CHANGE, encodeLabelChange(change));
  out.bool(Field.INCOMING, origin !== undefined);
  out.uint(Field.FROM, origin?.partition ?? 0);
  out.uint(Field.START, origin?.start ?? 0);
  if (group) {
    out.string(Field.TRANSACTION, formatId(group.id));
    out.uint(Field.INDEX, group.index);
    out.uint(Field.SIZE, group.size);
  }
  if (seen) out.message(Field.SEEN, encodeLabels(seen));
  return out.finish();
}

export function decodeLabelTransfer(bytes: Uint8Array, start: number, end: number): LabelTransferCommand | undefined {
  const message = new MessageFields();
  if (!message.read(bytes, start, end, WIRE_TYPES.LabelTransfer)) return undefined;
  if (!message.isText(Field.ID, Field.TRANSACTION) || !message.areSafeIntegers(Field.OFFSET, Field.FROM, Field.START))
    return undefined;
  const id = normaliseId(message.text(Field.ID));
  const change = decodeLabelChange(message.bytes(Field.CHANGE));
  if (id === undefined || change === undefined) return undefined;
  const origin = { partition: message.number(Field.FROM), start: message.number(Field.START) };
  const transaction = normaliseId(message.text(Field.TRANSACTION));
  const group = transaction && {
    id: transaction,
    index: message.number(Field.INDEX),
    size: message.number(Field.SIZE),
  };
  if (
    group ? group.index >= group.size : [Field.TRANSACTION, Field.INDEX, Field.SIZE].some((field) => message.has(field))
  )
    return undefined;
  const seen = message.has(Field.SEEN) && decodeLabels(message.bytes(Field.SEEN))?.own;
  if (seen === undefined) return undefined;
  return {
    kind: 'label_transfer',
    id,
    offset: message.number(Field.OFFSET),
    change,
    ...(message.number(Field.INCOMING) !== 0 && { origin }),
    ...(group && { group }),
    ...(seen && { seen }),
  };
}
