/** Encodes and decodes `ledger.v1.LabelTransfer`. */
import { type LabelTransferCommand } from '../commands/commands';
import { formatId, normaliseId } from '../commands/identifiers';
import { MessageFields } from '../commands/message-fields';
import { WireWriter } from '../commands/wire';
import { decodeLabelChange, decodeLabels, encodeLabelChange, encodeLabels } from './labels';

export function encodeLabelTransfer({ id, offset, change, origin, group, seen }: LabelTransferCommand): Buffer {
  const out = new WireWriter();
  out.string(1, formatId(id));
  out.uint(2, offset);
  out.bytes(3, encodeLabelChange(change));
  out.bool(4, origin !== undefined);
  out.uint(5, origin?.partition ?? 0);
  out.uint(6, origin?.start ?? 0);
  if (group) {
    out.string(7, formatId(group.id));
    out.uint(8, group.index);
    out.uint(9, group.size);
  }
  if (seen) out.message(10, encodeLabels(seen));
  return out.finish();
}

export function decodeLabelTransfer(bytes: Uint8Array, start: number, end: number): LabelTransferCommand | undefined {
  const message = new MessageFields();
  if (!message.read(bytes, start, end, 'bnbnnnbnnb') || !message.isText(1, 7) || !message.areSafeIntegers(2, 5, 6)) {
    return undefined;
  }
  const id = normaliseId(message.text(1));
  const change = decodeLabelChange(message.bytes(3));
  if (id === undefined || change === undefined) return undefined;
  const origin = { partition: message.number(5), start: message.number(6) };
  const transaction = normaliseId(message.text(7));
  const group = transaction && { id: transaction, index: message.number(8), size: message.number(9) };
  if (group ? group.index >= group.size : [7, 8, 9].some((field) => message.has(field))) return undefined;
  const seen = message.has(10) && decodeLabels(message.bytes(10))?.own;
  if (seen === undefined) return undefined;
  return {
    kind: 'label_transfer',
    id,
    offset: message.number(2),
    change,
    ...(message.number(4) !== 0 && { origin }),
    ...(group && { group }),
    ...(seen && { seen }),
  };
}
